// The buttons that edit the logs at the cursor. Each presses a key of the program.

/** @import { Lab, Stage } from "./stage.js" */

import { make, perform, show } from "dom";
import { serverName } from "names";
import { askButton, mayAsk, questionsOnEntry, questionsOnServer } from "possible";

export const EDIT_HINT = "Click an entry to change it, or a server to change its current term.";

/**
 * True if the cursor is in the logs, and may change them.
 * @param {Stage} stage
 */
export const isEditing = (stage) => stage.open?.entry !== undefined && mayAsk(stage);

/**
 * Moves the cursor to an entry, or to the server itself if `index` is `null`.
 * @param {Lab} lab
 * @param {number} server
 * @param {number | null} index
 */
export function moveCursor(lab, server, index) {
    lab.tap(server);
    perform(lab, index === null ? "Home" : "End");
    const steps = index === null ? 0 : JSON.parse(lab.view()).open.entry - index;
    for (let left = steps; left > 0; left -= 1) {
        perform(lab, "←");
    }
}

/**
 * Shows the buttons for the place of the cursor, or hides the element. Its parent handles the clicks.
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawEditor(element, stage) {
    const server = stage.servers.find(({ id }) => id === stage.selected?.[0]);
    element.hidden = !server || !isEditing(stage);
    if (!server || element.hidden) {
        return;
    }
    const cursor = stage.open?.entry;
    const entry = server.log.find(({ index }) => index === cursor);
    const isServer = cursor === null;
    const what = isServer ? `current term ${server.currentTerm}` : `${entry ? "" : "no "}entry ${cursor}`;
    const title = `${serverName(server.id)} · ${what}${entry ? ` of term ${entry.term}` : ""}`;
    const edits = [
        ["-", "Term −"],
        ["+", "Term +"],
        ["a", "Add entry"],
        ["d", isServer ? "Clear log" : "Delete", "Delete the entries from here on"],
        ["c", isServer ? "Commit none" : "Commit", "Set the commit index to here"],
        ["Enter", "Why?"],
    ];
    const questions = entry ? questionsOnEntry(entry) : questionsOnServer(server.id);
    /** @param {string[]} edit */
    const button = ([key, label, more = label]) =>
        make("button", { "data-key": key, title: `${more} (key: ${key})`, disabled: !entry && !isServer && key !== "a" }, label);
    show(element, title, () => [
        make("header", {}, make("h2", {}, title), make("button", { "data-key": "Esc", class: "main" }, "Done")),
        make("div", { class: "edits" }, edits.map(button)),
        make("div", { class: "actions" }, questions.map(askButton)),
        make("p", {}, EDIT_HINT),
    ]);
}
