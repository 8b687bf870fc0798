//! A proxy on loopback that delays all data, as a network does.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

use crate::Result;

/// Half of the round trip.
const ONE_WAY: Duration = Duration::from_micros(500);

/// Returns the same URL, through a new proxy.
pub(crate) fn delayed(url: &str) -> Result<String> {
    let (login, rest) = url.rsplit_once('@').ok_or("DATABASE_URL names no user")?;
    let (server, database) = rest.split_once('/').ok_or("DATABASE_URL names no database")?;
    let (listener, server) = (TcpListener::bind("127.0.0.1:0")?, server.to_owned());
    let url = format!("{login}@{}/{database}", listener.local_addr()?);
    thread::spawn(move || -> Result<()> {
        loop {
            let (client, server) = (listener.accept()?.0, TcpStream::connect(&server)?);
            pass(client.try_clone()?, server.try_clone()?)?;
            pass(server, client)?;
        }
    });
    Ok(url)
}

fn pass(mut from: TcpStream, mut to: TcpStream) -> Result<()> {
    to.set_nodelay(true)?;
    let (sender, parts) = channel();
    thread::spawn(move || {
        let mut buffer = vec![0; 65_536];
        while let Ok(count @ 1..) = from.read(&mut buffer) {
            _ = sender.send((Instant::now() + ONE_WAY, buffer[..count].to_vec()));
        }
    });
    thread::spawn(move || {
        _ = parts.into_iter().try_for_each(|(due, part)| {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            to.write_all(&part)
        });
        _ = to.shutdown(Shutdown::Both);
    });
    Ok(())
}
