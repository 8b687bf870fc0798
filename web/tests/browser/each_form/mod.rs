//! A form changes exactly what it has named, once, whatever the browser does.

mod network;
mod particular;
mod table;

use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::json;

use super::driver::Tab;
use super::enter;
use super::shared::Fixture;
use network::Reply;
use table::{Form, OF_JOBS, OTHERS};

/// Types into those of the fields that the page has.
const FILL: &str = "
    for (const [name, value] of arguments[0]) {
        const fields = [...document.querySelectorAll(`main [name=${name}]:not([type=hidden])`)];
        const box = fields.find(it => it.type === 'checkbox' && it.value === value);
        if (box) box.checked = true;
        else if (fields[0] && fields[0].type !== 'checkbox') fields[0].value = value;
    }";

/// The beginning of a script that is about one button. A refresh can't come between its lines.
const BUTTON: &str = "const button = document.evaluate(arguments[0], document).iterateNext();";

/// All that a form can change.
const EVERYTHING: &str = "SELECT it::text FROM {schema}.live it UNION ALL SELECT it::text FROM {schema}.finished it
    UNION ALL SELECT it::text FROM {schema}.journal it UNION ALL SELECT it::text FROM {schema}.limits it
    UNION ALL SELECT it::text FROM {schema}.lane it UNION ALL SELECT it::text FROM {schema}.kind_state it
    UNION ALL SELECT it::text FROM {schema}.schedule it ORDER BY 1";

/// Serves a queue in which each form has something to change.
async fn prepare(tab: &mut Tab, reply: Reply) -> Fixture {
    let fixture = Fixture::new();
    let parts = [include_str!("../../family.sql"), include_str!("../../dead_import.sql")];
    fixture.execute(&(parts.concat() + include_str!("../../each_form.sql")));
    enter(tab, network::around(fixture.router(), reply), "ada").await;
    fixture
}

fn hurry(tab: &Tab) {
    tab.tell("Page.addScriptToEvaluateOnNewDocument", json!({ "source": include_str!("../clock.js") }));
}

/// Waits for the next page, unless `leave` returns `false`.
fn navigate(tab: &Tab, leave: impl FnOnce() -> bool) {
    // A page that the browser has kept for Back still has the mark of an earlier call.
    static MARKS: AtomicU64 = AtomicU64::new(0);
    let mark = MARKS.fetch_add(1, Ordering::Relaxed);
    tab.run("document.documentElement.dataset.left = arguments[0]", json!([mark]));
    if leave() {
        tab.find(&format!("/html[not(@data-left = {mark})]//main"));
    }
}

fn go_back(tab: &Tab) {
    // The driver runs a script again on the next page if the navigation has interrupted it.
    let back = "if (document.documentElement.dataset.left === arguments[0]) history.back()";
    navigate(tab, || {
        let mark = tab.run("return document.documentElement.dataset.left", json!([]));
        tab.run(back, json!([mark]));
        true
    });
}

fn reload(tab: &Tab) {
    navigate(tab, || {
        tab.tell("Page.reload", json!({}));
        true
    });
}

impl Form {
    fn name(&self) -> String {
        format!("{} on {}", self.button, self.page)
    }

    fn on_button(&self, tab: &Tab, script: &str) -> bool {
        let path = format!("//main{}//button[starts-with(., '{}')]", self.within, self.button);
        tab.run(&format!("{BUTTON} {script}"), json!([path])) == true
    }

    /// Does all but the last click.
    async fn open(&self, tab: &mut Tab, reply: Reply) -> Fixture {
        let fixture = prepare(tab, reply).await;
        assert_eq!(self.rows(&fixture), 0, "before {}", self.name());
        tab.go(self.page);
        tab.run(FILL, json!([self.fields]));
        let has_button = self.on_button(tab, "button?.closest('details')?.firstChild.click(); return button !== null");
        assert!(has_button, "{}", self.name());
        fixture
    }

    /// A page that shows the change may have no such button any more.
    fn press(&self, tab: &Tab) {
        navigate(tab, || self.on_button(tab, "button?.click(); return button?.form.checkValidity()"));
    }

