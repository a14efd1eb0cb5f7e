// Each entry in the tab's history has its own run and place, so that Reload, Back and Forward continue it.

/**
 * The options with which a new lab continues an entry: `StoredScreen` in web/src/places.rs.
 * @typedef {{ resume: string | null, place: string | null }} Screen
 */

const RUNS = "raft-play/runs/";
/** Follows the key of an entry's run, to make the key of its place. */
const PLACE = "/place";

/** Where the run of the shown entry is stored. `history.state` changes before that run is left. */
let key = "";

/**
 * Makes the browser's current entry the shown one.
 * @returns {Screen} what was kept of it
 */
export function arrive() {
    key = history.state?.place ?? `${RUNS}${Date.now()}-${Math.random()}`;
    try {
        history.replaceState({ ...history.state, place: key }, "");
        return { resume: sessionStorage.getItem(key), place: sessionStorage.getItem(key + PLACE) };
    } catch {
        // A sandbox has no storage. The automatic save tells the user.
        return { resume: null, place: null };
    }
}

/**
 * Adds an entry to the history, and makes it the shown one.
 * @param {string} fragment its address
 * @param {string | null} origin the place at which its excursion has begun
 */
export function addEntry(fragment, origin) {
    const earlier = findExcursion();
    const distance = earlier?.origin === origin ? earlier.distance + 1 : 1;
    history.pushState({ excursion: origin && { origin, distance } }, "", fragment);
    arrive();
}

/**
 * Returns where the excursion of the shown entry has begun, and how many entries ago. A lab that was loaded
 * during the excursion doesn't know that.
 * @returns {{ origin: string, distance: number } | null}
 */
export const findExcursion = () => history.state?.excursion ?? null;

/**
 * Stores the shown entry. A part that is `null` has not changed.
 * @param {Screen} screen
 */
export function keep({ resume, place }) {
    try {
        if (resume) {
            storeWithRoom(key, resume);
        }
        if (place) {
            storeWithRoom(key + PLACE, place);
        }
    } catch {
        // As in `arrive`.
    }
}

/** Drops what was kept of the shown entry, because it has begun again. */
export function forget() {
    try {
        sessionStorage.removeItem(key);
        sessionStorage.removeItem(key + PLACE);
    } catch {
        // As in `arrive`.
    }
}

/**
 * Stores an item. If there is no room, the oldest entries lose theirs.
 * @param {string} name
 * @param {string} text
 */
function storeWithRoom(name, text) {
    const stored = Object.keys(sessionStorage).filter((other) => other.startsWith(RUNS)).sort();
    for (const oldest of stored) {
        if (store(name, text)) {
            return;
        }
        sessionStorage.removeItem(oldest);
    }
    store(name, text);
}

/**
 * @param {string} name
 * @param {string} text
 * @returns {boolean} true if there was room
 */
function store(name, text) {
    try {
        sessionStorage.setItem(name, text);
        return true;
    } catch {
        return false;
    }
}
