// The logs as a table, for screen readers. It has the facts that logs.js draws.

/** @import { Stage } from "./stage.js" */

import { make, show } from "dom";
import { serverName } from "names";

/**
 * Shows the logs of a moment in an element.
 * @param {HTMLElement} element
 * @param {Pick<Stage, "servers"> & { picture: Pick<Stage["picture"], "servers" | "hasLogs" | "hasCommits">, shown?: Stage["shown"] }} stage
 */
export function drawTable(element, { servers, picture, shown }) {
    const isPlain = shown?.logDetails === false;
    element.hidden = !picture.hasLogs;
    const hasCommitColumn = picture.hasCommits && shown?.logHeadings !== false;
    const indices = [...new Set(servers.flatMap(({ log }) => log.map(({ index }) => index)))].sort((a, b) => a - b);
    const rows = servers.map(({ id, log, snapshot, onDisk }, place) => {
        const { role, roleVerdict, hasTerm, commit } = picture.servers[place];
        const entries = new Map(log.map((entry) => [entry.index, entry]));
        const cells = indices.map((index) => {
            const entry = entries.get(index);
            if (!entry) {
                return index <= snapshot ? "in the snapshot" : "none";
            }
            const isCommitted = picture.hasCommits && commit !== null && index <= commit;
            const facts = [entry.value, hasTerm && `term ${entry.term}`, isCommitted && "committed", index > onDisk && !isPlain && "not on disk yet"];
            return facts.filter(Boolean).join(", ");
        });
        return [[serverName(id), role.words[0], roleVerdict?.[2]].filter(Boolean).join(", "), ...cells, ...(hasCommitColumn ? [`${commit ?? "unknown"}`] : [])];
    });
    const isPart = indices[0] > 1 || servers.some(({ lastIndex }) => lastIndex > (indices.at(-1) ?? 0));
    const heads = ["Server", ...indices.map((index) => `Entry ${index}`), ...(hasCommitColumn ? ["Commit index"] : [])];
    show(element, [heads, rows, isPart], () => [
        make(
            "table",
            {},
            make("caption", {}, isPart ? "Logs. The keys [ and ] show earlier and later entries." : "Logs"),
            make("thead", {}, make("tr", {}, heads.map((head) => make("th", { scope: "col" }, head)))),
            make(
                "tbody",
                {},
                rows.map(([name, ...cells]) =>
                    make("tr", {}, make("th", { scope: "row" }, name), cells.map((cell) => make("td", {}, cell))),
                ),
            ),
        ),
    ]);
}
