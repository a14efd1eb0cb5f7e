// The voters and learners, as the servers know them. Each server uses the latest set in its log (§6).

/** @import { Members, Stage } from "./stage.js" */

import { make, show } from "dom";
import { serverName } from "names";

/** @param {number[]} ids */
const names = (ids) => ids.map(serverName).join(" ");

/**
 * @param {string} name
 * @param {number[]} ids
 * @param {boolean} votes
 */
const setOf = (name, ids, votes) =>
    make(
        "span",
        { class: "chip" },
        `${name} `,
        make("b", {}, names(ids)),
        votes ? `, majority ${Math.floor(ids.length / 2) + 1}` : "",
    );

/** @param {Members} members */
function setsOf({ voters, outgoing, learners }) {
    const all = outgoing
        ? [setOf("old voters", outgoing, true), " and ", setOf("new voters", voters, true)]
        : [setOf("voters", voters, true)];
    return learners.length ? [...all, " ", setOf("learners", learners, false)] : all;
}

/**
 * Shows the sets, unless all servers agree that all of them are voters.
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawMembers(element, stage) {
    const { servers, course } = stage;
    /** @type {Map<string, { members: Members, users: number[] }>} */
    const groups = new Map();
    for (const { id, members } of servers) {
        if (members?.voters.length) {
            const name = JSON.stringify(members);
            groups.set(name, { members, users: [...(groups.get(name)?.users ?? []), id] });
        }
    }
    const all = [...groups.values()];
    const isPlain = all.every(({ members }) => !members.outgoing && names(members.voters) === names(servers.map(({ id }) => id)));
    element.hidden = isPlain || (course !== null && stage.activity !== "story");
    show(element, element.hidden || all, () =>
        (element.hidden ? [] : all).map(({ members, users }) =>
            make("p", {}, all.length > 1 ? `For ${names(users)}: ` : "", setsOf(members)),
        ),
    );
}
