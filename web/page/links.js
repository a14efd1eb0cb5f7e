// The links between servers, and the messages that ride on them.

/** @import { Frame } from "./frame.js" */
/** @import { Box, Lost, Message, Point, Seat, Stage } from "./stage.js" */

import { around, clamp, contains, wayOf } from "geometry";
import { serverName } from "names";
import { campaigns, isActive } from "servers";
import { widthOf } from "sheet";

/** The most messages that are drawn on one direction of a link. */
const PER_LINK = 2;
/** A dot keeps this share of its way from both servers. Otherwise it would look like a part of one. */
const GAP = 0.08;
/** The virtual milliseconds in which a lost message fades. */
const FADE = 12;

/** @param {Message} message */
const isAboutVotes = ({ kind }) => kind === "requestVote" || kind === "voteGranted" || kind === "voteDenied";

/**
 * Returns the messages that are drawn. A refusal without a label would only hide the votes.
 * @param {Stage} stage
 */
function shownOf({ messages, picture, shown }) {
    const hidden = new Set(picture.hidden);
    return messages.filter(({ id, kind }) => !hidden.has(id) && (shown.allMessageLabels || kind !== "voteDenied" || !picture.yielding.includes(id)));
}

/** As `CROWDED_GROUP_SIZE` in crates/screen/src/state/focus.rs. */
const CROWDED_ISLAND_SIZE = 7;

/**
 * False in a large island, unless the link belongs to its focused server.
 * @param {Stage["picture"]} picture
 * @param {number[]} ends
 */
function isInFocus({ islands, focused }, ends) {
    const island = islands.find(({ servers }) => servers.includes(ends[0]));
    const isCrowded = (island?.servers.length ?? 0) >= CROWDED_ISLAND_SIZE;
    return !isCrowded || focused.some((id) => ends.includes(id));
}

/**
 * Returns a function that gives the way between two servers. Both directions share one curve.
 * @param {Frame} frame
 */
export function waysOf({ seats }) {
    /** @type {Map<string, ReturnType<typeof wayOf>>} */
    const known = new Map();
    const all = [...seats.values()];

    /** @type {(from: number, to: number) => ReturnType<typeof wayOf> | null} */
    return (from, to) => {
        const [low, high] = [from, to].sort((one, other) => one - other);
        if (!seats.has(low) || !seats.has(high)) {
            return null;
        }
        const name = `${low}-${high}`;
        const way = known.get(name) ?? wayOf(/** @type {Seat} */ (seats.get(low)), /** @type {Seat} */ (seats.get(high)), all);
        known.set(name, way);
        return from === low ? way : { d: way.d, at: (share) => way.at(1 - share) };
    };
}

/** @type {(centre: Point, size: number) => Record<string, string | number>} */
const cross = ({ x, y }, size) => ({
    d: `M${(x - size).toFixed(1)},${(y - size).toFixed(1)}l${2 * size},${2 * size}m0,${-2 * size}l${-2 * size},${2 * size}`,
    stroke: "var(--bad)",
    "stroke-width": 2.5,
    "stroke-linecap": "round",
});

/**
 * Draws the links that are in use, cut or faulty, and those of the selected server.
 * @param {Frame} frame
 * @param {Stage} stage
 * @param {ReturnType<typeof waysOf>} ways
 */
