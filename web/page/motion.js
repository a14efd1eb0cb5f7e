// Movements that explain a change. They take the time of the screen, and end at the computed place.

import { clamp, mix } from "geometry";

/** @param {number} share */
const ease = (share) => 1 - (1 - share) ** 3;

/** The milliseconds in which a shape glides to its new place. */
const GLIDE = 500;

export class Motion {
    /** @type {Map<string, { from: Record<string, number>, to: Record<string, number>, since: number }>} */
    #glides = new Map();
    #at = 0;
    #isStill = true;
    /** True if something in this frame has not arrived yet. */
    moves = false;

    /**
     * Begins a frame.
     * @param {number} at the time of the screen
     * @param {boolean} isStill true if everything is at its place at once
     */
    begin(at, isStill) {
        this.#at = at;
        this.#isStill = isStill;
        this.moves = false;
    }

    /** The time for a movement that begins in this frame. */
    get start() {
        return this.#isStill ? -Infinity : this.#at;
    }

    /**
     * Returns the share of a movement that has passed.
     * @param {number} since
     * @param {number} duration
     */
    passed(since, duration) {
        const share = this.#isStill ? 1 : clamp((this.#at - since) / duration, 0, 1);
        this.moves ||= share < 1;
        return share;
    }

    /**
     * Returns the place that a shape has left, if it is still on its way.
     * @param {string} name
     * @param {number} at the time of the screen
     */
    origin(name, at) {
        const glide = this.#glides.get(name);
        return glide && at - glide.since < GLIDE ? glide.from : null;
    }

    /**
     * Returns the place of a shape that glides to a goal.
     * @template {Record<string, number>} Place
     * @param {string} name
     * @param {Place} goal
     * @param {boolean} [jumps] true while the user holds the shape
     * @returns {Place}
     */
    glide(name, goal, jumps = false) {
        const glide = this.#glides.get(name);
        if (!glide || jumps) {
            this.#glides.set(name, { from: goal, to: goal, since: -Infinity });
            return goal;
        }

        const share = ease(this.passed(glide.since, GLIDE));
        const keys = Object.keys(goal);
        const place = /** @type {Place} */ (Object.fromEntries(keys.map((key) => [key, mix(glide.from[key], glide.to[key], share)])));
        if (keys.every((key) => glide.to[key] === goal[key])) {
            return place;
        }

        this.#glides.set(name, { from: place, to: goal, since: this.start });
        this.moves ||= !this.#isStill;
        return this.#isStill ? goal : place;
    }
}
