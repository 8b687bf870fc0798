//! The parts of a cron expression, and its portable form, which workers of all releases read.

/// One position of an expression.
#[derive(PartialEq, Eq)]
pub(super) struct Field {
    pub(super) name: &'static str,
    pub(super) min: u16,
    pub(super) max: u16,
    /// The names of its values, from `min` on.
    words: &'static [&'static str],
}

const MONTHS: [&str; 12] = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS: [&str; 7] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

pub(super) const DAY: Field = Field { name: "day of the month", min: 1, max: 31, words: &[] };
pub(super) const WEEKDAY: Field = Field { name: "weekday", min: 0, max: 6, words: &WEEKDAYS };
pub(super) const YEAR: Field = Field { name: "year", min: 1, max: 5_000, words: &[] };

static FIELDS: [Field; 7] = [
    Field { name: "second", min: 0, max: 59, words: &[] },
    Field { name: "minute", min: 0, max: 59, words: &[] },
    Field { name: "hour", min: 0, max: 23, words: &[] },
    DAY,
    Field { name: "month", min: 1, max: 12, words: &MONTHS },
    WEEKDAY,
    YEAR,
];

/// The zone of a leading `CRON_TZ=` or `TZ=`, and the rest.
pub(super) fn split_zone(times: &str) -> (Option<&str>, &str) {
    let (first, rest) = first_word(times);
    match first.split_once('=') {
        Some(("CRON_TZ" | "TZ", zone)) => (Some(zone), rest),
        _ => (None, times),
    }
}

/// The text behind `every` or `@every`.
pub(super) fn period(times: &str) -> Option<&str> {
    let (first, rest) = first_word(times);
    first.strip_prefix('@').unwrap_or(first).eq_ignore_ascii_case("every").then_some(rest)
}

fn first_word(text: &str) -> (&str, &str) {
    let text = text.trim();
    text.split_once(char::is_whitespace).map_or((text, ""), |(first, rest)| (first, rest.trim_start()))
}

/// Each field with its text. There are none unless the expression has 5 to 7.
pub(super) fn fields(times: &str) -> Vec<(&'static Field, &str)> {
    let texts = times.split_whitespace();
    match texts.clone().count() {
        count @ 5..=7 => FIELDS.iter().skip(usize::from(count == 5)).zip(texts).collect(),
        _ => Vec::new(),
    }
}

/// True if the second, the minute or the hour has a step.
pub(super) fn has_step_in_time(times: &str) -> bool {
    fields(times).iter().take_while(|(field, _)| **field != DAY).any(|(_, text)| text.contains('/'))
}

/// Spells out `5/15` and `fri-mon`. Any other text stays as it is, because a changed text restarts its schedule.
pub(super) fn portable(times: &str) -> String {
    let written: Vec<String> = fields(times).iter().map(|(field, text)| field.portable(text)).collect();
    if written.is_empty() || written.iter().eq(times.split_whitespace()) { times.to_owned() } else { written.join(" ") }
}

fn number(text: &str) -> Option<u16> {
    text.parse().ok().filter(|_| !text.starts_with('+'))
}

impl Field {
    pub(super) fn count(&self) -> u16 {
        self.max - self.min + 1
    }

    /// Reads a number or a name.
    pub(super) fn value(&self, text: &str) -> Option<u16> {
        let named = self.words.iter().zip(self.min..).find(|(word, _)| word.eq_ignore_ascii_case(text));
        match named.map(|(_, value)| value).or_else(|| number(text))? {
            7 if *self == WEEKDAY => Some(0),
            value => (self.min..=self.max).contains(&value).then_some(value),
        }
    }

    /// The name of a value, or else its number.
    pub(super) fn word(&self, value: u16) -> String {
        let named = self.words.iter().zip(self.min..).find(|(_, it)| *it == value);
        named.map_or_else(|| value.to_string(), |(word, _)| (*word).to_owned())
    }

    fn portable(&self, text: &str) -> String {
        let (sign, list) = text.strip_prefix('+').map_or(("", text), |list| ("+", list));
        let items: Vec<String> =
            list.split(',').map(|it| self.spell_out(it).unwrap_or_else(|| it.to_owned())).collect();
        format!("{sign}{}", items.join(","))
    }

    /// `None` means that the item is portable, or not valid.
    fn spell_out(&self, item: &str) -> Option<String> {
        let (range, step) = item.split_once('/').unwrap_or((item, "1"));
        let step = number(step).filter(|step| *step > 0)?;
        // Numbers stay numbers, so that those of Quartz still get their warning.
        let is_named = range.starts_with(char::is_alphabetic);
        let write = |value: u16| if is_named { self.word(value) } else { value.to_string() };
        let Some((from, to)) = range.split_once('-') else {
            let first = self.value(range).filter(|_| range != item)?;
            let range = if range == "0" { "*".to_owned() } else { format!("{}-{}", write(first), write(self.max)) };
            return Some(format!("{range}/{step}"));
        };
        let (first, last) = (self.value(from)?, self.value(to)?);
        // Sunday is also 7, and so is its name at the end of a range.
        let ends_week = *self == WEEKDAY && last == 0 && number(to) != Some(0);
        let wraps = number(from).unwrap_or(first) > last && !ends_week && *self != YEAR;
        let length = (last + self.count() - first) % self.count();
        let values = (0..=length).step_by(step.into()).map(|nth| self.min + (first - self.min + nth) % self.count());
        if wraps && range != item && self.min == 0 && *self != WEEKDAY {
            // A list of hours would count as fixed times when clocks change.
            let rest = values.clone().find(|value| *value < first).map(|next| format!(",{next}-{last}/{step}"));
            return Some(format!("{first}-{}/{step}{}", self.max, rest.unwrap_or_default()));
        }
        wraps.then(|| values.map(write).collect::<Vec<_>>().join(","))
    }
}
