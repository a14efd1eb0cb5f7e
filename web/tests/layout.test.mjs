// The pure parts of the picture: where things stand, which messages are bundled, what is written.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";

/** Loads a module of the page. Node has no import map, so the names become addresses. */
async function address(name) {
    let source = await readFile(new URL(`../page/${name}.js`, import.meta.url), "utf8");
    for (const [from, other] of source.matchAll(/from "(\w+)"/g)) {
        source = source.replace(from, `from "${await address(other)}"`);
    }
    return `data:text/javascript,${encodeURIComponent(source)}`;
}
const layout = await import(await address("layout"));
const notes = await import(await address("notes"));

const PANES = [
    { width: 1130, height: 790 },
    { width: 750, height: 560 },
    { width: 460, height: 410 },
    { width: 378, height: 340 },
];
const distance = (a, b) => Math.hypot(a.x - b.x, a.y - b.y);

test("servers stand inside the pane and do not touch", () => {
    for (const pane of PANES) {
        for (const count of [1, 2, 3, 5, 7, 9, 25]) {
            const { places, arc } = layout.ringOf(pane, count);
            assert.equal(places.length, count);
            for (const [at, place] of places.entries()) {
                const isInside =
                    place.x > arc && place.x < pane.width - arc && place.y > arc && place.y < pane.height - arc;
                assert.ok(isInside, `${count} servers in ${JSON.stringify(pane)}`);
                for (const other of places.slice(at + 1)) {
                    assert.ok(distance(place, other) > 2 * arc * 0.99, `${count} in ${JSON.stringify(pane)}`);
                }
            }
        }
    }
});

test("the two directions of a link never meet", () => {
    const ring = layout.ringOf(PANES[0], 5);
    const [there, back] = [layout.laneOf(ring, 0, 2), layout.laneOf(ring, 2, 0)];
    const apart = distance({ x: there.x0, y: there.y0 }, { x: back.x1, y: back.y1 });
    assert.ok(Math.abs(apart - 2 * ring.radius * 0.34) < 0.01);
});

test("a wall separates the groups, and only them", () => {
    const ring = layout.ringOf(PANES[0], 5);
    assert.equal(layout.wallOf(ring, [-1, -1, -1, -1, -1]), null);
    const partitions = [
        [0, 0, 1, 1, 1],
        [0, 1, 1, 1, 1],
        [0, 1, 1, 1, 0],
        [0, 1, 1, 0, 0],
        [0, 0, 1, 2, 2],
        [0, 0, 0, 1, 2],
        [0, 1, 2, 3, 4],
    ];
    for (const groups of partitions) {
        const wall = layout.wallOf(ring, groups);
        for (let from = 0; from < 5; from += 1) {
            for (let to = 0; to < 5; to += 1) {
                if (from !== to) {
                    const isSeparated = layout.meets(layout.laneOf(ring, from, to), wall) !== null;
                    assert.equal(isSeparated, groups[from] !== groups[to], `${groups}: ${from} to ${to}`);
                }
            }
        }
    }
});

test("a wall runs around the servers, also on a phone", () => {
    for (const pane of PANES) {
        const ring = layout.ringOf(pane, 5);
        for (const groups of [[0, 1, 1, 1, 1], [1, 0, 1, 1, 1], [0, 0, 1, 1, 1], [0, 0, 0, 1, 2]]) {
            const points = layout.wallOf(ring, groups).flat();
            for (const [at, { x, y }] of ring.places.entries()) {
                const nearest = Math.min(...points.map(([px, py]) => Math.hypot(px - x, py - y)));
                assert.ok(nearest > ring.arc, `S${at + 1}, ${groups} in ${JSON.stringify(pane)}`);
            }
        }
    }
});

test("words stand inside the pane, and on no server and no other words", () => {
    for (const pane of PANES) {
        for (const count of [2, 3, 5, 7]) {
            for (let leader = 0; leader < count; leader += 1) {
                const ring = layout.ringOf(pane, count);
                const { letter, places, arc } = ring;
                const sizes = places.map((_, at) =>
                    at === leader
                        ? { length: letter * 11, height: letter * 3.6 }
                        : { length: letter * 4.5, height: letter * 1.2 },
                );
                const boxes = layout.placeWords(ring, sizes).map(layout.boxOf);
                const servers = places.map(({ x, y }) => [x - arc, y - arc, x + arc, y + arc]);
                const about = `S${leader + 1} of ${count} leads in ${JSON.stringify(pane)}`;
                for (const [at, box] of boxes.entries()) {
                    const isInside = box[0] >= 0 && box[1] >= 0 && box[2] <= pane.width && box[3] <= pane.height;
                    assert.ok(isInside, about);
                    for (const other of [...servers, ...boxes.slice(at + 1)]) {
                        const apart = box[0] >= other[2] || other[0] >= box[2] || box[1] >= other[3] || other[1] >= box[3];
                        assert.ok(apart, `${about}: ${at} ${box.map(Math.round)} ${other.map(Math.round)}`);
                    }
                }
            }
        }
    }
});