    fn go_back_and_repeat(&self, tab: &Tab) {
        go_back(tab);
        tab.run(FILL, json!([self.fields]));
        self.press(tab);
    }

    fn sees_result_or_refusal(&self, tab: &Tab) {
        tab.find(&format!("//main[contains(., 'sent before') or contains(., '{}')]", self.says));
    }

    fn rows(&self, fixture: &Fixture) -> usize {
        fixture.texts(&format!("SELECT '' FROM {{schema}}.{}", self.row)).len()
    }

    /// Checks that the change was made once, and that `then` changes nothing more.
    #[track_caller]
    fn stays_done(&self, fixture: &Fixture, then: impl FnOnce()) {
        assert_eq!(self.rows(fixture), 1, "{}", self.name());
        let before = fixture.texts(EVERYTHING);
        then();
        assert_eq!(fixture.texts(EVERYTHING), before, "{}", self.name());
    }
}

fn all() -> impl Iterator<Item = &'static Form> {
    OF_JOBS.iter().chain(OTHERS)
}

/// The short tier has the forms that would store another job.
fn storing() -> impl Iterator<Item = &'static Form> {
    all().filter(|form| form.says == "The job is stored.")
}

async fn reload_and_go_back(forms: impl Iterator<Item = &'static Form>) {
    let Some(mut tab) = Tab::open() else { return };
    for form in forms {
        let fixture = form.open(&mut tab, Reply::Arrives).await;
        form.press(&tab);
        tab.sees(form.says);
        form.stays_done(&fixture, || {
            reload(&tab);
            form.sees_result_or_refusal(&tab);
            form.go_back_and_repeat(&tab);
        });
    }
}

async fn click_twice(forms: impl Iterator<Item = &'static Form>) {
    let Some(mut tab) = Tab::open() else { return };
    for form in forms {
        let fixture = form.open(&mut tab, Reply::Hangs).await;
        // A real click gives the focus, too. Without it, a refresh could replace the button. The
        // second click would send nothing, and the browser would wait for ever for the first reply.
        let twice = "button.focus(); button.click(); fetch('/had_form').then(() => button.click()); return true";
        navigate(&tab, || form.on_button(&tab, twice));
        form.sees_result_or_refusal(&tab);
        assert_eq!(form.rows(&fixture), 1, "{}", form.name());
    }
}

async fn lose_the_reply(forms: impl Iterator<Item = &'static Form>) {
    let Some(mut tab) = Tab::open() else { return };
    for form in forms {
        let fixture = form.open(&mut tab, Reply::IsLost).await;
        form.press(&tab);
        tab.sees("Bad gateway");
        form.stays_done(&fixture, || {
            reload(&tab);
            form.sees_result_or_refusal(&tab);
            form.go_back_and_repeat(&tab);
        });
    }
}

async fn refresh_while_open(forms: impl Iterator<Item = &'static Form>) {
    let Some(mut tab) = Tab::open() else { return };
    hurry(&tab);
    for form in forms {
        let fixture = form.open(&mut tab, Reply::Arrives).await;
        tab.run("document.querySelector('main').dataset.old = true", json!([]));
        tab.find("//main[not(@data-refreshes and @data-old)] | //*[@id = 'paused'][not(@hidden)]");
        assert!(form.on_button(&tab, "return button.checkVisibility()"), "{} has closed", form.name());
        form.press(&tab);
        tab.sees(form.says);
        assert_eq!(form.rows(&fixture), 1, "{}", form.name());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn back_and_a_second_press_store_no_second_job() {
    reload_and_go_back(storing()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_reply_stores_no_second_job() {
    lose_the_reply(storing()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_question_about_leases_stays_open_during_a_refresh() {
    refresh_while_open(all().filter(|form| form.page == "workers")).await;
}

mod repeats {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn no_form_acts_again_after_a_reload_or_back() {
        reload_and_go_back(all()).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn each_form_acts_once_for_a_double_click() {
        click_twice(all()).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn no_form_acts_again_after_a_lost_reply() {
        lose_the_reply(all()).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn each_form_outlasts_a_refresh() {
        refresh_while_open(all()).await;
    }
}
