// The names of the servers: a lecturer's own, or else `S1`, `S2` and so on. The texts of the program have
// them already, so only the page's own texts ask for them. No finished text is ever rewritten.

/** @type {Record<string, string>} */
let names = {};

/** @param {Record<string, string>} own the lecturer's name for each usual one */
export function useNames(own) {
    names = own;
}

/** Returns a value that changes with the names. */
export const namesInUse = () => names;

/** @param {number} id */
export const hasOwnName = (id) => `S${id}` in names;

/** @param {number} id */
export const serverName = (id) => names[`S${id}`] ?? `S${id}`;

/**
 * Returns a name with the number that selects its server: `2 Bob`. Names such as `P2` show it themselves.
 * @param {number} id
 */
export function numberedName(id) {
    const hideNumbers = Object.entries(names).some(([usual, own]) => own.replace(/^\D*/, "") !== usual.slice(1));
    return hideNumbers ? `${id} ${serverName(id)}` : serverName(id);
}

/**
 * Returns the ID of the server with this name.
 * @param {string} name
 * @returns {number | undefined}
 */
export function serverWith(name) {
    const usual = Object.keys(names).find((key) => names[key] === name) ?? (name in names ? "" : name);
    return /^S\d+$/.test(usual) ? Number(usual.slice(1)) : undefined;
}

/** Returns a pattern for the names in a sentence. One such as `a` can't be told from the other words. */
export function namePattern() {
    const distinct = Object.values(names).filter((name) => !/^[a-z]+$/.test(name));
    const longestFirst = distinct.sort((one, other) => other.length - one.length);
    return [...longestFirst.map((name) => name.replace(/[()]/g, "\\$&")), "S\\d+"].join("|");
}