test("words avoid the wall if they can", () => {
    const ring = layout.ringOf({ width: 1900, height: 700 }, 5);
    const wall = layout.wallOf(ring, [0, 1, 1, 1, 1]);
    const sizes = Array.from({ length: 5 }, () => ({ length: ring.letter * 9, height: ring.letter * 5 }));
    const hidden = (words) =>
        layout.placeWords(ring, sizes, words).slice(1).filter((spot) => {
            const [left, top, right, bottom] = layout.boxOf(spot);
            return [[top, bottom], [bottom, top]].some(
                ([y0, y1]) => layout.meets({ x0: left, y0, x1: right, y1 }, wall) !== null,
            );
        });
    assert.ok(hidden(null).length > 0);
    assert.equal(hidden(wall).length, 0);
});

test("no message flies through the words of its sender", () => {
    const ring = layout.ringOf({ width: 850, height: 560 }, 5);
    for (let leader = 0; leader < 5; leader += 1) {
        const sizes = ring.places.map((_, at) => ({
            length: ring.letter * (at === leader ? 11 : 4.5),
            height: ring.letter * (at === leader ? 3.6 : 1.2),
        }));
        const [left, top, right, bottom] = layout.boxOf(layout.placeWords(ring, sizes)[leader]);
        const edges = [[[left, top], [right, top], [right, bottom], [left, bottom], [left, top]]];
        for (let to = 0; to < 5; to += 1) {
            const isFree = to === leader || layout.meets(layout.laneOf(ring, leader, to), edges) === null;
            assert.ok(isFree, `from S${leader + 1} to S${to + 1}`);
        }
    }
});

test("nine candidates have room for their words", () => {
    for (const pane of PANES) {
        const ring = layout.ringOf(pane, 9);
        const sizes = ring.places.map(() => ({ length: ring.letter * 11, height: ring.letter * 3.6 }));
        const boxes = layout.placeWords(ring, sizes).map(layout.boxOf);
        for (const [at, box] of boxes.entries()) {
            for (const other of boxes.slice(at + 1)) {
                const wide = Math.min(box[2], other[2]) - Math.max(box[0], other[0]);
                const tall = Math.min(box[3], other[3]) - Math.max(box[1], other[1]);
                const area = (box[2] - box[0]) * (box[3] - box[1]);
                assert.ok(wide <= 0 || tall <= 0 || wide * tall < area / 4, JSON.stringify(pane));
            }
        }
    }
});

test("a message moves with time, and a held one does not", () => {
    const message = { sent: 10, arrives: 20, held: null };
    assert.equal(layout.travelled(message, 15), 0.5);
    assert.equal(layout.travelled(message, 30), 1);
    assert.equal(layout.travelled({ ...message, held: 12 }, 30), 0.2);
});

test("a lost message goes to its obstacle, fades, and is gone", () => {
    const message = { at: 100, takes: 20, reason: "cut" };
    const at = (now) => layout.lostAt(message, { now, rate: [1, 40] }, { last: undefined, obstacle: 0.53 });
    assert.deepEqual(at(105), { share: 0.25, faded: 0 });
    assert.equal(at(112).share, 0.5);
    assert.ok(at(118).faded > at(112).faded);
    assert.equal(at(130), null);
    const down = { at: 100, takes: null, reason: "down" };
    const found = layout.lostAt(down, { now: 101, rate: [1, 40] }, { last: 0.9, obstacle: null });
    assert.equal(found.share, 1);
});

test("messages that would overlap are bundled, and the most telling one is shown", () => {
    const message = (id, x, kind, entries = 0, to = 2) => ({ id, from: 1, to, x, y: 0, share: x / 100, kind, entries });
    const found = layout.bundles(
        [
            message(1, 50, "appendEntries"),
            message(2, 45, "appendEntries", 3),
            message(3, 10, "appendEntries"),
            message(4, 50, "requestVote", 0, 3),
        ],
        12,
    );
    assert.deepEqual(
        found.map(({ all }) => all.map(({ id }) => id)),
        [[1, 2], [3], [4]],
    );
    assert.equal(found[0].shown.id, 2);
    assert.equal(found[0].x, 50);
});

