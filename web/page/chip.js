// An entry looks the same wherever it is named: filled if it is committed, else dashed.

/** @import { Hue } from "./hues.js" */

/**
 * Returns the attributes of an entry's box, and the colour of its text.
 * @param {Hue} hue
 * @param {boolean | null} isCommitted `null` if the picture must not tell. The entry then has a solid outline
 */
export function chipOf(hue, isCommitted) {
    if (isCommitted === null) {
        return { box: { fill: "var(--pane)", stroke: hue.text, "stroke-width": 2 }, ink: hue.text };
    }

    const box = isCommitted
        ? { fill: hue.full, stroke: hue.full }
        : { fill: "var(--pane)", stroke: hue.text, "stroke-dasharray": "5 3" };
    return { box: { ...box, "stroke-width": 1.5 }, ink: isCommitted ? hue.on : hue.text };
}
