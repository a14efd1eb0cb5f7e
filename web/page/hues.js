// The colours of terms. style.css defines them.

/** @import { Stage } from "./stage.js" */
/** @typedef {{ full: string, on: string, text: string, pale: string }} Hue */
/** @typedef {(term: number) => Hue} Hues */

const COUNT = 8;

/** @param {number} number */
const hue = (number) => ({
    full: `var(--term-${number})`,
    on: `var(--on-${number})`,
    text: `var(--edge-${number})`,
    pale: `var(--tint-${number})`,
});
const HUES = Array.from({ length: COUNT + 1 }, (_, number) => hue(number));

/**
 * Returns the colour of each term. Colours repeat, but up to eight terms in the picture all differ.
 * @param {Pick<Stage, "servers">} moment
 * @param {boolean} hasTerms false until the course has introduced terms
 * @returns {Hues}
 */
export function huesOf({ servers }, hasTerms = true) {
    if (!hasTerms) {
        return () => HUES[1];
    }

    /** @param {number} term */
    const usual = (term) => (term === 0 ? 0 : 1 + ((term - 1) % COUNT));
    const shown = new Set(servers.flatMap(({ currentTerm, log }) => [currentTerm, ...log.map(({ term }) => term)]));

    // Older terms choose first, so that the entries in the logs keep their colours.
    /** @type {Map<number, number>} */
    const chosen = new Map();
    for (const term of [...shown].filter(Boolean).sort((one, other) => one - other)) {
        const taken = [...chosen.values()].slice(1 - COUNT);
        const free = Array.from({ length: COUNT }, (_, step) => usual(term + step)).find((number) => !taken.includes(number));
        chosen.set(term, free ?? usual(term));
    }
    return (term) => HUES[chosen.get(term) ?? usual(term)];
}
