//! Reads the process id that the other side has announced at the login (`BackendKeyData`).
//!
//! `tokio_postgres` shows it only in a request to cancel. So we let it write one into memory. Nothing is sent.

use std::future::{Ready, ready};
use std::io::{Error, Result};
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::FutureExt;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_postgres::Client;
use tokio_postgres::tls::{ChannelBinding, TlsConnect, TlsStream};

/// In a `CancelRequest`, the process id follows this code.
const CANCEL: [u8; 4] = 80_877_102_i32.to_be_bytes();

pub(super) fn announced(client: &Client) -> Option<i32> {
    let mut written = Vec::new();
    client.cancel_token().cancel_query_raw(Memory(&mut written), NoHandshake).now_or_never()?.ok()?;
    let (words, _) = written.as_chunks();
    words.iter().copied().skip_while(|word| *word != CANCEL).nth(1).map(i32::from_be_bytes)
}

struct Memory<'a>(&'a mut Vec<u8>);

impl AsyncRead for Memory<'_> {
    /// The client reads only the answer to its request for TLS.
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<Result<()>> {
        Pin::new(&mut b"S".as_slice()).poll_read(cx, buf)
    }
}

impl AsyncWrite for Memory<'_> {
    fn poll_write(mut self: Pin<&mut Self>, _: &mut Context<'_>, buf: &[u8]) -> Poll<Result<usize>> {
        self.0.extend_from_slice(buf);
        Poll::Ready(Ok(buf.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl TlsStream for Memory<'_> {
    fn channel_binding(&self) -> ChannelBinding {
        ChannelBinding::none()
    }
}

struct NoHandshake;

impl<'a> TlsConnect<Memory<'a>> for NoHandshake {
    type Stream = Memory<'a>;
    type Error = Error;
    type Future = Ready<Result<Memory<'a>>>;

    fn connect(self, stream: Memory<'a>) -> Self::Future {
        ready(Ok(stream))
    }
}
