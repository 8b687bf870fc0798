//! The login of operators. It stands in for the one that your application has already.

use axum::extract::Request;
use axum::http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use subtle::ConstantTimeEq;

#[derive(Clone)]
pub struct Operator {
    pub name: String,
}

/// Adds the operator to the request, or lets the browser ask for a name and the password.
pub async fn require_operator(mut request: Request, next: Next) -> Response {
    let Some(operator) = operator(request.headers()) else {
        return (StatusCode::UNAUTHORIZED, [(WWW_AUTHENTICATE, r#"Basic realm="shop""#)]).into_response();
    };
    request.extensions_mut().insert(operator);
    next.run(request).await
}

/// Without `OPERATOR_PASSWORD`, nobody is an operator.
fn operator(headers: &HeaderMap) -> Option<Operator> {
    let password = std::env::var("OPERATOR_PASSWORD").ok().filter(|password| !password.is_empty())?;
    let encoded = headers.get(AUTHORIZATION)?.to_str().ok()?.strip_prefix("Basic ")?;
    let decoded = String::from_utf8(STANDARD.decode(encoded).ok()?).ok()?;
    let (name, given) = decoded.split_once(':')?;
    bool::from(given.as_bytes().ct_eq(password.as_bytes())).then(|| Operator { name: name.to_owned() })
}
