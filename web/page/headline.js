// The headline states the situation, unless the picture asks something or a guarantee is violated.

/** @import { Hues } from "./hues.js" */
/** @import { Piece, Stage } from "./stage.js" */

import { make, show } from "dom";
import { isEditing } from "editor";
import { serverName } from "names";
import { sentenceOf } from "sentence";
import { leads } from "servers";

/**
 * Returns what the picture asks, how to answer, and the buttons that go with it.
 * @param {Stage} stage
 * @returns {{ asks: string, how: string, buttons: HTMLElement[] } | null}
 */
function questionOf(stage) {
    const { open, partition } = stage;
    const cancel = make("button", { "data-key": "Esc" }, "Cancel");
    if (open?.partition) {
        const isReady = partition.filter((group) => group.length).length > 1;
        const isNew = isReady && partition[open.partition.target]?.length === 0;
        return {
            asks: "Who can reach whom?",
            how: isNew ? "Choose the servers of the new group." : "Click a server to move it to another group.",
            buttons: [
                make("button", { "data-key": "Enter", class: "main", disabled: !isReady }, "Apply"),
                make("button", { "data-key": "|" }, "New group"),
                cancel,
            ],
        };
    }
    if (open?.linkFrom) {
        return { asks: `Cut or restore the link from ${serverName(open.linkFrom)} to …`, how: "Choose the other server.", buttons: [cancel] };
    }
    if (open?.entry !== undefined && !isEditing(stage)) {
        const why = make("button", { "data-key": "Enter", class: "main" }, "Why?");
        return { asks: "Which entry?", how: "Choose it with the arrow keys.", buttons: [why, cancel] };
    }
    return null;
}

/**
 * @param {Stage} stage
 * @returns {Piece[]}
 */
export function headlineOf(stage) {
    const question = questionOf(stage);
    return question ? [{ text: question.asks, tone: "plain" }] : stage.picture.headline;
}

/**
 * @param {HTMLElement} element
 * @param {Stage} stage
 * @param {Hues} hues
 */
export function drawHeadline(element, stage, hues) {
    const pieces = headlineOf(stage);
    const leaders = stage.servers.filter((_, place) => leads(stage.picture.servers[place]));
    /** @param {number} id */
    const termOf = (id) => leaders.find((server) => server.id === id)?.currentTerm;
    const colours = leaders.map(({ id, currentTerm }) => [id, hues(currentTerm).full]);
    show(element, [pieces, colours], () => sentenceOf(pieces, hues, termOf));
}

/**
 * Shows what belongs to a question or a violation in the headline, or hides the element.
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawPrompt(element, stage) {
    const { violation, open } = stage;
    const question = questionOf(stage);
    const harm = open ? undefined : violation && `Violated: ${violation.filter(Boolean).join(". ")}`;
    element.hidden = !question && !harm;
    element.classList.toggle("bad", !question);
    show(element, [question?.asks, question?.how, stage.partition, harm], () => [
        make("p", {}, question?.how ?? harm ?? ""),
        make("div", { class: "actions" }, question?.buttons ?? make("button", { "data-page": "why", class: "link" }, "Why?")),
    ]);
}
