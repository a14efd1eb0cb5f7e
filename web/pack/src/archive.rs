//! Builds the file that contains the program. It has three parts: the length of the decoder in four
//! little-endian bytes, the decoder from `web/unpack`, and the compressed program. This lets the
//! page decompress the program during the download.

use std::error::Error;
use std::io::Write as _;

use lzma_rust2::{LzmaOptions, LzmaWriter};

/// The browser needs this much memory to decompress. It holds the whole program.
const DICTIONARY_MAX: u32 = 16 << 20;

/// How much time the compression may take.
#[derive(Clone, Copy)]
pub enum Effort {
    /// For tests, whose program is three times as large.
    Fast,
    Best,
}

/// Compresses `program` with LZMA, and puts `unpacker` and its length in front.
pub fn build_archive(unpacker: &[u8], program: &[u8], effort: Effort) -> Result<Vec<u8>, Box<dyn Error>> {
    let options = match effort {
        Effort::Fast => LzmaOptions::with_preset(1),
        // WebAssembly instructions are not aligned. So the model ignores the position (`pb`), and
        // uses the whole previous byte as its context (`lc`).
        Effort::Best => LzmaOptions {
            dict_size: u32::try_from(program.len())?.min(DICTIONARY_MAX),
            pb: 0,
            lc: 8,
            nice_len: LzmaOptions::NICE_LEN_MAX,
            depth_limit: 512,
            ..LzmaOptions::with_preset(9)
        },
    };

    let mut writer = LzmaWriter::new_use_header(Vec::new(), &options, Some(program.len() as u64))?;
    writer.write_all(program)?;

    let unpacker_length = u32::try_from(unpacker.len())?.to_le_bytes();
    let compressed_program = writer.finish()?;
    Ok([&unpacker_length[..], unpacker, &compressed_program].concat())
}
