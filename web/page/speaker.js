// The speaker notes of a lecture in a window of their own, as `raft-play notes` shows them in a terminal.
//
// The page itself draws that window, so the notes also work without a server and without a network.

import { make, show } from "dom";

const STYLE = `
:root { color-scheme: light dark; font: 1rem/1.4 system-ui, sans-serif; }
body { margin: 1.2rem; }
h1 { margin: 0; font-size: 1.4rem; font-variant-numeric: tabular-nums; }
h2 { margin: 1.4rem 0 0.2rem; font-size: 0.9rem; font-weight: 400; opacity: 0.75; }
p, ul { margin: 0; white-space: pre-line; }
ul { padding-left: 1em; }
.main { margin-top: 1rem; font-size: 1.7rem; line-height: 1.3; }
.main li + li { margin-top: 0.4em; }
.late { color: light-dark(#b00020, #ff8a80); }`;

/** A page that was loaded again finds the window by this name. The item says that there is one. */
const WINDOW = "raft-play/speaker";

/** The keys that turn the lecture, also if they are pressed in this window. */
const TURNS = { PageDown: "PageDown", ArrowRight: "PageDown", ArrowDown: "PageDown", PageUp: "PageUp", ArrowLeft: "PageUp", ArrowUp: "PageUp" };

/** The latest notes, and the time of the first PgDn. */
let notes = null;
let begun = null;
let paper = null;
/** What the audience sees instead of the lecture, if anything. */
let other = null;

const clock = (seconds) => `${Math.floor(seconds / 60)}:${String(Math.floor(seconds) % 60).padStart(2, "0")}`;

/** The lines below the clock: what the plan says about this scene. */
function planOf(elapsed, ends) {
    if (ends === null) {
        return [];
    }
    const late = elapsed - ends * 60;
    const words = late > 0 ? `${clock(late)} behind the plan` : `This scene ends at ${clock(ends * 60)}`;
    return [make("p", { class: late > 0 && "late" }, words)];
}

function lectureOf(elapsed) {
    const { lecture, scene, place, note, shown, say, next, is_playing, scene_ends } = notes;
    const points = say.length ? [make("ul", { class: "main" }, ...say.map((point) => make("li", {}, point))), make("h2", {}, "The audience reads")] : [];
    return [
        make("p", {}, `${lecture}. Scene ${place.join(" of ")}: ${scene}. Note ${note.join(" of ")}`),
        ...planOf(elapsed, scene_ends),
        ...points,
        make("p", { class: !say.length && "main" }, shown),
        make("h2", {}, is_playing ? "Time is running. PgDn" : "PgDn"),
        make("p", {}, next),
    ];
}

const otherOf = ({ title, text, origin }) => [
    make("p", {}, title),
    make("p", { class: "main" }, text),
    make("h2", {}, origin ? `The way back leads to ${origin}.` : "No lecture is being presented."),
];

function draw() {
    if (!paper || paper.closed || !(notes || other)) {
        return;
    }
    // The user has loaded that window again.
    if (!paper.onkeydown && !prepareWindow()) {
        return;
    }
    const elapsed = begun === null ? 0 : (performance.now() - begun) / 1000;
    const planned = notes?.lecture_ends ? ` of ${notes.lecture_ends}:00` : "";
    paper.document.title = `Speaker notes: ${other?.title ?? notes.lecture}`;
    show(paper.document.body, [notes, other, clock(elapsed)], () => [make("h1", {}, clock(elapsed), planned), ...(other ? otherOf(other) : lectureOf(elapsed))]);
}

/** Takes the notes of the current slide. */
export function setNotes(latest) {
    const isSameLecture = latest.lecture === notes?.lecture;
    notes = latest;
    begun = latest.elapsed_ms === null ? null : ((isSameLecture ? begun : null) ?? performance.now() - latest.elapsed_ms);
    draw();
}

/** Follows the screen if it shows something else than the lecture. Must be called after each frame. */
export function followLab(lab) {
    if (!paper || paper.closed) {
        return;
    }
    const { activity, slide, title, note, course, excursionOrigin } = JSON.parse(lab.view());
    const hasNotes = activity === "lecture" && notes && (!slide || slide.lecture === notes.lecture);
    const text = course?.drill?.question ?? course?.paragraphs.map(({ text }) => text).join("\n") ?? note?.text ?? "";
    other = hasNotes ? null : { title: course?.title ?? title ?? "The playground", text: text.replace(/[`*]/g, ""), origin: excursionOrigin };
    draw();
}

/** Gives the window its style and its keys. Returns false if the browser does not allow it. */
function prepareWindow() {
    try {
        paper.document.head.replaceChildren(make("style", {}, STYLE));
        paper.document.body = paper.document.createElement("body");
    } catch {
        // There is no window, or a sandbox keeps the page out of it.
        paper?.close();
        paper = null;
        return false;
    }
    paper.onkeydown = (event) => {
        if (Object.hasOwn(TURNS, event.key)) {
            event.preventDefault();
            document.body.dispatchEvent(new KeyboardEvent("keydown", { key: TURNS[event.key], bubbles: true }));
        }
    };
    return true;
}

/** Opens the window, or takes over the one that is open. Returns false if the browser does not allow it. */
export function openNotes() {
    paper = open("", WINDOW, "popup,width=620,height=700");
    const isOpen = prepareWindow();
    draw();
    return isOpen;
}

setInterval(draw, 1000);

try {
    if (sessionStorage.getItem(WINDOW)) {
        sessionStorage.removeItem(WINDOW);
        openNotes();
    }
    addEventListener("pagehide", () => {
        if (paper && !paper.closed) {
            sessionStorage.setItem(WINDOW, "open");
            show(paper.document.body, null, () => [make("p", { class: "main" }, "The page is loading, or was closed.")]);
        }
    });
} catch {
    // Without storage, a page that was loaded again can't know of the window.
    addEventListener("pagehide", () => paper?.close());
}
