// The Story: one row for each outcome, with a lifeline for each server.

/** @import { Hues } from "./hues.js" */
/** @import { Chain, Row, Stage } from "./stage.js" */

import { chainOf } from "chain";
import { make, say, set, show } from "dom";
import { sentenceOf } from "sentence";
import { shape } from "sheet";

/** With more servers, the lifelines would leave no room for the words. */
const LINES_MAX = 9;
/** The height of the signs in a row, in em. */
const MIDDLE = 1;
/** @type {Record<string, string>} */
const MARKS = {
    win: "M0-4.6 1.2-1.5 4.5-1.4 1.9.6 2.8 3.8 0 2-2.8 3.8-1.9.6-4.5-1.4-1.2-1.5Z",
    commit: "M-3.8.3-2.6-.9-1 .7 2.7-3 3.9-1.8-1 3.1Z",
};

/**
 * One event can begin several rows.
 * @param {Row | undefined} row
 */
const keyOf = (row) => (row ? `${row.id}.${row.part}` : "");

/** @param {number} count */
const spacingOf = (count) => (count > 6 ? 0.85 : 1.15);

/**
 * Returns the shapes of a sign, for a box of 16 × 16 around its centre.
 * @param {string} sign
 * @param {import("./hues.js").Hue} hue
 */
function signOf(sign, { full, on, text }) {
    switch (sign) {
        case "win":
        case "commit":
            return [shape("circle", { r: 8, fill: full }), shape("path", { d: MARKS[sign], fill: on })];
        case "vote":
            return [shape("circle", { r: 4, fill: "var(--pane)", stroke: text, "stroke-width": 2 })];
        case "openCopy":
            return [shape("rect", { x: -4, y: -4, width: 8, height: 8, rx: 1, fill: "var(--pane)", stroke: text, "stroke-width": 2 })];
        case "copy":
        case "snapshot":
            return [shape("rect", { x: -4.5, y: -4.5, width: 9, height: 9, rx: 2, fill: sign === "copy" ? full : "var(--dim)" })];
        case "campaign":
            return [shape("path", { d: "M0-6 6 0 0 6-6 0Z", fill: full })];
        case "stop":
            return [shape("path", { d: "M-4-4 4 4M4-4-4 4", stroke: "var(--bad)", "stroke-width": 2, "stroke-linecap": "round" })];
        default:
            return [shape("circle", { r: 6, fill: sign === "user" ? "var(--you)" : full, stroke: "var(--pane)", "stroke-width": 2 })];
    }
}

/**
 * Draws the lifelines of a row. Above its signs, they are those of the row before.
 * @param {Row} row
 * @param {Row["lifelines"]} before
 * @param {number[]} ids
 * @param {Hues} hues
 */
function lifelinesOf({ lifelines, signs }, before, ids, hues) {
    const spacing = spacingOf(ids.length);
    /** @param {number} id */
    const across = (id) => (ids.indexOf(id) + 0.5) * spacing;
    /** @type {(lines: Row["lifelines"], y1: string, y2: string) => SVGElement[]} */
    const part = (lines, y1, y2) =>
        lines.filter(([id]) => ids.includes(id)).map(([id, term, leads]) => {
            const look = { stroke: hues(term).full, "stroke-width": leads ? "0.4em" : 1.5, opacity: leads ? 1 : 0.55 };
            return shape("line", { x1: `${across(id)}em`, x2: `${across(id)}em`, y1, y2, ...look });
        });

    const y = `${MIDDLE}em`;
    const shapes = [...part(before, "0", y), ...part(lifelines, y, "100%")];
    const marked = ids.filter((id) => signs.ofServer[id]);
    if (signs.joinedBy !== null && marked.length > 1) {
        const ends = { x1: `${across(marked[0])}em`, x2: `${across(marked[marked.length - 1])}em` };
        shapes.push(shape("line", { ...ends, y1: y, y2: y, stroke: hues(signs.joinedBy).full, "stroke-width": 2 }));
    }
    for (const id of marked) {
        const term = signs.joinedBy ?? lifelines.find(([own]) => own === id)?.[1] ?? 0;
        const size = Math.min(1.1, spacing * 1.1);
        const box = { x: `${across(id) - size / 2}em`, y: `${MIDDLE - size / 2}em`, width: `${size}em`, height: `${size}em` };
        const sign = shape("svg", { ...box, viewBox: "-8 -8 16 16", "data-sign": `${id} ${signs.ofServer[id]}` });
        sign.append(...signOf(signs.ofServer[id], hues(term)));
        shapes.push(sign);
    }
    return shapes;
}

export class Story {
    #head;
    #list;
    /** Says that a long run has more rows than the list. @type {HTMLElement} */
    #omission = make("p", { class: "left-out", hidden: true });
    /** @type {HTMLElement} */
    #chain = make("div", { class: "chain" });
    /** @type {Map<string, { item: HTMLElement, button: HTMLElement, lines: SVGElement, words: HTMLElement, drawn: string }>} */
    #rows = new Map();
    /** The row that was last brought into view. */
    #revealed = "";

