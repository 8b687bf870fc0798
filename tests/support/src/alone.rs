//! Runs a test in a process of its own, because it depends on what the process has done before.

use std::process::Command;
use std::{env, thread};

const IS_ALONE: &str = "VENTURI_TEST_IS_ALONE";

pub fn in_own_process(test: impl FnOnce()) {
    if env::var_os(IS_ALONE).is_some() {
        return test();
    }
    let thread = thread::current();
    let name = thread.name().expect("the harness names the thread after its test");
    let mut command = Command::new(env::current_exe().expect("this program"));
    let output = command.args(["--exact", name]).env(IS_ALONE, "1").output().expect("it runs");
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(said.contains(" 1 passed;"), "{said}{}", String::from_utf8_lossy(&output.stderr));
}
