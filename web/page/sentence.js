// A sentence of the program. Its entries and terms look as they do in the picture.

/** @import { Hues } from "./hues.js" */
/** @import { Piece } from "./stage.js" */

import { make } from "dom";
import { namePattern, serverWith } from "names";

/** @param {Piece[]} pieces */
export const textOf = (pieces) => pieces.map(({ text }) => text).join("");

/**
 * Colours the terms in a text, and the servers that `termOf` knows.
 * @param {string} text
 * @param {Hues} hues
 * @param {(server: number) => number | undefined} termOf
 */
export function coloured(text, hues, termOf = () => undefined) {
    // A name after `=` is a part of a user's value.
    const marked = new RegExp(`(?<![\\p{L}\\p{N}_=])(${namePattern()}|[Tt]erm \\d+)(?![\\p{L}\\p{N}_])`, "u");
    return text.split(marked).map((part, place) => {
        const server = serverWith(part);
        const term = server === undefined ? Number(part.replace(/\D/g, "")) : termOf(server);
        return place % 2 === 1 && term ? make("span", { class: "named", style: `color:${hues(term).text}` }, part) : part;
    });
}

/**
 * @param {Piece[]} pieces
 * @param {Hues} hues
 * @param {(server: number) => number | undefined} [termOf]
 */
export function sentenceOf(pieces, hues, termOf) {
    return pieces.flatMap(({ text, tone, term = 0, isCommitted }) => {
        if (tone === "entry") {
            const { full, on, text: edge } = hues(term);
            const style = isCommitted ? `color:${on};background:${full}` : `color:${edge}`;
            return make("span", { class: isCommitted ? "entry" : "entry open", style, translate: "no" }, text);
        }
        return tone === "plain" ? coloured(text, hues, termOf) : make("span", { class: `is-${tone}` }, text);
    });
}
