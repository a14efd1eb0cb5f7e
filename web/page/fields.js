// The state of all servers as a table, under the names of Figure 2 of the paper.

/** @import { Stage } from "./stage.js" */

import { make, show } from "dom";
import { serverName } from "names";

/**
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawFields(element, { servers, shown }) {
    const leaders = servers.filter(({ role }) => role === "leader");
    const leader = leaders.sort((one, other) => other.currentTerm - one.currentTerm).at(0);
    const heads = ["server", "currentTerm", "votedFor", "last index", "commitIndex", "lastApplied", "nextIndex", "matchIndex"];
    const rows = servers.map(({ id, role, isUnreadable, currentTerm, votedFor, lastIndex, commitIndex, lastApplied }) => [
        serverName(id),
        ...(isUnreadable ? ["?", "?", "?"] : [currentTerm, votedFor ? serverName(votedFor) : "null", lastIndex]),
        // A crash loses the volatile state. A question hides it.
        ...[commitIndex, lastApplied].map((index) => (role === "crashed" ? "–" : shown.commits ? index : "?")),
        leader?.nextIndex[id] ?? "–",
        leader?.matchIndex[id] ?? "–",
    ]);
    const caption = `State, as in Figure 2.${leader ? ` The last two rows are kept by the leader, ${serverName(leader.id)}.` : ""}`;
    show(element, [rows, caption], () => [
        make("header", {}, make("p", {}, caption), make("button", { "data-key": "i", class: "close", "aria-label": "Close" }, "✕")),
        make(
            "table",
            { translate: "no", "aria-label": "State" },
            heads.map((head, place) =>
                make(
                    "tr",
                    {},
                    make("th", { scope: place ? "row" : "col" }, head),
                    rows.map((row) => make(place ? "td" : "th", { scope: !place && "col" }, `${row[place]}`)),
                ),
            ),
        ),
    ]);
}
