//! Decides who gets into the dashboard, and what they may do.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::{HeaderValue, SET_COOKIE, WWW_AUTHENTICATE};
use axum::http::request::Parts;
use axum::http::{HeaderName, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use venturi_web::Access;

use super::hosts::Hosts;
use super::password::Password;
use super::secret::Secret;
use crate::args::Ui;
use crate::failure::Failure;

const UNKNOWN_HOST: &str = "This dashboard rejects requests for this host name, because another site could pretend to \
    be it. On the machine where venturi ui runs, open it as localhost or 127.0.0.1. To use this name, add it with \
    --allow-host.";

const NO_SECRET: &str = "Open the address that venturi ui printed when it started. That address has a secret, which \
    is new at each start, and which your browser keeps in a cookie.";

pub(super) struct Gate {
    pub(super) login: Login,
    pub(super) is_read_only: bool,
    hosts: Hosts,
    hides_payloads: bool,
}

impl Gate {
    pub(super) fn new(it: &Ui) -> Result<Self, Failure> {
        let is_for_loopback = it.allow_anyone && it.listen.ip().is_loopback();
        let hosts = Hosts::new(&it.allow_host, is_for_loopback)?;
        Ok(Self { login: Login::new(it)?, is_read_only: it.read_only, hosts, hides_payloads: it.hide_payloads })
    }

    pub(super) fn access(&self, request: &Parts) -> Access {
        if !self.hosts.allow(&request.headers) {
            return Access::refused(UNKNOWN_HOST);
        }
        let access = match self.login.user(request) {
            Some(_) if self.is_read_only => Access::look(),
            Some(user) => Access::act(user),
            None if matches!(self.login, Login::Secret(_)) => Access::refused(NO_SECRET),
            None => Access::nothing(),
        };
        if self.hides_payloads { access.without_payloads() } else { access }
    }
}

/// How visitors show that they may come in.
pub(super) enum Login {
    Secret(Secret),
    Password(Password),
    /// A proxy has checked the user, and names it in this header.
    Header(HeaderName),
    Anyone,
}

impl Login {
    fn new(it: &Ui) -> Result<Self, Failure> {
        let password = match &it.password_file {
            Some(file) => Some(Password::read(file)?),
            None => Password::from_env()?,
        };
        match (password, &it.user_header, it.allow_anyone) {
            (None, None, false) => Secret::new().map(Self::Secret),
            (None, None, true) => Ok(Self::Anyone),
            (None, Some(name), _) => Ok(Self::Header(name.clone())),
            (Some(password), None, false) => Ok(Self::Password(password)),
            // Whoever has set a password relies on it.
            (Some(_), _, _) => Err(Failure::Usage(
                "VENTURI_UI_PASSWORD is set, but --user-header and --allow-anyone ask for no password; \
                 remove the variable or the option"
                    .to_owned(),
            )),
        }
    }

    /// The name for the log. `None` means a stranger.
    fn user(&self, request: &Parts) -> Option<String> {
        match self {
            Self::Secret(secret) => secret.is_known_to(request).then(|| "operator".to_owned()),
            Self::Password(password) => password.user(&request.headers),
            Self::Header(name) => {
                let user = request.headers.get(name).filter(|user| !user.is_empty())?;
                Some(String::from_utf8_lossy(user.as_bytes()).into_owned())
            }
            Self::Anyone => Some("anyone".to_owned()),
        }
    }
}

/// Lets the browser keep the secret, or ask for the password.
pub(super) async fn log_in(State(gate): State<Arc<Gate>>, request: Request, next: Next) -> Response {
    if !gate.hosts.allow(request.headers()) {
        return next.run(request).await;
    }
    let (cookie, needs_password) = match &gate.login {
        Login::Secret(secret) => (secret.cookie_for(&request), false),
        Login::Password(password) => (None, password.user(request.headers()).is_none()),
        Login::Header(_) | Login::Anyone => (None, false),
    };
    let mut response = next.run(request).await;
    if let Some(cookie) = cookie {
        response.headers_mut().append(SET_COOKIE, cookie);
    }
    if needs_password && response.status() == StatusCode::FORBIDDEN {
        *response.status_mut() = StatusCode::UNAUTHORIZED;
        let basic = HeaderValue::from_static("Basic realm=\"venturi\", charset=\"UTF-8\"");
        response.headers_mut().insert(WWW_AUTHENTICATE, basic);
    }
    response
}
