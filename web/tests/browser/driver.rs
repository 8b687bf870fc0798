//! Chromium and its driver, over the WebDriver protocol. The known clients would add more than 30 packages each.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde_json::{Value, json};
use test_support::wait::TIMEOUT;

/// One browser for all tests, because its start takes a second.
static BROWSER: LazyLock<Option<Mutex<Browser>>> = LazyLock::new(|| {
    let browser = Browser::start();
    if browser.is_none() {
        let why = "the tests in a browser need chromium and chromedriver (Debian: apt-get install \
                   chromium-headless-shell chromium-driver), on the PATH or in VENTURI_CHROMIUM and VENTURI_CHROMEDRIVER";
        assert!(std::env::var_os("CI").is_none(), "{why}");
        // The harness would hide what `println!` writes, and may have begun a line.
        writeln!(std::io::stdout(), "\nskipped: {why}").expect("an output");
    }
    browser.map(Mutex::new)
});

/// One script follows all links of the site, which takes minutes on a busy machine.
const SCRIPT_TIMEOUT: Duration = Duration::from_secs(600);

/// The driver picks a port that is free for IPv6, and exits if it is taken for IPv4. That happens,
/// because the other tests have hundreds of connections.
const STARTS: usize = 10;

/// Runs the driver until our end of the pipe is closed. That happens even if we are killed. The browser then ends, too, because
/// its own pipe to the driver is closed.
const GUARDIAN: &str = r#"
TMPDIR=$(mktemp -d) || exit
export TMPDIR
"$1" --port=0 &
exec >/dev/null
cat
kill $! && wait $!
# The browser may still write there.
until rm -rf "$TMPDIR"; sleep 1; [ ! -e "$TMPDIR" ]; do :; done
"#;

struct Browser {
    http: ureq::Agent,
    /// The address of the session.
    address: String,
    /// Keeps the pipe open.
    _guardian: Child,
}

impl Browser {
    /// Returns `None` if the driver or the browser is not installed.
    fn start() -> Option<Self> {
        let driver = find_program("VENTURI_CHROMEDRIVER", &["chromedriver"])?;
        // Its first name is a build without windows, which needs half the time for a page.
        let names = ["chromium-headless-shell", "chromium", "google-chrome", "chromium-browser"];
        let chromium = find_program("VENTURI_CHROMIUM", &names)?;
        let (guardian, port) = start_driver(&driver);

        let http = ureq::Agent::config_builder().http_status_as_error(false).proxy(None);
        let http = http.timeout_global(Some(SCRIPT_TIMEOUT + TIMEOUT)).build().into();
        let mut browser = Self { http, address: format!("http://127.0.0.1:{port}/session"), _guardian: guardian };
        let session = browser.post("", &json!({ "capabilities": { "alwaysMatch": capabilities(&chromium) } }));
        let session = session.expect("a browser")["sessionId"].as_str().expect("a name").to_owned();
        browser.address = format!("{}/{session}", browser.address);
        Some(browser)
    }

    fn post(&self, command: &str, body: &Value) -> Result<Value, String> {
        value(self.http.post(format!("{}{command}", self.address)).send(body.to_string()))
    }

    fn open_tab(&self) {
        let tab = self.post("/window/new", &json!({ "type": "tab" })).expect("a tab");
        self.post("/window", &json!({ "handle": tab["handle"] })).expect("it is open");
    }

    /// Closes the open tab, and goes back to one of the others.
    fn close_tab(&self) -> Result<(), String> {
        let others = value(self.http.delete(format!("{}/window", self.address)).call())?;
        self.post("/window", &json!({ "handle": others[0] })).map(|_| ())
    }

    /// The messages of the console since the last call.
    fn complaints(&self) -> Value {
        self.post("/se/log", &json!({ "type": "browser" })).expect("a log")
    }
}

/// Returns the guardian, and the port of its driver.
fn start_driver(driver: &Path) -> (Child, String) {
    let mut output = Vec::new();
    for _ in 0..STARTS {
        let mut guardian = Command::new("sh");
        guardian.args(["-c", GUARDIAN, "venturi-browser"]).arg(driver).process_group(0);
        guardian.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut guardian = guardian.spawn().expect("a shell");
        for line in BufReader::new(guardian.stdout.take().expect("a pipe")).lines().map_while(Result::ok) {
            if let Some((_, port)) = line.split_once("successfully on port ") {
                return (guardian, port.trim_end_matches('.').to_owned());
            }
            output.push(line);
        }
        // This closes the pipe first, which ends the guardian.
        guardian.wait().expect("its end");
    }
    panic!("the driver does not start:\n{}", output.join("\n"));
}

/// The result of a command, or its error.
fn value(answer: Result<ureq::http::Response<ureq::Body>, ureq::Error>) -> Result<Value, String> {
    let text = answer.and_then(|mut answer| answer.body_mut().read_to_string()).map_err(|error| error.to_string())?;
    let mut answer: Value = serde_json::from_str(&text).map_err(|error| error.to_string())?;
    let value = answer["value"].take();
    if value["error"].is_null() { Ok(value) } else { Err(value["message"].to_string()) }
}

/// The program that a variable names, or the first of these that is on the PATH.
fn find_program(variable: &str, names: &[&str]) -> Option<PathBuf> {
    if let Some(path) = std::env::var_os(variable) {
        return Some(path.into());
    }
    let folders = std::env::var_os("PATH")?;
    let find = |name| std::env::split_paths(&folders).map(|it| it.join(name)).find(|path| path.is_file());
    names.iter().find_map(find)
}

