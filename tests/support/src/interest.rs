//! A second implementation of the lock keys of listening workers. The keys must stay the same in every version.

/// The key for all kinds in this schema.
pub fn in_everything(schema: &str) -> i64 {
    in_kind(schema, "*")
}

/// The key for one kind, by FNV-1a with 64 bits.
pub fn in_kind(schema: &str, kind: &str) -> i64 {
    let text = format!("venturi interest\0{schema}\0{kind}");
    let hash = text
        .bytes()
        .fold(0xCBF2_9CE4_8422_2325, |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01B3));
    i64::from_ne_bytes(hash.to_ne_bytes())
}
