// "Can this happen?": the buttons that ask, and the answer.

/** @import { Entry, Host, Stage } from "./stage.js" */

import { make, show } from "dom";
import { serverName } from "names";

/** @typedef {{ headline: string, reason: string, isBad: boolean }} Verdict */

/**
 * True if the user may ask and edit. Tasks and predictions must be solved without help.
 * @param {Stage} stage
 */
export const mayAsk = (stage) => stage.mayAsk;

/**
 * Returns the labels and commands of the questions about a server.
 * @param {number} id
 */
export const questionsOnServer = (id) => [["Can it lead next?", `possible ${serverName(id)} leads next`]];

/**
 * Returns the labels and commands of the questions about an entry.
 * @param {Entry} entry
 */
export const questionsOnEntry = ({ index, term }) =>
    ["lost", "committed"].map((fate) => [`Can it be ${fate}?`, `possible entry ${index} of term ${term} ${fate}`]);

/**
 * Returns the button for a question. Its parent passes a click to `ask`.
 * @param {string[]} question
 */
export const askButton = ([label, command]) => make("button", { "data-ask": command }, label);

let isSearching = false;

/**
 * Runs a question. The search blocks the page, so a message is painted first.
 * @param {Host} host
 * @param {string} command
 */
export function ask(host, command) {
    if (isSearching) {
        return;
    }
    isSearching = true;
    host.say("Searching…");
    const search = () => {
        isSearching = false;
        host.say("");
        host.act((lab) => lab.command(command));
    };
    requestAnimationFrame(() => setTimeout(search));
}

/**
 * Returns the program's message if it says what is possible, or `null`.
 * @param {Stage} stage
 * @returns {Verdict | null}
 */
export const verdictOf = ({ verdict, shown }) => (shown.tools ? verdict : null);

/**
 * Shows a verdict, or hides the element.
 * @param {HTMLElement} element
 * @param {Verdict | null} verdict
 * @param {string} hint shown if the verdict has no reason
 */
export function drawVerdict(element, verdict, hint) {
    element.hidden = !verdict;
    element.classList.toggle("bad", Boolean(verdict?.isBad));
    const isNew = show(element, [verdict, hint], () => {
        const parts = (verdict?.reason || hint).split("`").map((part, place) => (place % 2 ? make("code", {}, part) : part));
        return verdict ? [make("h2", {}, verdict.headline), " ", make("p", {}, parts)] : [];
    });
    if (isNew && verdict) {
        element.scrollIntoView({ block: "nearest" });
    }
}
