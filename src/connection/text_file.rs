//! Reads the files of libpq as editors and shells save them: certificates, keys, services and passwords.

use std::io::Read;

use encoding_rs_io::DecodeReaderBytesBuilder;

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The lines, without their ends and without byte order marks. UTF-16 becomes UTF-8. Other bytes stay as they are,
/// because a comment or a password may be in any encoding.
pub(crate) fn lines(file: &[u8]) -> Vec<Vec<u8>> {
    let mut text = Vec::new();
    // Reading from memory can't fail.
    let _ = DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(file).read_to_end(&mut text);
    let end = if text.contains(&b'\n') { b'\n' } else { b'\r' };
    text.split(|byte| *byte == end).map(|line| bare(line).to_vec()).collect()
}

/// Any line may begin with a mark, because users join files with `cat`.
fn bare(line: &[u8]) -> &[u8] {
    let mut line = line.strip_prefix(BYTE_ORDER_MARK).unwrap_or(line);
    while let Some(shorter) = line.strip_suffix(b"\r") {
        line = shorter;
    }
    line
}
