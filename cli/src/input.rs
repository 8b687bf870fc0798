//! Reads text as editors and shells save it: UTF-8, or UTF-16 with a byte order mark.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::Path;

use encoding_rs::{Decoder, DecoderResult, UTF_8};

pub(crate) type Text = BufReader<Box<dyn Read>>;

/// `--lines` stores its batch whenever the buffer has no whole line. A small buffer would make small batches.
const BUFFER: usize = 1 << 20;

/// `-` means standard input.
pub(crate) fn open(name: &Path) -> io::Result<Text> {
    Ok(if name == Path::new("-") { decode(io::stdin()) } else { decode(File::open(name)?) })
}

/// Returns UTF-8 without a byte order mark. Reading fails where the text is broken.
pub(crate) fn decode(from: impl Read + 'static) -> Text {
    let pieces = Pieces {
        from: BufReader::with_capacity(BUFFER, from),
        decoder: UTF_8.new_decoder(),
        piece: Cursor::default(),
        position: 0,
        rest: Rest::Unread,
    };
    BufReader::with_capacity(BUFFER, Box::new(pieces))
}

pub(crate) fn text_of(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(bytes).map_err(io::Error::other)
}

/// Hands encoding_rs each piece of the input as it arrives, because a pipe may have no end.
/// The reader of `encoding_rs_io` would replace broken text, and so change a payload.
struct Pieces<R> {
    from: BufReader<R>,
    decoder: Decoder,
    piece: Cursor<String>,
    /// How many bytes the decoder has taken.
    position: u64,
    rest: Rest,
}

/// What follows the decoded piece.
enum Rest {
    Unread,
    Nothing,
    /// Broken text, which begins at this byte. The first byte is number 1.
    Broken(u64),
}

impl<R: Read> Pieces<R> {
    fn decode_next(&mut self) -> io::Result<()> {
        let bytes = self.from.fill_buf()?;
        let is_last = bytes.is_empty();
        let capacity = self.decoder.max_utf8_buffer_length_without_replacement(bytes.len());
        let mut text = String::with_capacity(capacity.unwrap_or(BUFFER));
        let (result, taken) = self.decoder.decode_to_string_without_replacement(bytes, &mut text, is_last);
        self.from.consume(taken);
        self.position += taken as u64;
        self.piece = Cursor::new(text);
        self.rest = match result {
            DecoderResult::Malformed(broken, behind) => {
                Rest::Broken(self.position.saturating_sub(u64::from(broken + behind)) + 1)
            }
            DecoderResult::InputEmpty if is_last => Rest::Nothing,
            DecoderResult::InputEmpty | DecoderResult::OutputFull => Rest::Unread,
        };
        Ok(())
    }
}

impl<R: Read> Read for Pieces<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        while self.piece.fill_buf()?.is_empty() {
            match self.rest {
                Rest::Unread => self.decode_next()?,
                Rest::Nothing => break,
                Rest::Broken(byte) => {
                    let what = format!("it is not {} at byte {byte}; save it as UTF-8", self.decoder.encoding().name());
                    return Err(io::Error::new(io::ErrorKind::InvalidData, what));
                }
            }
        }
        self.piece.read(into)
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
            assert_eq!(io::read_to_string(decode(pieces)).unwrap(), text, "{cut}");
        }
    }

    #[test]
    fn broken_text_has_the_same_place_however_it_arrives() {
        for (bytes, says) in [
            (&b"\xef\xbb\xbfa\xf0\x9f\xa6b"[..], "UTF-8 at byte 5;"),
            (b"\xef\xbbb", "UTF-8 at byte 1;"),
            (b"\xff\xfea\0\0\xd8b\0", "UTF-16LE at byte 5;"),
        ] {
            for cut in 0..bytes.len() {
                let (first, rest) = bytes.split_at(cut);
                let error = io::read_to_string(decode(first.chain(rest))).unwrap_err().to_string();
                assert!(error.contains(says), "{says} {cut}: {error}");
            }
        }
    }
}
