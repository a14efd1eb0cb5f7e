// The client: its latest requests with their answers, and the way to the server that it asks. What the client
// does not know stands outside its card, as a verdict.

/** @import { Frame } from "./frame.js" */
/** @import { Box, Point, Request, Stage } from "./stage.js" */

import { chipOf } from "chip";
import { around, centreOf, wayOf } from "geometry";
import { LINE, shortened, verdictLetters, widthOf } from "sheet";

/**
 * Returns what the client was told, and its colour.
 * @param {Request} request
 * @param {Stage["shown"]} shown
 */
export function answerOf({ state, outcome, tone }, shown) {
    if (!shown.values) {
        return { text: "?", fill: "var(--dim)" };
    }
    if (state === "answered" && tone === "good") {
        return { text: `${outcome} ✓`, fill: "var(--good)" };
    }
    if (state === "answered" && tone === "plain") {
        return { text: outcome, fill: "var(--ink)" };
    }
    return state === "waiting" ? { text: `${outcome} …`, fill: "var(--dim)" } : { text: outcome, fill: "var(--bad)" };
}

/**
 * Draws the client. While a request waits, a line leads to its server. In the simulator, a request takes no
 * time to arrive, so nothing travels on that line.
 * @param {Frame} frame
 * @param {Stage} stage
 * @param {Box} area
 */
export function drawClient(frame, stage, area) {
    const isBeside = area.height > 3 * frame.unit;
    const edge = isBeside ? drawCard(frame, stage, area) : drawStrip(frame, stage, area);

    const request = stage.requests.at(-1);
    const seat = frame.seats.get(request?.to ?? 0);
    if (seat && stage.shown.values && request?.state === "waiting") {
        const way = wayOf({ ...edge, r: 0 }, seat, [...frame.seats.values()]);
        frame.room.note(way.at);
        frame.layers.links.put("way", "path", { d: way.d, fill: "none", stroke: "var(--you)", "stroke-width": 2, "stroke-dasharray": "3 5" });
    }
}

/**
 * Returns the width that a request and its answer need in one line.
 * @param {Frame} frame
 * @param {Stage} stage
 * @param {number} place
 */
function widthOfRequest({ small }, { requests, shown }, place) {
    const letters = { size: small, weight: 700 };
    const answer = answerOf(requests[place], shown);
    return widthOf(requests[place].sent, letters) + widthOf(answer.text, letters) + 1.7 * small;
}

/**
 * Draws a request and its answer. A high box has two lines.
 * @type {(frame: Frame, stage: Stage, place: number, box: Box) => void}
 */
function drawRequest(frame, stage, place, box) {
    const { layers, hues, small } = frame;
    const request = stage.requests[place];
    const card = (stage.picture.client ?? [])[place];
    const letters = { size: small, weight: 700 };
    const height = small * 1.6;
    const hasTwoLines = box.height > 1.8 * height;
    const answer = answerOf(request, stage.shown);

    // In one line, the answer matters more than the end of the request.
    const wanted = Math.min(widthOf(answer.text, letters), box.width * 0.62);
    const sent = shortened(request.sent, letters, box.width - small - (hasTwoLines ? 0 : wanted + 0.6 * small));
    const y = hasTwoLines ? box.y + box.height / 4 + 1 : centreOf(box).y;
    const chip = { x: box.x, y: y - height / 2, width: widthOf(sent, letters) + small, height };
    const isFilled = stage.shown.values && request.state === "answered";
    const look = card.term === null ? { box: { fill: "var(--soft)" }, ink: "var(--ink)" } : chipOf(hues(card.term), isFilled);
    layers.labels.put(`request${place}`, "rect", { ...chip, rx: small * 0.4, ...look.box });
    layers.labels.write(`request${place}sent`, centreOf(chip), sent, { ...letters, fill: look.ink });

    const start = hasTwoLines ? { x: box.x, y: y + box.height / 2 } : { x: chip.x + chip.width + 0.6 * small, y };
    const text = shortened(answer.text, letters, box.x + box.width - start.x + 0.1);
    layers.labels.write(`request${place}answer`, start, text, { ...letters, fill: answer.fill, anchor: "start" });
}

/** @param {Stage} stage */
const verdictsOf = ({ picture }) => (picture.client ?? []).flatMap(({ verdict }) => (verdict ? [verdict] : []));