export function drawLinks(frame, stage, ways) {
    const { picture, servers, cut, open, shown } = stage;
    const ofElection = shownOf(stage).filter(isAboutVotes);
    const { layers, hues, room, small, unit } = frame;
    /** @type {(from: number, to: number) => boolean} */
    const isCut = (from, to) => cut.some((link) => link[0] === from && link[1] === to);
    /** @param {number} id */
    const placeOf = (id) => servers.findIndex((server) => server.id === id);

    const pairs = picture.islands.flatMap(({ servers: ids }) => ids.flatMap((low, place) => ids.slice(place + 1).map((high) => [low, high])));
    for (const ends of pairs) {
        const [low, high] = ends;
        const name = `${low}-${high}`;
        // The lines of a candidate lead to its voters, and to the servers that it is asking.
        const vote = picture.votes.find(({ voter, candidate }) => ends.includes(voter) && ends.includes(candidate));
        const isAsking = ofElection.some(({ from, to }) => ends.includes(from) && ends.includes(to));
        /** @param {number} place */
        const uses = (place) => isActive(picture.servers[place]) && (shown.candidateLinks || isAsking || !campaigns(picture.servers[place]));
        const sender = vote ? placeOf(vote.candidate) : ends.map(placeOf).find(uses);
        const cuts = [ends, [high, low]].filter(([from, to]) => isCut(from, to));
        const fault = picture.faults.find((own) => own.site === "link" && own.at.every((id) => ends.includes(id)));
        const isChosen = Boolean(open?.link && ends.includes(open.link.from) && ends.includes(open.link.to));
        // Beside a cut link, a missing line would look like another one.
        const isCompared = cut.length > 0 && servers.length < 6;
        // A beginner takes the lines for cables, so they must not come and go.
        const isCable = shown.candidateLinks && servers.length < 4;
        const isOffered = Boolean(open?.link) || isCable || isCompared || ends.includes(frame.server ?? 0);
        const isUsed = sender !== undefined || isAsking;
        const isDrawn = (isUsed && isInFocus(picture, ends)) || cuts.length || fault || isOffered;
        const way = (isUsed || isDrawn) && ways(low, high);
        if (!way) {
            continue;
        }

        // Words avoid the ways of messages. The links of a selected server come and go, and must not move any.
        if (ends.some((id) => isActive(picture.servers[placeOf(id)])) || isCable) {
            room.note(way.at);
        }
        if (!isDrawn) {
            continue;
        }

        const colour = sender === undefined || cuts.length === 2 ? "var(--line)" : hues(servers[sender].currentTerm)[vote ? "full" : "pale"];
        const look = { stroke: isChosen ? "var(--you)" : colour, "stroke-width": vote ? 4 : 2, "stroke-dasharray": cuts.length ? "4 5" : undefined };
        layers.links.put(`link${name}`, "path", { d: way.d, fill: "none", ...look });
        layers.links.put(`grip${name}`, "path", { d: way.d, "stroke-width": unit * 1.3, "data-link": name });

        const middle = way.at(0.5);
        if (cuts.length) {
            room.take(around(middle, unit * 0.8, unit * 0.8));
            layers.messages.put(`cut${name}`, "path", cross(middle, unit * 0.35));
        }
        // In an election, the one label of a link is that of its message.
        const texts = isAsking ? [] : cuts.length === 1 ? [`${serverName(cuts[0][0])}→${serverName(cuts[0][1])}`] : cuts.length ? [] : (fault?.words ?? []);
        const letters = { size: small, weight: 600, fill: "var(--bad)" };
        const centre = { x: middle.x, y: middle.y - small * (cuts.length ? 1.2 : 0.8) };
        const text = texts.find((form) => room.take(around(centre, widthOf(form, letters), small * 1.2)));
        if (text) {
            layers.labels.write(`fault${name}`, centre, text, letters);
        }
    }
}

/**
 * Returns the share of its way that a message has behind it.
 * @param {Message} message
 * @param {number} now
 */
export const travelled = ({ sent, arrives, held }, now) => clamp(((held ?? now) - sent) / (arrives - sent || 1), 0, 1);

/**
 * Draws each message as what it carries. A heartbeat is a dot, and so is a message without room.
 * If all labels are shown, such a dot keeps its words, on a stem.
 * @param {Frame} frame
 * @param {Stage} stage
 * @param {ReturnType<typeof waysOf>} ways
 */
