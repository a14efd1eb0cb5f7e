// Boxes, and the room that is left between them.

/** @import { Box, Point, Seat } from "./stage.js" */

/** @type {(value: number, least: number, most: number) => number} */
export const clamp = (value, least, most) => Math.min(Math.max(value, least), most);

/** @type {(from: number, to: number, share: number) => number} */
export const mix = (from, to, share) => from + (to - from) * share;

/** @type {(from: Point, to: Point, share: number) => Point} */
export const between = (from, to, share) => ({ x: mix(from.x, to.x, share), y: mix(from.y, to.y, share) });

/** @type {(one: Point, other: Point) => number} */
export const distance = (one, other) => Math.hypot(one.x - other.x, one.y - other.y);

/** @type {(centre: Point, width: number, height: number) => Box} */
export const around = ({ x, y }, width, height) => ({ x: x - width / 2, y: y - height / 2, width, height });

/** @type {(box: Box) => Point} */
export const centreOf = ({ x, y, width, height }) => ({ x: x + width / 2, y: y + height / 2 });

/** @type {(box: Box, point: Point) => boolean} */
export const contains = (box, { x, y }) => x >= box.x && x <= box.x + box.width && y >= box.y && y <= box.y + box.height;

/** @type {(outer: Box, inner: Box) => boolean} */
export const encloses = (outer, inner) =>
    contains(outer, inner) && contains(outer, { x: inner.x + inner.width, y: inner.y + inner.height });

/** @type {(one: Box, other: Box) => boolean} */
const overlap = (one, other) =>
    one.x < other.x + other.width && other.x < one.x + one.width && one.y < other.y + other.height && other.y < one.y + one.height;

/** @type {(box: Box, seat: Seat) => boolean} */
function touches(box, seat) {
    const nearest = { x: clamp(seat.x, box.x, box.x + box.width), y: clamp(seat.y, box.y, box.y + box.height) };
    return distance(nearest, seat) < seat.r;
}

/** The ways in which a label can give way, in its own heights: twelve directions, nearest first. */
const SHIFTS = [0.5, 1, 1.5, 2, 2.5, 3, 4].flatMap((length) =>
    Array.from({ length: 12 }, (_, hour) => ({ x: length * Math.sin((hour * Math.PI) / 6), y: -length * Math.cos((hour * Math.PI) / 6) })),
);

/** The room for labels in one frame. A label is drawn only where it covers no server and no earlier label. */
export class Room {
    /** @type {Box[]} */
    #taken = [];
    /** Points on the links. @type {Point[]} */
    #crossings = [];
    #seats;

    /** @param {Seat[]} seats */
    constructor(seats) {
        this.#seats = seats;
    }

    /** @param {(share: number) => Point} way a link, which labels avoid if they can */
    note(way) {
        this.#crossings.push(...Array.from({ length: 12 }, (_, step) => way((step + 0.5) / 12)));
    }

    /** @param {Box} box */
    isOnLink(box) {
        return this.#crossings.some((point) => contains(box, point));
    }

    /**
     * Takes a box if it is free, and returns true if it was.
     * @param {Box} box
     * @param {Seat} [own] a server that the box may touch
     */
    take(box, own) {
        const isOnServer = this.#seats.some((seat) => seat !== own && touches(box, seat));
        const isFree = !isOnServer && !this.#taken.some((other) => overlap(box, other));
        if (isFree) {
            this.#taken.push(box);
        }
        return isFree;
    }

    /**
     * Takes the nearest free place for a box, and returns its centre.
     * @param {Box} box
     * @param {Box} area the place must be inside it
     */
    takeNear(box, area) {
        const places = SHIFTS.map(({ x, y }) => ({ ...box, x: box.x + x * box.height, y: box.y + y * box.height }));
        const place = places.find((own) => encloses(area, own) && this.take(own));
        return place && centreOf(place);
    }
}

/**
 * Returns a way between the edges of two servers. It bends around others.
 * @param {Seat} from
 * @param {Seat} to
 * @param {Seat[]} seats
 */
export function wayOf(from, to, seats) {
    const length = distance(from, to) || 1;
    const middle = between(from, to, 0.5);
    const others = seats.filter((seat) => seat !== from && seat !== to);

    /** @type {(bend: Point, share: number) => Point} */
    const along = (bend, share) => between(between(from, bend, share), between(bend, to, share), share);
    /** @param {Point} bend */
    const isFree = (bend) =>
        [0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8].every((share) => others.every((seat) => distance(seat, along(bend, share)) > seat.r * 1.1));
    const bends = [0, 1.5, -1.5, 3, -3].map((radii) => ({
        x: middle.x + ((to.y - from.y) / length) * radii * to.r,
        y: middle.y - ((to.x - from.x) / length) * radii * to.r,
    }));
    const bend = bends.find(isFree) ?? middle;

    const start = Math.min(from.r / length, 0.5);
    const end = Math.max(1 - to.r / length, 0.5);
    return {
        d: `M${from.x.toFixed(1)},${from.y.toFixed(1)}Q${bend.x.toFixed(1)},${bend.y.toFixed(1)} ${to.x.toFixed(1)},${to.y.toFixed(1)}`,
        /** @param {number} share */
        at: (share) => along(bend, mix(start, end, share)),
    };
}