    /**
     * The parent of the element handles clicks on `data-visit` buttons.
     * @param {HTMLElement} element
     */
    constructor(element) {
        this.#head = make("div", { class: "numbers", "aria-hidden": "true" });
        this.#list = make("ol");
        element.append(this.#head, make("div", { class: "rows" }, this.#list, this.#omission));
    }

    /**
     * @param {{ outcomes: { rows: Row[], leftOut?: number, chain?: Chain | null }, servers: Stage["servers"], why?: Stage["why"] }} stage
     * @param {Hues} hues
     */
    draw({ outcomes: { rows: told, leftOut = 0, chain }, servers, why }, hues) {
        this.#omission.hidden = leftOut === 0;
        say(this.#omission, `${leftOut} ${leftOut === 1 ? "row is" : "rows are"} left out. Go back in time to see all.`);

        // The open row keeps the words that the user has asked about, also at an earlier step.
        /** @type {Row[]} */
        const rows = told.map((row) =>
            chain && row.isExplained ? { ...row, sentence: [{ text: chain.title, tone: "plain" }], reason: null, isFuture: false } : row,
        );
        const ids = servers.length > LINES_MAX ? [] : servers.map(({ id }) => id);
        const spacing = spacingOf(ids.length);
        show(this.#head, ids, () => ids.map((id) => make("i", { style: `width:${spacing}em` }, make("small", {}, `${id}`))));

        for (const [id, { item }] of this.#rows) {
            if (!rows.some((row) => keyOf(row) === id)) {
                item.remove();
                this.#rows.delete(id);
            }
        }
        rows.forEach((row, place) => this.#drawRow(row, place, rows[place - 1]?.lifelines ?? [], ids, hues));

        // At the present, the list stays at its end by itself.
        const isPast = rows.some(({ isFuture }) => isFuture);
        const current = rows.find(({ isExplained }) => isExplained) ?? (isPast ? rows.findLast(({ isFuture }) => !isFuture) : undefined);
        if (keyOf(current) !== this.#revealed) {
            this.#revealed = keyOf(current);
            const { item } = this.#rows.get(keyOf(current ?? rows.at(-1))) ?? {};
            // The details that open with this frame make the list lower.
            requestAnimationFrame(() => item?.scrollIntoView({ block: "nearest" }));
        }

        this.#drawChain(this.#rows.get(keyOf(current))?.item, chain, why);
    }

    /** @type {(item?: HTMLElement, chain?: Chain | null, why?: Stage["why"]) => void} */
    #drawChain(item, chain, why) {
        if (!item || !chain || !why) {
            this.#chain.remove();
            return;
        }

        const isMoved = this.#chain.parentElement !== item;
        if (isMoved) {
            item.append(this.#chain);
        }

        // The beginning has the cause. It stays in view, unless the chosen step needs the room.
        if (show(this.#chain, [chain, why], () => chainOf(chain, why)) || isMoved) {
            const parts = [item, this.#chain.querySelector("li"), this.#chain.querySelector("[aria-current]")];
            requestAnimationFrame(() => parts.forEach((part) => part?.scrollIntoView({ block: "nearest" })));
        }
    }

    /** @type {(row: Row, place: number, before: Row["lifelines"], ids: number[], hues: Hues) => void} */
    #drawRow(row, place, before, ids, hues) {
        let own = this.#rows.get(keyOf(row));
        if (!own) {
            const lines = shape("svg", { "aria-hidden": "true" });
            const words = make("span");
            const button = make("button", {}, lines, words);
            own = { item: make("li", {}, button), button, lines, words, drawn: "" };
            this.#rows.set(keyOf(row), own);
            this.#list.insertBefore(own.item, this.#list.children[place] ?? null);
        }

        const terms = [...before, ...row.lifelines].map(([, term]) => term);
        const colours = [...terms, row.signs.joinedBy ?? 0].map((term) => hues(term).full);
        const drawn = JSON.stringify([row, before, ids, colours]);
        if (drawn === own.drawn) {
            return;
        }
        own.drawn = drawn;

        const width = `${ids.length * spacingOf(ids.length)}em`;
        const look = `${row.weight}${row.isFuture ? " later" : ""}${row.isShared ? " shared" : ""}`;
        set(own.button, { class: look, style: `--lines:${width}`, "data-visit": row.decidedBy, "aria-current": row.isExplained && "true" });
        own.lines.replaceChildren(...lifelinesOf(row, before, ids, hues));
        const reason = row.reason ? [make("small", { class: "reason" }, row.reason)] : [];
        show(own.words, [row.sentence, row.reason, colours], () => [...sentenceOf(row.sentence, hues), ...reason]);
    }
}