fn capabilities(chromium: &Path) -> Value {
    let mut arguments = vec![
        "--headless",
        "--disable-gpu",
        "--disable-quic",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--hide-scrollbars",
        // With a pipe instead of a port, the browser ends with its driver.
        "--remote-debugging-pipe",
    ];
    let user = Command::new("id").arg("-u").output().expect("a user");
    if user.stdout == b"0\n" {
        // Chromium refuses its own protection to root.
        arguments.push("--no-sandbox");
    }
    json!({
        "goog:chromeOptions": { "binary": chromium, "args": arguments },
        "goog:loggingPrefs": { "browser": "ALL" },
        "timeouts": { "implicit": TIMEOUT.as_millis(), "pageLoad": SCRIPT_TIMEOUT.as_millis(), "script": SCRIPT_TIMEOUT.as_millis() },
    })
}

/// A tab for one test. Other tests wait until it is closed.
pub(crate) struct Tab {
    browser: MutexGuard<'static, Browser>,
    /// The address that all pages begin with.
    site: String,
}

impl Tab {
    /// Returns `None` if there is no browser. The test is skipped then.
    pub(crate) fn open() -> Option<Self> {
        let browser = BROWSER.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner);
        browser.open_tab();
        // Forget what the last page has said after its server had ended.
        browser.complaints();
        Some(Self { browser, site: String::new() })
    }

    /// Every request names this user in a header.
    pub(crate) fn enter(&mut self, site: String, user: &str) {
        self.site = site;
        self.tell("Network.enable", json!({}));
        self.tell("Network.setExtraHTTPHeaders", json!({ "headers": { "x-user": user } }));
    }

    /// Sends a command of the DevTools protocol.
    pub(crate) fn tell(&self, command: &str, parameters: Value) {
        self.post("/goog/cdp/execute", json!({ "cmd": command, "params": parameters }));
    }

    pub(crate) fn set_width(&self, width: u32) {
        let screen = json!({ "width": width, "height": 740, "deviceScaleFactor": 1, "mobile": false });
        self.tell("Emulation.setDeviceMetricsOverride", screen);
    }

    /// Opens a page of the site, or any address.
    pub(crate) fn go(&self, page: &str) {
        let address = if page.contains("://") { page.to_owned() } else { format!("{}{page}", self.site) };
        self.post("/url", json!({ "url": address }));
    }

    /// Runs the body of a function in the page.
    pub(crate) fn run(&self, script: &str, arguments: Value) -> Value {
        self.post("/execute/sync", json!({ "script": script, "args": arguments }))
    }

    /// Waits until the page has an element that fits an XPath.
    pub(crate) fn find(&self, path: &str) -> String {
        let element = self.post("/element", json!({ "using": "xpath", "value": path }));
        element.as_object().and_then(|it| it.values().next()?.as_str()).expect("a name").to_owned()
    }

    /// Waits until the content of the page has this text.
    pub(crate) fn sees(&self, text: &str) {
        self.find(&format!("//main[contains(normalize-space(.), '{text}')]"));
    }

    /// The same for a page without script, whose user has to ask for each part of long work.
    /// Parts end by the clock, so on a busy machine even one job can take several.
    pub(crate) fn goes_on_until_it_sees(&self, text: &str) {
        let button = "//*[@id = 'part']//button";
        let last_page = format!("//main[contains(normalize-space(.), '{text}')][not({button})]");
        // The button is disabled, so that it gets no second click while the next page loads.
        let click = "const button = document.querySelector('#part button');
                     if (!button) return false;
                     button.click();
                     button.disabled = true;
                     return true";
        loop {
            self.find(&format!("{last_page} | {button}[not(@disabled)]"));
            if self.run(click, json!([])) == false {
                return;
            }
        }
    }

    /// Clicks on a button or a link.
    pub(crate) fn click(&self, text: &str) {
        self.click_in("main", text);
    }

    pub(crate) fn click_in(&self, part: &str, text: &str) {
        let path = format!("//{part}//*[self::button or self::a or self::summary][normalize-space(.) = '{text}']");
        let command = || format!("/element/{}/click", self.find(&path));
        match self.browser.post(&command(), &json!({})) {
            Ok(_) => {}
            // The page has refreshed itself between the search and the click, so nothing was clicked.
            Err(error) if error.contains("stale element") => _ = self.post(&command(), json!({})),
            Err(error) => panic!("a click on {text}: {error}\n{}", self.text()),
        }
    }

    /// Fills in fields by their names.
    pub(crate) fn fill(&self, fields: &[(&str, &str)]) {
        self.run(include_str!("fill.js"), json!([fields]));
    }

    /// Fails if the browser has refused or missed anything since the last call.
    pub(crate) fn has_no_complaints(&self) {
        assert_eq!(self.browser.complaints(), json!([]), "messages in the console");
    }

    fn post(&self, command: &str, body: Value) -> Value {
        let answer = self.browser.post(command, &body);
        answer.unwrap_or_else(|error| panic!("{command} {body}: {error}\n{}", self.text()))
    }

    /// The page as its user sees it, for messages.
    fn text(&self) -> String {
        let script = "return location.href + '\\n' + document.body.innerText";
        let text = self.browser.post("/execute/sync", &json!({ "script": script, "args": [] }));
        text.map_or_else(|error| error, |text| text.as_str().unwrap_or_default().to_owned())
    }
}

impl Drop for Tab {
    fn drop(&mut self) {
        // A test that has failed shows its own error.
        let _ = self.browser.close_tab();
    }
}
