// Reads the page again every two seconds, while somebody sees it. What the user has typed, opened, focused or scrolled stays.
"use strict";

const PAUSE = 2000;
const LONGEST_PAUSE = 60000;
const LONGEST_PAUSE_OFFLINE = 10000;
const TIMEOUT = 15000;

// A page that takes the server long is read less often, so that it costs a twentieth of the time at most.
const SHARE = 20;

const content = () => document.getElementById("content");

// The reason why the content has to stay as it is, or null.
function whyBusy() {
    // A tick must not move to another job, or leave the page with its job.
    if (content().querySelector("td :checked, th :checked")) {
        return "a job is ticked";
    }
    if (document.activeElement?.matches("#content :is(input, select, textarea, button)")) {
        return "a field or a button has the focus";
    }
    // A click is lost if its element is replaced meanwhile.
    if (content().matches(":active")) {
        return "the mouse button is down";
    }
    return document.getSelection().isCollapsed ? null : "text is selected";
}

// The user's changes by the key of their element. They outlast a page that only says that the database is away.
const changes = new Map();
const CHANGEABLE = "input:not([type=hidden]), select, textarea, details, .table, .output, pre";

// Names an element by what it is for, because its position may change.
function keyOf(element) {
    const hidden = scope => [...scope?.querySelectorAll("[type=hidden]:not([name=token], [name^=seen])") ?? []].map(it => it.value);
    const purpose = element.matches(".table") ? [element.querySelector("thead th").textContent, element.querySelector("thead th + th")?.textContent]
        : element.matches(".output") ? ["output"]
        : element.matches("pre") ? [element.previousElementSibling?.textContent]
        // A question is about its job as it was, so it closes when the job has changed.
        : element.matches("details") ? [element.className, hidden(element), element.querySelector("[name=seen]")?.value]
        : [element.form?.getAttribute("action"), hidden(element.form), element.name, element.type === "checkbox" && element.value];
    return JSON.stringify([element.tagName, ...purpose]);
}

function remember() {
    for (const element of content().querySelectorAll(CHANGEABLE)) {
        const { scrollLeft, scrollTop, open, value, checked } = element;
        const usual = element.options ? [...element.options].find(it => it.defaultSelected) ?? element.options[0] : null;
        changes.set(keyOf(element), {
            scrollLeft,
            scrollTop,
            // The server opens the rare filters if one is in use, and the user may have closed them.
            ...(open || element.matches(".more")) && { open },
            ...value !== (usual ? usual.value : element.defaultValue) && element.type !== "checkbox" && { value },
            ...checked !== element.defaultChecked && { checked },
        });
    }
}

// Returns a function that finds the focused element in the next page. Links may look alike, so their order counts, too.
function followFocus() {
    const focused = document.activeElement;
    const nameOf = it => it.id || it.getAttribute("href")?.replace(/finished_since=[^&]*/, "") || it.textContent;
    const alike = () => [...content().querySelectorAll("a, summary, [tabindex]")].filter(it => nameOf(it) === nameOf(focused));
    const nth = content().contains(focused) ? alike().indexOf(focused) : -1;
    // The oldest column of a chart drops out after a while.
    const chart = focused?.closest(".chart")?.id;
    return () => nth < 0 ? null : alike()[nth] ?? document.getElementById(chart)?.querySelector("[tabindex]");
}

function show(page) {
    const { scrollX, scrollY } = window;
    const focused = followFocus();
    remember();
    content().replaceWith(page.getElementById("content"));
    document.title = page.title;
    for (const element of content().querySelectorAll(CHANGEABLE)) {
        Object.assign(element, changes.get(keyOf(element)));
    }
    focused()?.focus({ preventScroll: true });
    scrollTo(scrollX, scrollY);
}

// Fails unless the dashboard itself has answered. A proxy may send an error page or a login instead.
async function read(address, options) {
    const response = await fetch(address, { headers: { "accept": "text/html" }, ...options });
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    if (!page.getElementById("offline")) {
        throw new Error(`the status is ${response.status}`);
    }
    return Object.assign(page, { hasFailed: response.status === 503 });
}

let lastAnswer = new Date();

function setOnline(isOnline, who = "The dashboard's server") {
    const offline = document.getElementById("offline");
    lastAnswer = isOnline ? new Date() : lastAnswer;
    offline.textContent = isOnline ? "" : `${who} does not respond. Its last response came at ${lastAnswer.toLocaleTimeString()}.`;
    offline.hidden = isOnline;
}

// When the content was last known to be the present state.
let currentAt = new Date();

function setPaused(why) {
    const paused = document.getElementById("paused");
    currentAt = why ? currentAt : new Date();
    const text = why ? `Not refreshed since ${currentAt.toLocaleTimeString()}, because ${why}.` : "";
    // A screen reader would repeat the same text.
    if (paused.textContent !== text) {
        paused.textContent = text;
    }
    paused.hidden = !why;
}

