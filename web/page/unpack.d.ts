// The module `unpack`, which `cargo page` generates from web/unpack/src/lib.rs.

export default function init(options: { module_or_path: Uint8Array }): Promise<unknown>;

export class Unpacker {
    push(piece: Uint8Array): void;
    finish(): Uint8Array<ArrayBuffer> | undefined;
}
