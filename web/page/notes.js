// The notes of a scene. Their keys become buttons, because a page may have no keyboard.

import { make, show } from "dom";
import { serverName } from "names";

/** What the keys of a note do, in one or two words. */
const LABELS = {
    C: "Power cut",
    End: "To the end",
    Home: "Back to the start",
    Space: "▶\ufe0e",
    N: "Type a value",
    T: "Spread timers",
    c: "Crash",
    f: "Freeze",
    g: "Timer",
    h: "Heal",
    n: "Write",
    p: "Partition",
    "p Enter": "Cut off",
    r: "Restart",
    t: "Expire together",
    "↑": "Previous event",
    "↓": "Next event",
};

/** The same for a certain server. */
const LABELS_OF = {
    C: (server) => `Cut the power of ${server}`,
    "p Enter": (server) => `Cut off ${server}`,
    g: (server) => `Timer of ${server}`,
    n: (server) => `Write to ${server}`,
};

/** A message of the program for this page. The name of a file stays as it is. */
export const wordsOfPage = (message) => message.replace(/^[a-z](?!\S*\.\w+:)/, (first) => first.toUpperCase());

/** The label of a button for these keys: `5 g` is "Timer of S5", and `:lease on` is "lease on". */
export function labelOf(words) {
    if (words.startsWith(":")) {
        return words.slice(1);
    }
    const [, id, keys] = words.match(/^(?:(\d) )?(.*)$/s);
    const label = LABELS[keys];
    if (!label) {
        return words;
    }
    return id ? (LABELS_OF[keys]?.(serverName(id)) ?? `${label} ${serverName(id)}`) : label;
}

/**
 * The texts of a note and its buttons, `[label, keys]`. A digit selects a server for the next key, and
 * Enter confirms the last one, so these share a button.
 */
export function partsOf(text) {
    const joined = text.replace(/(?<=`\d)`(?: |, then )`(?=[^\d:])|` `(?=Enter`)/g, " ");
    return joined.split("`").map((part, place) => {
        if (place % 2 === 0) {
            return part;
        }
        return [labelOf(part), part];
    });
}

/** The button of a lecture or a scene. It does what `PgDn` does next: `NextTurn` in crates/screen/src/activity/playback.rs. */
const NEXT_TURNS = { skip: "Skip ›", answer: "Answer", note: "Next ›", scene: "Next scene ›", lecture: "Back to the lecture" };

/**
 * Returns e.g. `7.2 · part 7 of 34`. A deck has no parts, and shows `3 / 12`.
 * @param {{ labels: string[], parts: number[] | null }} slide
 */
const formatSlideNumber = ({ labels, parts }) => (parts ? `${labels[0]} · part ${parts.join(" of ")}` : labels.join(" / "));

const placeOf = (slide) => `${formatSlideNumber(slide)}${slide.lecture === slide.title ? "" : ` · ${slide.lecture}`}`;

/** The label of the button that goes on, or `undefined` if there is none. */
function forward({ number, of, asks, waits, nextTurn }, isNew, runs) {
    if (nextTurn) {
        return NEXT_TURNS[nextTurn];
    }
    if (asks) {
        return "Answer";
    }
    if (number === of) {
        return undefined;
    }
    if (!waits || !isNew) {
        return "Next ›";
    }
    // While time runs, the next note appears by itself. Earlier, it would tell what has not happened yet.
    return runs ? undefined : "Skip ›";
}

/** Shows a note, or hides the element if there is none. `runs` is true while time runs. */
export function drawNote(element, note, { runs, now, story, here, slide, noteTurn, activity }) {
    element.hidden = !note;
    element.classList.toggle("large", Boolean(note?.isLarge));
    // Who turns back has run the cluster before.
    const isNew = !note || note.number === 1 || note.number >= element.reached;
    element.reached = isNew ? (note?.number ?? 1) : element.reached;
    // In a task, notes play nothing. The next one tells what has happened, so the user should run the cluster first.
    const isToRun = Boolean(activity === "task" && isNew && note?.waits && !note.asks && !runs);
    const nextTurn = slide?.version && note?.nextTurn === "scene" ? "note" : (note?.nextTurn ?? noteTurn);
    const next = note && forward({ ...note, nextTurn }, isNew, runs);
    const event = story[here]?.id;
    if (note && (element.text !== note.text || now <= element.begins)) {
        element.text = note.text;
        element.begins = now;
        element.event = event;
    }
    // The cluster has gone on without what the note describes.
    const isPast = Boolean(note && !note.waits && !note.nextTurn && note.number < note.of && event !== element.event);
    show(element, [note, isToRun, next, isPast, slide], () => {
        if (!note) {
            return [];
        }
        const { text, number, of } = note;
        const button = (label, keys, more) => make("button", { "data-do": keys, ...more }, label);
        // The choices for a vote in the hall stand in the second line. Each stays in one piece.
        const [question, line = ""] = text.split(/\n(?=A\) )/);
        const votes = line.split(/ {2,}/).flatMap((choice, place) => (choice ? [place ? " " : "\n", make("span", { class: "vote" }, choice)] : []));
        const parts = partsOf(question).map((part) =>
            Array.isArray(part) ? button(...part, { class: "inline" }) : part,
        );
        const turns = [
            // In a lecture, this also goes back to the scene before.
            (number > 1 || note.nextTurn) && button("‹", "PgUp", { "aria-label": "Previous note" }),
            isPast && make("button", { "data-at": element.begins }, "Back to this note"),
            isToRun && button("▶\ufe0e Run", "Space", { class: "main" }),
            next && button(next, "PgDn"),
            button("✕", ":notes hide", { "aria-label": "Hide the notes" }),
        ];
        return [
            ...(slide?.version ? [] : [make("p", {}, ...parts, ...votes)]),
            make("div", { class: "turns" }, make("small", {}, slide?.version ? placeOf(slide) : slide ? formatSlideNumber(slide) : `${number}/${of}`), ...turns.filter(Boolean)),
        ];
    });
}
