// The line below the Story: a hint for a new user, the event at which time stands, or the way back.

/** @import { Stage } from "./stage.js" */

import { make, show } from "dom";
import { wordsOfPage } from "notes";

/** The key that asks why. It has no verb, so the hint has its own button. */
const WHY = "Enter";

/**
 * Returns the current hint of crates/screen/src/state/first_steps.rs, for a user with a pointer, and the key of
 * its verb.
 * @param {Stage} stage
 * @returns {string[]}
 */
function hintOf({ note, servers, partition }) {
    const steps = [
        ["The ring around a server is its timer. The first one to run out starts an election."],
        ["Press Write, and watch the entry reach a majority.", "n"],
        ["The value is committed. See the steps that led to it.", WHY],
        servers.some(({ role }) => role === "crashed")
            ? ["Wait for a new leader. Then restart the old one.", "r"]
            : ["Crash the leader. Who wins the election?", "c"],
        partition.length ? ["Press Write. Can it be committed? Then press Heal."] : ["Drag the leader away from the others, or press Cut off.", "p"],
    ];
    return (note?.isFirstStep && steps[note.number - 1]) || [];
}

/**
 * Returns the key of the verb that the page suggests.
 * @param {Stage} stage
 */
export const wantedVerb = (stage) => (stage.course?.task ? undefined : stage.course?.wanted) ?? hintOf(stage)[1];

/**
 * Returns the hint for a new user, if there is one.
 * @param {Stage} stage
 */
export const firstStepOf = (stage) => hintOf(stage).at(0);

/**
 * The parent of the element handles clicks on its buttons.
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawHint(element, stage) {
    const { runs, now, end, story, here, open, outcomes, showsAnswer } = stage;
    const event = runs || open || outcomes.hidesLastEvent ? undefined : story[here ?? -1];
    const [step, key] = hintOf(stage);
    const usual = outcomes.rows.length ? "Click a row to see why." : "Nothing has happened yet.";
    const offersWhy = key === WHY || Boolean(event);
    // Unless the user has stepped to this event, "Why?" explains a whole row.
    const lead = outcomes.isAtEvent ? "" : "Last event, ";
    // The end of an answer's run is not the user's present. The head has the way back.
    const isPast = now < end && !open?.why && !showsAnswer;

    element.classList.toggle("is-step", Boolean(step && !event));
    show(element, [event, step ?? usual, isPast, offersWhy, lead, outcomes.filter], () => [
        make("span", {}, event ? `${lead}${(event.at / 1000).toFixed(3)} s: ${wordsOfPage(event.headline)}` : (step ?? usual)),
        ...(offersWhy ? [make("button", { "data-page": "why", class: "link" }, "Why?")] : []),
        ...(outcomes.filter ? [make("button", { "data-do": ":filter off", class: "link" }, `Only “${outcomes.filter}”. Show all`)] : []),
        ...(isPast ? [make("button", { "data-page": "now", class: "link" }, "Back to now")] : []),
    ]);
}
