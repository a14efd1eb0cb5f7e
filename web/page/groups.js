// The groups of a partition: their servers stand together, on an island.

/** @import { Group, Stage } from "./stage.js" */
/** @typedef {{ x: number, y: number }} Point */

/**
 * Returns the stage with its servers in the order of their groups.
 * @param {Stage} stage
 * @returns {Stage}
 */
export function grouped(stage) {
    const { groups, servers, course } = stage;
    const places = groups.flatMap((group) => group.servers.map((own) => servers.findIndex(({ id }) => id === own)));
    return {
        ...stage,
        servers: places.map((place) => servers[place]),
        course: course && { ...course, captions: places.map((place) => course.captions[place]) },
    };
}

/**
 * Returns the rows of words that describe a group, if this server carries them. Its middle server does.
 * @param {Group[]} groups
 * @param {number} id
 * @returns {[string, boolean][]}
 */
export function titleOf(groups, id) {
    const group = groups.find(({ servers }) => servers[Math.floor((servers.length - 1) / 2)] === id);
    if (!group?.share || groups.length < 2) {
        return [];
    }
    /** @type {[string, boolean][]} */
    const rows = [[`this side: ${group.share}`, false]];
    return group.verdict ? [...rows, [group.verdict, true]] : rows;
}

/**
 * Returns the ground of each group: a path through its servers, which a wide line turns into an island.
 * @param {Pick<Stage, "groups" | "servers">} stage
 * @param {Point[]} places the place of each server
 */
export function islandsOf({ groups, servers }, places) {
    const placeOf = (/** @type {number} */ own) => places[servers.findIndex(({ id }) => id === own)];
    const island = (/** @type {Group} */ group) => ({
        d: `M${group.servers.map(placeOf).map(({ x, y }) => `${x.toFixed(1)},${y.toFixed(1)}`).join("L")}Z`,
        class: group.isMajority === null ? "island untold" : group.isMajority ? "island decides" : "island",
    });
    return groups.length > 1 ? groups.map(island) : [];
}
