//! Reads text as editors and shells save it: UTF-8, or UTF-16 with a byte order mark.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::Path;

pub(crate) type Text = BufReader<Box<dyn Read>>;

/// `--lines` stores its batch whenever the buffer has no whole line. A small buffer would make small batches.
const BUFFER: usize = 1 << 20;

/// `-` means standard input.
pub(crate) fn open(name: &Path) -> io::Result<Text> {
    if name == Path::new("-") { decode(io::stdin()) } else { decode(File::open(name)?) }
}

/// Returns UTF-8 without a byte order mark.
pub(crate) fn decode(mut from: impl Read + 'static) -> io::Result<Text> {
    let mut start = Vec::new();
    from.by_ref().take(2).read_to_end(&mut start)?;
    if start == [0xEF, 0xBB] {
        from.by_ref().take(1).read_to_end(&mut start)?;
    }
    let text: Box<dyn Read> = match *start {
        [0xEF, 0xBB, 0xBF] => Box::new(from),
        [0xFF, 0xFE] => Box::new(Utf16::new(from, u16::from_le_bytes)),
        [0xFE, 0xFF] => Box::new(Utf16::new(from, u16::from_be_bytes)),
        [0, 1..=255] | [1..=255, 0] => {
            return Err(invalid("it has a zero byte, as UTF-16 without a byte order mark; save it as UTF-8"));
        }
        _ => Box::new(Cursor::new(start).chain(from)),
    };
    Ok(BufReader::with_capacity(BUFFER, text))
}

pub(crate) fn text_of(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(bytes).map_err(|error| invalid(&format!("it is not UTF-8: {error}")))
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// Unlike the decoders of `encoding_rs_io`, it fails on broken text instead of replacing it.
struct Utf16<R> {
    from: BufReader<R>,
    unit: fn([u8; 2]) -> u16,
    decoded: Cursor<Vec<u8>>,
    /// It is returned after the text that was decoded before it.
    error: Option<io::Error>,
}

impl<R: Read> Utf16<R> {
    fn new(from: R, unit: fn([u8; 2]) -> u16) -> Self {
        Self { from: BufReader::with_capacity(BUFFER, from), unit, decoded: Cursor::default(), error: None }
    }

    /// Decodes what has arrived.
    fn decode(&mut self, text: &mut String) -> io::Result<()> {
        let mut left = self.from.fill_buf()?.len().div_ceil(2);
        while left > 0 {
            let first = self.next_unit()?;
            let second = if (0xD800..0xDC00).contains(&first) { Some(self.next_unit()?) } else { None };
            left = left.saturating_sub(1 + usize::from(second.is_some()));
            for letter in char::decode_utf16([first].into_iter().chain(second)) {
                text.push(letter.map_err(|error| invalid(&format!("it is not UTF-16: {error}")))?);
            }
        }
        Ok(())
    }

    fn next_unit(&mut self) -> io::Result<u16> {
        let mut bytes = [0; 2];
        self.from.read_exact(&mut bytes).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => invalid("it ends within a character of UTF-16"),
            _ => error,
        })?;
        Ok((self.unit)(bytes))
    }
}

impl<R: Read> Read for Utf16<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        if self.decoded.fill_buf()?.is_empty() && self.error.is_none() {
            let mut text = String::new();
            self.error = self.decode(&mut text).err();
            self.decoded = Cursor::new(text.into_bytes());
        }
        match self.decoded.read(into)? {
            0 => self.error.take().map_or(Ok(0), Err),
            length => Ok(length),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf16_may_arrive_in_pieces_that_end_within_a_character() {
        let text = "ë🦀\n🦀a";
        let bytes: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        for cut in 0..bytes.len() {
            let (first, rest) = bytes.split_at(cut);
            let pieces = Cursor::new(first.to_vec()).chain(Cursor::new(rest.to_vec()));
            assert_eq!(decode(pieces).and_then(io::read_to_string).unwrap(), text, "{cut}");
        }
    }
}
