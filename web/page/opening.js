// The first election or the first step of the course, as web/pack has recorded it. It is shown while the program
// loads.

/** @import { Stage } from "./stage.js" */
/** @typedef {[unknown] | { [part: string]: Change }} Change a new value, or the changes of its parts */

/**
 * Applies a change in place, and returns the result.
 * @param {any} value
 * @param {Change} change
 */
function changed(value, change) {
    if (Array.isArray(change)) {
        return change[0];
    }
    for (const [part, own] of Object.entries(change)) {
        value[part] = changed(value[part], own);
    }
    return value;
}

/** True if the course can go on at a later step. web/src/store.rs writes this item. */
function hasProgress() {
    try {
        return localStorage.getItem("raft-play/course") !== null;
    } catch {
        return false;
    }
}

export class Opening {
    /** @type {{ seed: number, frame: number, first: Stage, changes: Change[], course: Stage }} */
    #recording = JSON.parse(document.getElementById("opening")?.textContent ?? "");
    #stage = this.#recording.first;
    #played = 0;
    /** The time of the screen at the first frame. @type {number | undefined} */
    #began;
    /** True if the program goes on with this very cluster. */
    continues = false;
    /** True if the program begins with the step of the course that is shown. */
    #isCourse = false;
    seed = this.#recording.seed;
    /** The virtual time that is shown, in milliseconds. */
    now = this.#stage.now;

    /** True if an input means the same to the program, and so can wait for it. */
    get takesInput() {
        return this.continues || this.#isCourse;
    }

    /** The address has changed, so the program opens something else. */
    outdate() {
        this.continues = false;
        this.#isCourse = false;
    }

    /** Shows the first step of the course instead of the election. */
    showCourse() {
        this.#isCourse = !hasProgress();
        this.#recording.changes = [];
        this.#stage = this.#recording.course;
        this.now = this.#stage.now;
    }

    /**
     * Plays up to a time of the screen.
     * @param {number} at
     */
    play(at) {
        const { frame, changes } = this.#recording;
        this.#began ??= at;
        const position = Math.min((at - this.#began) / frame, changes.length);
        for (; this.#played + 1 <= position; this.#played += 1) {
            this.#stage = changed(this.#stage, changes[this.#played]);
        }

        // Messages and timers follow from the time, so they also move between two frames.
        const next = /** @type {{ now?: [number] } | undefined} */ (changes[this.#played])?.now?.[0] ?? this.#stage.now;
        this.now = this.#stage.now + (next - this.#stage.now) * (position - this.#played);
    }

    /** Returns the moment, as the program would. */
    view() {
        return JSON.stringify({ ...this.#stage, now: this.now, end: this.now });
    }
}
