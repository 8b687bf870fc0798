//! The secret in the printed address. A browser keeps it in a cookie, so that the addresses of the
//! other pages don't have it, and can be shared.

use axum::extract::Request;
use axum::http::header::{COOKIE, HOST};
use axum::http::request::Parts;
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, Uri};

use super::password::is_same;
use crate::failure::Failure;

/// 128 random bits as hexadecimal digits.
pub(super) struct Secret(String);

impl Secret {
    pub(super) fn new() -> Result<Self, Failure> {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes).map_err(|error| Failure::Failed(format!("can't make a secret: {error}")))?;
        Ok(Self(format!("{:032x}", u128::from_be_bytes(bytes))))
    }

    /// The query of the printed address.
    pub(super) fn query(&self) -> String {
        format!("secret={}", self.0)
    }

    pub(super) fn is_known_to(&self, request: &Parts) -> bool {
        self.is_in_query(&request.uri) || self.is_in_cookie(&request.headers)
    }

    /// The cookie to set, if the request's address has the secret.
    ///
    /// With `Strict`, a click on the address in a web terminal would lose the cookie at the
    /// redirect. Without a `Path`, it stays below the path that a proxy has given the dashboard.
    pub(super) fn cookie_for(&self, request: &Request) -> Option<HeaderValue> {
        let cookie = self.is_in_query(request.uri()).then(|| self.cookie(request.headers()))?;
        format!("{cookie}; HttpOnly; SameSite=Lax").parse().ok()
    }

    /// The name has the port, because all ports of a host share their cookies, and an operator may
    /// have several dashboards open. It is the port that the browser sees, also through a tunnel.
    fn cookie(&self, headers: &HeaderMap) -> String {
        let port = headers.get(HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok()?.port_u16());
        format!("venturi-{}={}", port.unwrap_or_default(), self.0)
    }

    fn is_in_query(&self, uri: &Uri) -> bool {
        let wanted = self.query();
        uri.query().unwrap_or_default().split('&').any(|pair| is_same(pair.as_bytes(), &wanted))
    }

    /// It compares bytes, because the cookies of other programs on this host may be any text.
    fn is_in_cookie(&self, headers: &HeaderMap) -> bool {
        let wanted = self.cookie(headers);
        let mut pairs = headers.get_all(COOKIE).iter().flat_map(|all| all.as_bytes().split(|byte| *byte == b';'));
        pairs.any(|pair| is_same(pair.trim_ascii(), &wanted))
    }
}
