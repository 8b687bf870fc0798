//! A load balancer, which gives each connection to a random server.

use std::io::copy;
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

use test_support::cluster::{Citus, Cluster};
use test_support::dice::Dice;

/// Starts one before all servers of the cluster, and returns its port. It runs until the tests end.
pub(crate) fn before(citus: &Citus) -> u16 {
    let servers: Vec<u16> = citus.servers().map(Cluster::port).collect();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        let mut dice = Dice::scrambled(port.into());
        for client in listener.incoming().flatten() {
            if let Ok(server) = TcpStream::connect(("127.0.0.1", dice.pick(&servers))) {
                carry(&client, &server);
                carry(&server, &client);
            }
        }
    });
    port
}

fn carry(from: &TcpStream, to: &TcpStream) {
    let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
    to.set_nodelay(true).unwrap();
    thread::spawn(move || {
        _ = copy(&mut from, &mut to);
        _ = to.shutdown(Shutdown::Both);
    });
}