test("copies that the leader knows of are called confirmed, and an old term is named", () => {
    const count = (has) => ({ voters: { has, needs: 3, of: 5 }, outgoing: null });
    const leader = {
        role: "leader",
        currentTerm: 4,
        votes: null,
        pending: { entry: { value: "x=2", term: 2 }, acknowledged: count(3), isOfEarlierTerm: true },
    };
    const { rows, pips } = layout.wordsOf(leader, { leader, count: 5 });
    assert.deepEqual(rows[1], ["x=2: 3 of 5 confirmed", true]);
    assert.equal(pips.tail, "but of term 2");
    const candidate = { role: "candidate", currentTerm: 5, votes: count(1) };
    assert.equal(layout.wordsOf(candidate, { leader, count: 5 }).pips.tail, "needs 3");
});

test("while a note asks for a prediction, the words beside the servers do not answer it", () => {
    const count = (has) => ({ voters: { has, needs: 3, of: 5 }, outgoing: null });
    const acknowledged = count(3);
    const pending = { entry: { value: "x=2", term: 2 }, acknowledged, isOfEarlierTerm: true };
    for (const server of [
        { role: "leader", currentTerm: 4, pending },
        { role: "candidate", currentTerm: 5, votes: count(1) },
    ]) {
        const written = (isAsked) => JSON.stringify(layout.wordsOf(server, { count: 5, isAsked }));
        assert.match(written(false), /needs 3|of term 2/);
        assert.doesNotMatch(written(true), /needs 3|"needs":3|of term 2/);
    }
});

test("a candidate whose own vote is not on disk says so", () => {
    const votes = { voters: { has: 0, needs: 3, of: 5 }, outgoing: null };
    const candidate = { role: "candidate", currentTerm: 1, votes, savesOwnVote: true };
    assert.match(layout.wordsOf(candidate, { count: 5 }).rows[1][0], /not on disk yet/);
});

test("a turning point stays until it could be read", () => {
    const turn = { id: 1, headline: "S1 leads term 1", more: "", isTurn: true };
    const step = { id: 2, headline: "S2 votes", more: "", isTurn: false };
    const shown = { sentence: turn, since: 0 };
    assert.equal(layout.nextSentence(shown, step, 100, true).sentence, turn);
    assert.equal(layout.nextSentence(shown, step, 5_000, true).sentence, step);
    assert.equal(layout.nextSentence(shown, { ...turn, id: 3 }, 100, true).sentence.id, 3);
    // A paused cluster shows the very event.
    assert.equal(layout.nextSentence(shown, step, 100, false).sentence, step);
});

test("an event of another cluster replaces the shown one, even at the same place", () => {
    const event = (headline) => ({ id: 1, headline, more: "", isTurn: false });
    const shown = { sentence: event("S1 leads"), since: 0 };
    assert.equal(layout.nextSentence(shown, event("S2 leads"), 9_000, true).sentence.headline, "S2 leads");
    assert.equal(layout.nextSentence(shown, null, 100, true), null);
});

test("when time stops, the turning point of the moment is shown", () => {
    const event = (id, at, isTurn) => ({ id, at, isTurn });
    const story = [event(1, 10, true), event(2, 100, true), event(3, 101, false), event(4, 900, false)];
    const shown = (here, now, isExact) => layout.sentenceOf({ story, here, now, runs: false }, isExact)?.id;
    assert.equal(shown(2, 101, false), 2);
    assert.equal(shown(2, 101, true), 3);
    assert.equal(shown(3, 900, false), 4);
    assert.equal(shown(null, 0, false), undefined);
});

test("while time runs, no turning point is missed between two frames", () => {
    const event = (id, isTurn) => ({ id, at: 10, isTurn });
    const stage = { story: [event(1, true), event(2, true), event(3, false)], here: 2, now: 10, runs: true };
    assert.equal(layout.sentenceOf(stage, false, 1).id, 2);
    assert.equal(layout.sentenceOf(stage, false, 2).id, 3);
    assert.equal(layout.sentenceOf(stage, false, 3).id, 3);
});

test("keys in a note become buttons with words", () => {
    const buttons = (text) => notes.partsOf(text).filter(Array.isArray);
    assert.deepEqual(buttons("`5` `g` starts an election. `Home`, `h`, run."), [
        ["Time out S5", "5 g"],
        ["Back to the start", "Home"],
        ["Heal", "h"],
    ]);
    assert.deepEqual(buttons("`1` `p` `Enter` `:partition 1,2|3`"), [
        ["Cut off S1", "1 p Enter"],
        ["partition 1,2|3", ":partition 1,2|3"],
    ]);
});

test("a server and what happens to it share a button", () => {
    const buttons = notes.partsOf("Press `5`, then `g`: S5 starts an election.").filter(Array.isArray);
    assert.deepEqual(buttons, [["Time out S5", "5 g"]]);
});

test("neighbouring terms have different colours", () => {
    assert.deepEqual([0, 1, 2, 5, 6].map(layout.colour), [0, 1, 2, 5, 1]);
});
