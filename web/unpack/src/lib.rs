//! Decompresses the page's program during its download.
//!
//! Many hosts offer only gzip, whose output is 50% larger than that of LZMA. So `web/pack` appends
//! the compressed program to this small module, and the page downloads both as one file.

use lzma_rust2::{Action, LzmaStream, Status};
use wasm_bindgen::prelude::wasm_bindgen;

/// Far more than the largest dictionary that `web/pack` uses.
const MEMORY_MAX_KIB: u32 = 256 << 10;
const BUFFER_BYTES: usize = 64 << 10;

/// A streaming LZMA decoder, which takes the compressed program in pieces.
#[wasm_bindgen]
pub struct Unpacker {
    stream: LzmaStream,
    /// The output so far. `None` if the input is damaged.
    program: Option<Vec<u8>>,
}

impl Default for Unpacker {
    fn default() -> Self {
        Self::new()
    }
}

#[wasm_bindgen]
impl Unpacker {
    /// Creates an unpacker that waits for the first piece.
    #[wasm_bindgen(constructor)]
    #[must_use]
    pub fn new() -> Self {
        Self {
            stream: LzmaStream::new_mem_limit(MEMORY_MAX_KIB, None),
            program: Some(Vec::new()),
        }
    }

    /// Decompresses the next piece.
    pub fn push(&mut self, piece: &[u8]) {
        self.program = self.decompress_and_take_program(piece, Action::Run);
    }

    /// Returns the program, or `None` if its bytes were damaged or incomplete.
    #[must_use]
    pub fn finish(mut self) -> Option<Vec<u8>> {
        let program = self.decompress_and_take_program(&[], Action::Finish)?;
        self.stream.is_finished().then_some(program)
    }

    /// Takes `self.program`, appends all output that `piece` yields, and returns it. Returns `None`
    /// if this piece or an earlier one is damaged.
    fn decompress_and_take_program(&mut self, mut piece: &[u8], action: Action) -> Option<Vec<u8>> {
        let mut program = self.program.take()?;
        let mut buffer = vec![0; BUFFER_BYTES];
        loop {
            let step = self.stream.process(piece, &mut buffer, action).ok()?;
            piece = &piece[step.bytes_consumed..];
            program.extend_from_slice(&buffer[..step.bytes_produced]);

            let needs_input = step.bytes_consumed == 0 && step.bytes_produced == 0;
            if needs_input || step.status == Status::StreamEnd {
                return Some(program);
            }
        }
    }
}
