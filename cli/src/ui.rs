//! Serves the dashboard.

use std::future::IntoFuture;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use axum::http::header::{AUTHORIZATION, HOST, HeaderValue, WWW_AUTHENTICATE};
use axum::http::request::Parts;
use axum::http::{HeaderName, StatusCode};
use axum::middleware::map_response;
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
const PATIENCE: Duration = Duration::from_secs(3);

/// Decides what a request may do.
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

    fn of(&self, request: &Parts) -> Access {
        let text = |name: &HeaderName| request.headers.get(name)?.to_str().ok();
        match self {
            Self::Header(name) => text(name).filter(|user| !user.is_empty()).map_or(Access::nothing(), Access::act),
            Self::Password(password) => {
                let given = text(&AUTHORIZATION).and_then(credentials);
                given
                    .filter(|(_, given)| is_same(given, password))
                    .map_or(Access::nothing(), |(user, _)| Access::act(user))
            }
            // Another site can give its own name the address of this machine. Then its pages could read ours.
            Self::Local if text(&HOST).is_some_and(is_local) => Access::act("local"),
            Self::Local => Access::refused(
                "This dashboard only answers as localhost, because other sites could pretend to be it. On the machine where \
                 `venturi ui` runs, open it as localhost or 127.0.0.1. To use another name, start it with --password-file or \
                 --user-header.",
            ),
            Self::Open => Access::look(),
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

fn is_local(host: &str) -> bool {
    let name = host.strip_prefix('[').and_then(|rest| rest.split(']').next());
    let name = name.unwrap_or_else(|| host.split(':').next().unwrap_or_default());
    name == "localhost" || name.parse().is_ok_and(|address: std::net::IpAddr| address.is_loopback())
}

/// Lets the browser ask for the password.
async fn ask(mut response: Response) -> Response {
    if response.status() == StatusCode::FORBIDDEN {
        *response.status_mut() = StatusCode::UNAUTHORIZED;
        let basic = HeaderValue::from_static("Basic realm=\"venturi\", charset=\"UTF-8\"");
        response.headers_mut().insert(WWW_AUTHENTICATE, basic);
    }
    response
}

/// Serves until it is interrupted.
pub(crate) fn serve(databases: &Schemas<Database>, it: &Ui) -> Result<(), Failure> {
    env_logger::builder().filter_level(log::LevelFilter::Warn).filter_module("venturi", log::LevelFilter::Info).init();
    let rights = Rights::new(it)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(async {
        let taken = |error| Failure::Failed(format!("can't listen on {}: {error}; choose another --listen", it.listen));
        let listener = TcpListener::bind(it.listen).await.map_err(taken)?;
        // It also serves if the output is closed.
        let _ = say(&welcome(listener.local_addr()?, &rights));
        let asks = matches!(rights, Rights::Password(_));
        let hides = it.hide_payloads;
        let access = move |request: &Parts| {
            let access = rights.of(request);
            if hides { access.without_payloads() } else { access }
        };
        let queue = |(schema, database)| (schema, Queue::builder(database).timeout(PATIENCE).lazy());
        let pages = venturi_web::router_of(databases.iter().map(queue), access);
        let pages = if asks { pages.layer(map_response(ask)) } else { pages };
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
        Rights::Open => "\nOthers may look. To let them change something, add --password-file or --user-header.",
        Rights::Header(_) | Rights::Password(_) | Rights::Local => "",
    };
    format!("http://{address}/{advice}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_this_machine_are_local() {
        for host in ["localhost", "localhost:7878", "127.0.0.1:7878", "127.1.2.3", "[::1]:7878"] {
            assert!(is_local(host), "{host}");
        }
        for host in ["", "evil.example:7878", "localhost.evil.example", "10.0.0.1", "[::2]:1", "[]"] {
            assert!(!is_local(host), "{host}");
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
