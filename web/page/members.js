// The voters and learners, as the servers know them. Each server uses the latest set in its log (§6).

/** @import { Members, Pending, Stage } from "./stage.js" */

import { make, show } from "dom";
import { serverName } from "names";

/** @param {number[]} ids */
const names = (ids) => ids.map(serverName).join(" ");

/**
 * @param {string} name
 * @param {number[]} ids
 * @param {string} quorum
 * @param {string} count
 */
const setOf = (name, ids, quorum = "", count = "") =>
    make("span", { class: "chip" }, `${name} `, make("b", {}, names(ids)), quorum, make("b", {}, count));

/**
 * Counts the copies of the entry that a leader waits for, among the old or the new voters.
 * @param {Pending | undefined} pending
 * @param {"outgoing" | "voters"} side
 */
function countOf(pending, side) {
    const share = pending?.onDisk[side];
    if (!pending || !share) {
        return "";
    }

    const { has, needs } = share;
    return `: ${has} ${has === 1 ? "has" : "have"} entry ${pending.entry.index}${has >= needs ? " ✓" : ""}`;
}

/**
 * @param {Members} members
 * @param {Pending | undefined} pending
 */
function setsOf({ voters, outgoing, learners, isHalfEnough }, pending) {
    /** @param {number[]} ids */
    const quorumOf = (ids) => (isHalfEnough ? `, needs ${Math.ceil(ids.length / 2)}` : `, majority ${Math.floor(ids.length / 2) + 1}`);
    const all = outgoing
        ? [
              setOf("old voters", outgoing, quorumOf(outgoing), countOf(pending, "outgoing")),
              " and ",
              setOf("new voters", voters, quorumOf(voters), countOf(pending, "voters")),
          ]
        : [setOf("voters", voters, quorumOf(voters))];
    return learners.length ? [...all, " ", setOf("learners", learners)] : all;
}

/**
 * Shows the sets, unless all servers agree that all of them are voters.
 * @param {HTMLElement} element
 * @param {Stage} stage
 */
export function drawMembers(element, stage) {
    const { servers, shown } = stage;
    /** @type {Map<string, { members: Members, users: number[] }>} */
    const groups = new Map();
    for (const { id, members } of servers) {
        if (members?.voters.length) {
            const name = JSON.stringify(members);
            groups.set(name, { members, users: [...(groups.get(name)?.users ?? []), id] });
        }
    }
    const counting = servers.toSorted((one, other) => other.currentTerm - one.currentTerm);
    /** @param {number[]} users */
    const pendingOf = (users) => counting.find(({ id, pending }) => pending && users.includes(id))?.pending ?? undefined;
    const all = [...groups.values()].map((group) => ({ ...group, pending: pendingOf(group.users) }));
    const isPlain = all.every(({ members }) => !members.outgoing && names(members.voters) === names(servers.map(({ id }) => id)));
    element.hidden = isPlain || !shown.members;
    show(element, element.hidden || all, () =>
        (element.hidden ? [] : all).map(({ members, users, pending }) =>
            make("p", {}, all.length > 1 ? `For ${names(users)}: ` : "", setsOf(members, pending)),
        ),
    );
}
