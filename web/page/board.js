// The picture: islands, servers, the client and the logs, in one SVG element.

/** @import { Projection } from "./deck.js" */
/** @import { Frame, Layers } from "./frame.js" */
/** @import { Drag } from "./gestures.js" */
/** @import { Hues } from "./hues.js" */
/** @import { Moment } from "./logs.js" */
/** @import { Box, Island, Seat, Stage } from "./stage.js" */
/** @typedef {{ hues: Hues, server: number | undefined, message: number | undefined, isStill: boolean, isEditing: boolean, projection: Projection }} Look */

import { drawClient } from "client";
import { Room, centreOf, contains } from "geometry";
import { drawLinks, drawLost, drawMessages, waysOf } from "links";
import { Logs, measureLogs } from "logs";
import { Motion } from "motion";
import { TITLE, divide, seatingOf } from "seating";
import { drawLegend, drawRemarks, drawServers } from "servers";
import { Layer, SMALLEST, widthOf } from "sheet";

/** A step of more virtual milliseconds is a jump, after which nothing flies. */
const JUMP = 500;

/** @param {number} unit */
export const smallOf = (unit) => Math.max(SMALLEST, unit * 0.87);

/** On a projector, letters are larger by this factor. At 1280×720, small ones then have 16 px. */
const PROJECTED_ZOOM = 1.32;
/** The size of the letters of a projected entry, in units. At 1280×720, that is 22 px. */
const PROJECTED_ENTRY = 1.2;
/** The least share of a slide's width for the logs, if they are its subject and if the servers are. */
const LOGS_SHARES = { subject: 0.58, aside: 0.38 };

/**
 * Returns what the logs show.
 * @param {Stage} stage
 * @param {boolean} isEditing
 * @returns {Moment}
 */
function describeLogs(stage, isEditing) {
    const { picture, servers, shown } = stage;
    return {
        servers,
        first: stage.first,
        // A verdict that stands beside its server is not repeated. The editor shows no servers.
        figures: isEditing ? picture.servers : picture.servers.map((figure) => ({ ...figure, roleVerdict: null })),
        groups: picture.islands.map((island) => island.servers),
        hasCommits: picture.hasCommits,
        isAboutTerms: stage.activity === "quiz" || isEditing || stage.hasTypedLogs,
        isQuiet: stage.runs || !shown.tools,
        isPlain: !shown.logDetails,
        cursor: stage.open?.entry,
        deciding: picture.deciding,
        isBoard: picture.isBoard,
        isSlide: Boolean(stage.slide?.version),
        unwritten: picture.unwritten,
        typed: picture.typed,
    };
}

export class Board {
    logs = new Logs();
    /** The server that the user drags. @type {Drag | null} */
    drag = null;
    /** @type {Layers} */
    #layers;
    #motion = new Motion();
    #size = { width: 0, height: 0, unit: 16 };
    #now = Infinity;
    /** The islands of the last frame. @type {(Island & { frame: Box })[]} */
    #islands = [];
    /** @type {{ name: string, seating: ReturnType<typeof seatingOf> } | null} */
    #plan = null;