/**
 * Writes a verdict in the longest form that fits into a line, and returns the width that it takes.
 * @type {(frame: Frame, name: string, forms: string[], start: Point, width: number) => number}
 */
function drawVerdict({ layers, room, small }, name, forms, { x, y }, width) {
    const letters = verdictLetters(small);
    const text = forms.find((form) => widthOf(form, letters) <= width) ?? shortened(forms[forms.length - 1], letters, width);
    const box = { x, y: y - (small * LINE) / 2, width: widthOf(text, letters), height: small * LINE };
    room.take(box);
    layers.labels.write(name, { x, y }, text, { ...letters, anchor: "start" });
    return box.width;
}

/**
 * Draws the client beside the servers, and returns the point at which its way begins.
 * @type {(frame: Frame, stage: Stage, area: Box) => Point}
 */
function drawCard(frame, stage, area) {
    const { layers, room, unit, small } = frame;
    const line = 2 * small;
    const width = area.width - 1.5 * unit;
    const heights = stage.requests.map((_, place) => (widthOfRequest(frame, stage, place) > width ? 1.7 * line : line));
    const height = 2.6 * unit + Math.max(line, heights.reduce((sum, own) => sum + own, 0));
    const card = around(centreOf(area), area.width - 2, height);
    room.take(card);
    layers.labels.put("client", "rect", { ...card, rx: unit * 0.8, fill: "var(--pane)", stroke: "var(--you-edge)", "stroke-width": 2 });

    const x = card.x + 0.75 * unit;
    layers.labels.write("clientName", { x, y: card.y + 1.15 * unit }, "client", { size: small, weight: 700, fill: "var(--you)", anchor: "start" });
    let y = card.y + 2 * unit;
    if (!heights.length) {
        layers.labels.write("idle", { x, y: y + line / 2 }, "no request", { size: small, fill: "var(--dim)", anchor: "start" });
    }
    heights.forEach((own, place) => {
        drawRequest(frame, stage, place, { x, y, width, height: own });
        y += own;
    });
    verdictsOf(stage).forEach((forms, row) => {
        drawVerdict(frame, `clientVerdict${row}`, forms, { x, y: card.y + card.height + (row + 0.7) * 1.4 * small }, area.x + area.width - x);
    });
    return { x: card.x + card.width, y: centreOf(card).y };
}

/**
 * Draws the client above the servers, and returns the point at which its way begins.
 * @type {(frame: Frame, stage: Stage, area: Box) => Point}
 */
function drawStrip(frame, stage, area) {
    const { layers, room, unit, small } = frame;
    const letters = { size: small, weight: 700, fill: "var(--you)" };
    const name = widthOf("client", letters) + 1.3 * unit;
    // The strip has room for the verdict on one request.
    const verdict = verdictsOf(stage).at(-1);
    const beside = verdict ? Math.min(widthOf(verdict[1], verdictLetters(small)) + 0.5 * unit, area.width * 0.45) : 0;
    const available = area.width - name - 2 - beside;

    // The older request gives way.
    const widths = stage.requests.map((_, place) => Math.min(widthOfRequest(frame, stage, place) + 0.6 * unit, available));
    const first = widths.reduce((sum, own) => sum + own, 0) > available ? widths.length - 1 : 0;
    const card = { ...area, x: area.x + 1, y: area.y + 1, width: name + widths.slice(first).reduce((sum, own) => sum + own, 0), height: area.height - 1 };
    room.take(card);
    layers.labels.put("client", "rect", { ...card, rx: unit * 0.6, fill: "var(--pane)", stroke: "var(--you-edge)", "stroke-width": 2 });
    layers.labels.write("clientName", { x: card.x + name / 2, y: centreOf(card).y }, "client", letters);

    let x = card.x + name;
    for (let place = first; place < widths.length; place += 1) {
        drawRequest(frame, stage, place, { ...card, x, width: widths[place] - 0.6 * unit });
        x += widths[place];
    }
    if (verdict) {
        const start = { x: x + 0.4 * unit, y: centreOf(card).y };
        drawVerdict(frame, "clientVerdict0", verdict, start, area.x + area.width - start.x);
    }
    return { x: card.x + name / 2, y: card.y + card.height };
}