// The tokens of the forms differ in each answer.
const withoutTokens = element => element.innerHTML.replace(/ name="token" value="\w*"/g, "");

let shown = withoutTokens(content());

async function refresh(pause) {
    let next = PAUSE;
    if (content().hasAttribute("data-refreshes") && !document.hidden) {
        const began = performance.now();
        try {
            const page = await read(location.href, { signal: AbortSignal.timeout(TIMEOUT) });
            const fresh = withoutTokens(page.getElementById("content"));
            const why = whyBusy();
            // A page that is in use stays, so the banner has to say it.
            setOnline(!(page.hasFailed && why), "The database");
            setPaused(why);
            if (!why && fresh !== shown) {
                shown = fresh;
                show(page);
                goOn();
            }
            next = Math.min(Math.max(PAUSE, SHARE * (performance.now() - began)), page.hasFailed ? LONGEST_PAUSE_OFFLINE : LONGEST_PAUSE);
        } catch {
            setOnline(false);
            next = Math.min(pause * 2, LONGEST_PAUSE_OFFLINE);
        }
    }
    setTimeout(refresh, next, next);
}

// Sends the form of unfinished work, part by part, until the server says that all is done.
async function goOn() {
    const part = document.getElementById("part");
    const form = part && part.querySelector("form");
    if (!form) {
        return;
    }
    const button = form.querySelector("button");
    button.disabled = true;
    try {
        const fields = new URLSearchParams(new FormData(form));
        const page = await read(`${form.action}?${fields}`, { signal: AbortSignal.timeout(LONGEST_PAUSE) });
        setOnline(true);
        const next = page.getElementById("part");
        if (next && page.title === document.title) {
            // The rest of the page stays, so that its buttons can be used all the time.
            part.replaceWith(next);
        } else {
            show(page);
            content().tabIndex = -1;
            content().focus({ preventScroll: true });
        }
        goOn();
    } catch {
        // A part only reads, so it is safe to ask again.
        setOnline(false);
        setTimeout(goOn, PAUSE);
    }
}

// The switch works without this script, which only carries its state to other pages.
function keepExactTimes() {
    const exact = document.getElementById("exact-times");
    try {
        exact.checked = localStorage.getItem("venturi-exact-times") === "true";
        exact.addEventListener("change", () => localStorage.setItem("venturi-exact-times", exact.checked));
    } catch {
        // The browser allows this site no storage.
    }
}

// Back and each refresh load the forms with new tokens. So the entry of the browser's history
// remembers the first token that it has sent, and the same form then counts as sent already.
function keepToken() {
    // Whoever reloads a page or opens it again means a new change. Other entries stay untouched,
    // because `replaceState` makes a browser forget the form that a reload has to send.
    if (history.state && performance.getEntriesByType("navigation")[0]?.type !== "back_forward") {
        history.replaceState(null, "");
    }
    addEventListener("submit", ({ target: form }) => {
        const { token } = form.elements;
        const count = document.getElementById("part")?.textContent;
        if (token) {
            if (history.state && !isNewQuestion(form, count)) {
                token.value = history.state.token;
            }
            history.replaceState({ token: token.value, count }, "");
        }
    });
}

// Back counts the jobs of a question again. A job that the first answer has changed no longer fits,
// so even the same number means other jobs, or new failures. That is not so while the change goes
// on, or if it has started jobs over, because those complete again.
function isNewQuestion(form, count) {
    if (!["change", "erase"].includes(form.getAttribute("action"))) {
        return false;
    }
    const goesOn = document.querySelector("#earlier[data-goes-on]") !== null;
    const startsOver = form.querySelector("[name=status][value=completed]") !== null
        && form.elements.what.value === "requeue";
    return count !== history.state.count || !(goesOn || startsOver);
}

// A browser may keep a page in memory for Back, in spite of `no-store`. Its question would then
// count jobs that have changed long ago.
function readAgainAfterBack() {
    addEventListener("pageshow", async ({ persisted }) => {
        if (!persisted) {
            return;
        }
        try {
            const page = await read(location.href, { signal: AbortSignal.timeout(TIMEOUT) });
            shown = withoutTokens(page.getElementById("content"));
            show(page);
            goOn();
        } catch {
            setOnline(false);
        }
    });
}

// The second click of a double click would hide the reply to the first. Or it would press the
// button that the next page has in that place, such as "Resume" after "Pause".
function ignoreSecondClicks() {
    addEventListener("click", event => {
        if (event.detail > 1 && event.target.closest("form[method=post] button")) {
            event.preventDefault();
        }
    });
}

keepToken();
readAgainAfterBack();
ignoreSecondClicks();
keepExactTimes();
setTimeout(refresh, PAUSE, PAUSE);
goOn();
