//! Reads the files of libpq as editors and shells save them: certificates, keys, services and passwords.

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The lines, without their ends and without byte order marks. UTF-16 becomes UTF-8. Other bytes stay as they are,
/// because a comment or a password may be in any encoding.
pub(crate) fn lines(file: &[u8]) -> Vec<Vec<u8>> {
    let text = match file {
        [0xff, 0xfe, rest @ ..] => from_utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => from_utf16(rest, u16::from_be_bytes),
        _ => file.to_vec(),
    };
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

/// Windows PowerShell writes UTF-16 for `>`.
fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Vec<u8> {
    let units: Vec<u16> = bytes.chunks(2).filter_map(|pair| pair.try_into().ok()).map(unit).collect();
    String::from_utf16_lossy(&units).into_bytes()
}
