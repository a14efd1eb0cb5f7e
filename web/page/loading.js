// Gets the compiled lab, and shows the progress. index.html reports failures, also those of modules.

import startUnpacker, { Unpacker } from "unpack";

/** The file is not the program, for example because a network has sent its login page. */
export class Damaged extends Error {
    message = "The program is damaged";
}

/** The pieces of the program's file, as they have arrived. @type {Uint8Array<ArrayBuffer>[]} */
export const received = [];

/** The milliseconds without a byte after which a download has stalled. */
const PATIENCE = 8000;
let watchdog = 0;

/** Opens the offline copy, if there is another one, unless more of the program arrives soon. */
function expectMore() {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => dispatchEvent(new Event("raft-play-stalled")), PATIENCE);
}

/** The size of the number at the start of the file. */
const LENGTH_BYTES = 4;

/** @param {string} sentence */
export function showProgress(sentence) {
    /** @type {HTMLElement} */ (document.querySelector("#loading p")).textContent = sentence;
}

/**
 * Returns the compiled lab: from the page itself if it is a single file, else from beside it.
 * @returns {Promise<Uint8Array>}
 */
export async function compiled() {
    // index.html has begun the download before this script arrived.
    const { download } = /** @type {{ download?: Promise<Response> }} */ (window);
    if (download) {
        expectMore();
    }
    const file = download ? counted(await download) : new Blob([await embedded()]).stream();
    const reader = file.getReader();

    const [decoder, firstPiece] = await readDecoder(reader);
    await startUnpacker({ module_or_path: decoder });

    const unpacker = new Unpacker();
    unpacker.push(firstPiece);
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
        unpacker.push(piece.value);
    }

    const lab = unpacker.finish();
    if (!lab) {
        throw new Damaged();
    }
    return lab;
}

/**
 * Reads the start of the file that web/pack/src/archive.rs writes. Returns the decoder, and the bytes that have
 * arrived after it.
 * @param {ReadableStreamDefaultReader<Uint8Array<ArrayBuffer>>} reader
 */
async function readDecoder(reader) {
    let start = new Uint8Array();
    let end = Infinity;
    while (start.length < end) {
        const piece = await reader.read();
        if (piece.done) {
            throw new Damaged();
        }

        start = new Uint8Array(await new Blob([start, piece.value]).arrayBuffer());
        if (start.length >= LENGTH_BYTES) {
            end = LENGTH_BYTES + new DataView(start.buffer).getUint32(0, true);
        }
    }
    return [start.subarray(LENGTH_BYTES, end), start.subarray(end)];
}

async function embedded() {
    if (document.readyState === "loading") {
        await new Promise((arrived) => addEventListener("DOMContentLoaded", arrived));
    }
    const letters = atob(document.getElementById("wasm")?.textContent?.trim() ?? "");

    // `Uint8Array.from` would call a function for each of two million bytes.
    const bytes = new Uint8Array(letters.length);
    for (let place = 0; place < letters.length; place += 1) {
        bytes[place] = letters.charCodeAt(place);
    }
    return bytes;
}

/** @param {Response} response */
function counted({ ok, status, headers, body }) {
    if (!ok || !body) {
        throw new Error(`The server answered ${status} for the program`);
    }
    const bar = /** @type {HTMLProgressElement} */ (document.querySelector("#loading progress"));
    // The length of a compressed answer says nothing about the bytes that are counted here.
    const length = headers.has("content-encoding") ? 0 : Number(headers.get("content-length"));
    let loaded = 0;
    return body.pipeThrough(
        new TransformStream({
            transform(chunk, next) {
                expectMore();
                received.push(chunk);
                loaded += chunk.length;
                if (length) {
                    bar.value = loaded / length;
                }
                next.enqueue(chunk);
            },
            flush: () => clearTimeout(watchdog),
        }),
    );
}
