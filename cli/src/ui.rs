//! Serves the dashboard.

use std::future::IntoFuture;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::header::{AUTHORIZATION, HOST, HeaderValue, WWW_AUTHENTICATE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use tokio::net::TcpListener;
use venturi::Database;
use venturi::r#async::Queue;
use venturi_web::Access;

use crate::args::Ui;
use crate::failure::Failure;
use crate::out::say;
use crate::schemas::Schemas;

/// How long a page waits for a server that is away. Then it says so, and tries again.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Decides what a request may do.
struct Gate {
    rights: Rights,
    /// The names of `--allow-host`.
    hosts: Vec<String>,
    hides_payloads: bool,
}

impl Gate {
    fn access(&self, headers: &HeaderMap) -> Access {
        if !self.knows_host(headers) {
            return Access::refused(
                "This dashboard rejects requests for this host name, because another site could pretend to be it. On the machine \
                 where `venturi ui` runs, open it as localhost or 127.0.0.1. To use this name, add it with --allow-host.",
            );
        }
        let access = self.rights.of(headers).unwrap_or_else(Access::nothing);
        if self.hides_payloads { access.without_payloads() } else { access }
    }

    /// Another site can give its own name the address of this machine. Then its pages could read ours. It can't do that with
    /// an address, or with a name that has no dot.
    fn knows_host(&self, headers: &HeaderMap) -> bool {
        let Some(name) = headers.get(HOST).and_then(|host| host.to_str().ok()).map(name_of) else { return false };
        let address = name.parse::<IpAddr>().ok();
        let is_safe = match self.rights {
            Rights::Local => name == "localhost" || address.is_some_and(|it| it.is_loopback()),
            _ => address.is_some() || !name.is_empty() && !name.contains('.'),
        };
        is_safe || self.hosts.contains(&name)
    }

    fn needs_password(&self, headers: &HeaderMap) -> bool {
        matches!(self.rights, Rights::Password(_)) && self.knows_host(headers) && self.rights.of(headers).is_none()
    }
}

enum Rights {
    /// A proxy has checked the user, and names it in this header.
    Header(HeaderName),
    Password(String),
    /// Only programs on this machine reach the page.
    Local,
    /// All visitors may look.
    Open,
}

impl Rights {
    fn new(it: &Ui) -> Result<Self, Failure> {
        if let Some(name) = &it.user_header {
            return Ok(Self::Header(name.clone()));
        }
        match it.password_file.as_deref().map(read).transpose()?.or_else(|| it.password.clone()) {
            Some(password) if password.is_empty() => Err(Failure::Usage("the password is empty; set one".to_owned())),
            Some(password) => Ok(Self::Password(password)),
            None if it.listen.ip().is_loopback() => Ok(Self::Local),
            None => Ok(Self::Open),
        }
    }

    /// `None` means a stranger.
    fn of(&self, headers: &HeaderMap) -> Option<Access> {
        let text = |name: &HeaderName| headers.get(name)?.to_str().ok();
        match self {
            Self::Header(name) => text(name).filter(|user| !user.is_empty()).map(Access::act),
            Self::Password(password) => {
                let (user, given) = credentials(text(&AUTHORIZATION)?)?;
                is_same(&given, password).then(|| Access::act(user))
            }
            Self::Local => Some(Access::act("local")),
            Self::Open => Some(Access::look()),
        }
    }
}

fn read(file: &Path) -> Result<String, Failure> {
    let unread = |error| Failure::Usage(format!("the password can't be read: {}: {error}", file.display()));
    let text = std::fs::File::open(file).and_then(crate::input::decode).and_then(std::io::read_to_string);
    Ok(text.map_err(unread)?.trim().to_owned())
}

/// The name and the password of a user, from a header such as `Basic YWRhOnNlY3JldA==`.
fn credentials(header: &str) -> Option<(String, String)> {
    let (scheme, encoded) = header.split_once(' ')?;
    let text = String::from_utf8(STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (user, password) = text.split_once(':').filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
    Some((user.to_owned(), password.to_owned()))
}

/// Takes the same time wherever the first difference is.
fn is_same(given: &str, password: &str) -> bool {
    let differences = given.bytes().zip(password.bytes()).fold(0, |all, (a, b)| all | (a ^ b));
    given.len() == password.len() && differences == 0
}

/// A `Host` without its port, in lower case.
fn name_of(host: &str) -> String {
    let name = host.strip_prefix('[').and_then(|rest| rest.split(']').next());
    name.unwrap_or_else(|| host.split(':').next().unwrap_or_default()).to_ascii_lowercase()
}

fn allowed_name(host: &str) -> Result<String, Failure> {
    let name = name_of(host.trim());
    if name.is_empty() || host.contains(['/', '*']) {
        return Err(Failure::Usage(format!("--allow-host {host:?} is no name; give one such as jobs.example.org")));
    }
    Ok(name)
}

/// Lets the browser ask for the password.
async fn ask(State(gate): State<Arc<Gate>>, request: Request, next: Next) -> Response {
    let needs_password = gate.needs_password(request.headers());
    let mut response = next.run(request).await;
    if needs_password && response.status() == StatusCode::FORBIDDEN {
        *response.status_mut() = StatusCode::UNAUTHORIZED;
        let basic = HeaderValue::from_static("Basic realm=\"venturi\", charset=\"UTF-8\"");
        response.headers_mut().insert(WWW_AUTHENTICATE, basic);
    }
    response
}

/// Serves until it is interrupted.
pub(crate) fn serve(databases: &Schemas<Database>, it: &Ui) -> Result<(), Failure> {
    let hosts = it.allow_host.iter().map(|host| allowed_name(host)).collect::<Result<_, _>>()?;
    let gate = Arc::new(Gate { rights: Rights::new(it)?, hosts, hides_payloads: it.hide_payloads });
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(async {
        let taken = |error| Failure::Failed(format!("can't listen on {}: {error}; choose another --listen", it.listen));
        let listener = TcpListener::bind(it.listen).await.map_err(taken)?;
        // It also serves if the output is closed.
        let _ = say(&welcome(listener.local_addr()?, &gate.rights));
        let asks = from_fn_with_state(Arc::clone(&gate), ask);
        let access = move |request: &Parts| gate.access(&request.headers);
        let queue = |(schema, database)| (schema, Queue::builder(database).timeout(TIMEOUT).lazy());
        let pages = venturi_web::router_of(databases.iter().map(queue), access).layer(asks);
        let interrupted = async { _ = tokio::signal::ctrl_c().await };
        // Browsers keep connections open, so don't wait for them.
        tokio::select! {
            result = axum::serve(listener, pages).into_future() => result?,
            () = interrupted => {}
        }
        Ok(())
    })
}

fn welcome(address: SocketAddr, rights: &Rights) -> String {
    let advice = match rights {
        Rights::Open => {
            "\nOthers have read access. To let them change something, add --password-file or --user-header."
        }
        Rights::Header(_) | Rights::Password(_) | Rights::Local => "",
    };
    format!("http://{address}/{advice}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mode_answers_only_under_names_that_no_other_site_can_have() {
        let modes = [Rights::Local, Rights::Open, Rights::Password("a".into()), Rights::Header(AUTHORIZATION)];
        for rights in modes {
            let gate = Gate { rights, hosts: vec!["jobs.example".into()], hides_payloads: false };
            let knows = |host: &str| gate.knows_host(&HeaderMap::from_iter([(HOST, host.parse().unwrap())]));
            for host in ["localhost", "LOCALHOST:7878", "127.0.0.1:7878", "127.1.2.3", "[::1]:7878", "Jobs.example:443"]
            {
                assert!(knows(host), "{host}");
            }
            for host in ["", "evil.example:7878", "localhost.evil.example", "jobs.example.evil.example", "[]"] {
                assert!(!knows(host), "{host}");
            }
            for host in ["10.0.0.1", "[::2]:1", "venturi-ui:7878"] {
                assert_eq!(knows(host), !matches!(gate.rights, Rights::Local), "{host}");
            }
            assert!(!gate.knows_host(&HeaderMap::new()));
        }
    }

    #[test]
    fn a_password_is_read_from_its_header() {
        let ada = Some(("ada".to_owned(), "se:cret".to_owned()));
        assert_eq!(credentials("Basic YWRhOnNlOmNyZXQ="), ada);
        for wrong in ["", "Basic", "Basic !", "Bearer YWRhOnNlOmNyZXQ=", "Basic YWRh"] {
            assert_eq!(credentials(wrong), None, "{wrong}");
        }
        assert!(is_same("a", "a") && !is_same("a", "b") && !is_same("a", "ab") && !is_same("", "a"));
    }
}