    /** @param {SVGSVGElement} svg */
    constructor(svg) {
        this.#layers = {
            ground: new Layer(svg),
            links: new Layer(svg),
            messages: new Layer(svg),
            servers: new Layer(svg),
            labels: new Layer(svg),
            logs: new Layer(svg),
            flying: new Layer(svg),
            buttons: new Layer(svg, {}),
        };
    }

    /** @type {(width: number, height: number, unit: number) => void} */
    resize(width, height, unit) {
        this.#size = { width, height, unit };
    }

    /** The next moment does not follow the last one. */
    jump() {
        this.#now = Infinity;
    }

    /**
     * Returns the groups that result if the user drops the server now.
     * @param {Drag} drag
     */
    groupsAfter({ id, x, y, side }) {
        const goal = this.#islands.find(({ frame }) => contains(frame, { x, y }));
        const groups = this.#islands.map((island) => {
            const others = island.servers.filter((other) => other !== id);
            return island === goal ? [...others, id] : others;
        });
        const all = goal ? groups : side === "left" ? [[id], ...groups] : [...groups, [id]];
        return all.filter((group) => group.length);
    }

    /**
     * Draws a moment. Returns true while something moves on by itself.
     * @param {Stage} stage
     * @param {Look} look
     */
    draw(stage, { hues, server, message, isStill, isEditing, projection }) {
        const { width, height } = this.#size;
        const unit = this.#size.unit * (projection ? PROJECTED_ZOOM : 1);
        const { picture, servers, shown, now } = stage;
        if (width === 0 || height === 0 || servers.length === 0) {
            return false;
        }

        const isJump = now < this.#now || now - this.#now > JUMP;
        this.#now = now;
        this.#motion.begin(performance.now(), isStill);

        const small = smallOf(unit);
        const sizes = { unit, small, smallest: projection ? small : SMALLEST };
        const moment = { ...describeLogs(stage, isEditing), entrySize: projection ? PROJECTED_ENTRY * unit : undefined };
        const leastLogsWidth = width * (stage.slide?.isAboutLogs ? LOGS_SHARES.subject : LOGS_SHARES.aside);
        const logsWidth = projection === "wide" && picture.hasLogs ? Math.max(leastLogsWidth, measureLogs(sizes, moment)) : undefined;

        const size = isEditing ? "only" : !picture.hasLogs ? "none" : shown.largeLogs ? "subject" : stage.hasTypedLogs || picture.isBoard || projection ? "large" : "usual";
        const content = /** @type {const} */ ({ count: servers.length, hasClient: picture.client !== null && picture.showsClient, logs: size, logsWidth });
        const areas = divide({ x: 0, y: 0, width, height }, unit, content);
        const { seats, homes } = this.#seat(stage, areas.cluster, unit);
        const room = new Room([...seats.values()]);
        /** @type {Frame} */
        const frame = { layers: this.#layers, motion: this.#motion, hues, room, ...sizes, seats, homes, server, message };

        if (areas.client) {
            drawClient(frame, stage, areas.client);
        }
        if (areas.cluster) {
            const ways = waysOf(frame);
            this.#drawIslands(frame);
            drawServers(frame, stage);
            drawLinks(frame, stage, ways);

            // A held message matters more than a remark, so it gets its room first.
            const isHeld = stage.messages.some(({ held }) => held !== null);
            if (!isHeld) {
                drawRemarks(frame, stage);
            }
            // For a beginner, an island or a server that is down says enough about lost messages.
            if (shown.logDetails) {
                drawLost(frame, stage, ways);
            }
            drawMessages(frame, stage, ways);
            if (isHeld) {
                drawRemarks(frame, stage);
            }
            drawLegend(frame, stage, areas.cluster);
        }
        if (areas.logs) {
            // Beside the servers, the logs of a lesson have room for larger letters.
            const zoom = shown.largeLogs && areas.logs.width > 31 * unit && areas.logs.x > 0 ? 1.25 : 1;
            this.logs.draw({ ...frame, unit: zoom * unit, small: zoom * frame.small }, moment, areas.logs, isJump);
        }

        Object.values(this.#layers).forEach((layer) => layer.end());
        return this.#motion.moves;
    }

    /**
     * Returns the server that is gliding away from a point. A quick hand still aims there.
     * @param {number} x
     * @param {number} y
     */
    serverLeaving(x, y) {
        return this.#islands.flatMap(({ servers }) => servers).find((id) => {
            const seat = this.#motion.origin(`seat${id}`, performance.now());
            return seat !== null && Math.hypot(x - seat.x, y - seat.y) <= seat.r;
        });
    }

    /**
     * Returns where the servers and their islands are in this frame.
     * @param {Stage} stage
     * @param {Box | null} area
     * @param {number} unit
     */
    #seat({ picture }, area, unit) {
        /** @type {Map<number, Seat>} */
        const seats = new Map();
        /** @type {Map<number, Box>} */
        const homes = new Map();
        if (!area) {
            return { seats, homes };
        }

        // A server that is dragged out of its group needs a place to go.
        const { drag } = this;
        const islands = [...picture.islands];
        if (drag && islands.some(({ servers }) => servers.includes(drag.id) && servers.length > 1)) {
            islands.splice(drag.side === "left" ? 0 : islands.length, 0, { servers: [], titles: ["Drop here to cut it off", "Cut off"] });
        }

        const groups = islands.map(({ servers }) => servers);
        const name = JSON.stringify([groups, area, unit]);
        if (this.#plan?.name !== name) {
            this.#plan = { name, seating: seatingOf(area, groups, unit) };
        }
        const { seating } = this.#plan;
        this.#islands = islands.map((island, place) => ({ ...island, frame: seating.frames[place] }));

        for (const { servers, frame } of this.#islands) {
            for (const id of servers) {
                const seat = /** @type {Seat} */ (seating.seats.get(id));
                const isHeld = drag?.id === id;
                seats.set(id, this.#motion.glide(`seat${id}`, isHeld ? { x: drag.x, y: drag.y, r: seat.r } : seat, isHeld));
                homes.set(id, isHeld ? area : frame);
            }
        }
        return { seats, homes };
    }

    /** @param {Frame} frame */
    #drawIslands({ layers: { ground }, room, unit, small }) {
        if (this.#islands.length < 2) {
            return;
        }

        this.#islands.forEach(({ servers, titles, frame }, place) => {
            const isGoal = this.drag !== null && contains(frame, this.drag) && !servers.includes(this.drag.id);
            const edge = servers.length && !isGoal ? {} : { stroke: "var(--you)", "stroke-width": 2, "stroke-dasharray": "6 5" };
            const fill = isGoal ? "var(--you-pale)" : servers.length ? "var(--island)" : "none";
            ground.put(`island${place}`, "rect", { ...frame, rx: Math.min(1.2 * unit, frame.width / 5), fill, ...edge, "data-island": `${servers}` });

            const letters = { size: small, weight: 700, fill: servers.length ? "var(--dim)" : "var(--you)" };
            const title = titles.find((text) => widthOf(text, letters) <= frame.width - 4);
            if (title) {
                const width = widthOf(title, letters);
                const box = { x: frame.x + Math.min(unit, (frame.width - width) / 2), y: frame.y + 0.4 * unit, width, height: (TITLE - 0.5) * unit };
                room.take(box);
                ground.write(`island${place}title`, centreOf(box), title, letters);
            }
        });
    }
}