export function drawMessages(frame, stage, ways) {
    const { messages, picture, now, shown } = stage;
    const { layers, hues, room, small, unit } = frame;
    /** @param {Message & { label: string }} message */
    const rankOf = ({ id, held, label }) => (id === frame.message ? 0 : held !== null ? 1 : label && !picture.yielding.includes(id) ? 2 : 3);
    const drawnIds = new Set(shownOf(stage).map(({ id }) => id));
    const all = messages.map((message, place) => ({ ...message, label: picture.labels[place] })).filter(({ id }) => drawnIds.has(id));
    all.sort((one, other) => rankOf(one) - rankOf(other));

    /** @type {Map<string, number>} */
    const counts = new Map();
    /** The candidates whose requests have their one label. @type {Set<number>} */
    const asking = new Set();
    const hasRivals = picture.servers.filter(campaigns).length > 1;
    const signs = all.flatMap((message) => {
        const { from, to, held } = message;
        const count = counts.get(`${from}>${to}`) ?? 0;
        const isMarked = rankOf(message) < 2;
        const way = (isMarked || count < PER_LINK) && ways(from, to);
        if (!way) {
            return [];
        }
        counts.set(`${from}>${to}`, count + 1);

        // A link of an election has one label, and so has the broadcast of a candidate.
        const isRequest = message.kind === "requestVote" && !shown.allMessageLabels;
        const yields = picture.yielding.includes(message.id) || (isRequest && !isMarked && asking.has(from));
        const isSigned = isRequest && hasRivals;
        const label = isSigned ? `${serverName(from)}: ${message.label}` : message.label;
        const words = held === null || (shown.allMessageLabels && label) ? label : `‖ ${label || "heartbeat"}`;
        const text = yields ? "" : words;
        const height = small * 1.5;
        const width = Math.max(height, widthOf(text, { size: small, weight: 700 }) + small * (text.length > 1 ? 1 : 0));

        // A message that the user has chosen or holds must be seen, even if it has hardly left.
        // So must the request that names one of several candidates.
        const share = travelled(message, now);
        const shares = isMarked || isSigned ? [share, (share + 0.5) / 2, 0.5, 0.35, 0.65] : count === 0 ? [share] : [];
        const place = text ? shares.map(way.at).find((centre) => room.take(around(centre, width, height))) : undefined;
        if (place) {
            if (isRequest) {
                asking.add(from);
            }
            return { message, isMarked, centre: place, width, height, text };
        }
        const size = unit * (text ? 0.85 : 0.55);
        const dot = way.at(clamp(share, GAP, 1 - GAP));
        const home = /** @type {Box} */ (frame.homes.get(from));
        const aside = (shown.allMessageLabels || isSigned) && text ? room.takeNear(around(dot, width, height), home) : undefined;
        if (aside) {
            asking.add(from);
            const colour = hues(message.term).full;
            layers.links.put(`stem${message.id}`, "line", { x1: dot.x, y1: dot.y, x2: aside.x, y2: aside.y, stroke: colour, "stroke-width": 1.5 });
            layers.links.put(`foot${message.id}`, "circle", { cx: dot.x, cy: dot.y, r: unit * 0.3, fill: colour });
            return { message, isMarked, centre: aside, width, height, text };
        }
        return { message, isMarked, centre: dot, width: size, height: size, text: "" };
    });

    // Dots pass below the words. A transform moves a shape without laying out its text again.
    signs.sort((one, other) => Number(Boolean(one.text)) - Number(Boolean(other.text)));
    for (const { message: { id, term, kind }, isMarked, centre, width, height, text } of signs) {
        const hue = hues(term);
        const transform = `translate(${centre.x.toFixed(1)} ${centre.y.toFixed(1)})`;
        const box = around({ x: 0, y: 0 }, width, height);
        // An invisible edge makes a small message easier to hit.
        const edge = isMarked ? { stroke: "var(--you)", "stroke-width": 3 } : { stroke: "transparent", "stroke-width": unit * 0.7 };
        // Only the votes decide, so a refusal must not stand out like one.
        const [fill, ink] = kind === "voteDenied" ? [hue.pale, "var(--ink)"] : [hue.full, hue.on];
        // A filled `x=1` would look committed.
        const isEntry = kind === "appendEntries" && text !== "";
        const look = isEntry ? { fill: "var(--pane)", ...(isMarked ? edge : { stroke: hue.text, "stroke-width": 2 }) } : { fill, ...edge };
        layers.messages.put(`m${id}`, "rect", { ...box, rx: height / 2, ...look, transform, "data-message": id });
        if (text) {
            layers.messages.write(`m${id}text`, { x: 0, y: 0 }, text, { size: small, weight: 700, fill: isEntry ? hue.text : ink }, { transform });
        }
    }
}

/**
 * Draws the lost messages: each goes as far as it gets, and ends in a cross.
 * @param {Frame} frame
 * @param {Stage} stage
 * @param {ReturnType<typeof waysOf>} ways
 */
export function drawLost({ layers, hues, homes, unit }, { lost, now, picture }, ways) {
    // An island or a server that is down says enough about the heartbeats that it misses.
    /** @param {Lost} message */
    const matters = ({ kind, entries, reason }) => kind !== "appendEntries" || entries > 0 || reason === "chance" || reason === "user";

    for (const { id, from, to, term, at, takes, reason } of lost.filter(matters)) {
        const way = isInFocus(picture, [from, to]) && ways(from, to);
        if (!way) {
            continue;
        }

        const home = /** @type {Box} */ (homes.get(from));
        const shares = Array.from({ length: 20 }, (_, step) => step / 20);
        const shore = shares.find((share) => !contains(home, way.at(share)));
        const end = shore ?? (reason === "down" ? 0.9 : 0.5);
        const since = now - at - (takes ?? 0) * end;
        if (since < 0) {
            const { x, y } = way.at(Math.max(GAP, (now - at) / (takes ?? 1)));
            layers.messages.put(`lost${id}`, "circle", { cx: x, cy: y, r: unit * 0.4, fill: hues(term).full });
        } else if (since < FADE) {
            layers.messages.put(`gone${id}`, "path", { ...cross(way.at(end), unit * 0.3), opacity: 1 - since / FADE });
        }
    }
}
