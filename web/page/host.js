// The page's half of the platform: loads the lab, runs its clock, and does what it asks for.
//
// Two views show the same lab. Each registers here:
//
//     import { host } from "host";
//     host.addView("cluster", {
//         element,            // shown while the view is active
//         smooth: true,       // draws at every animation frame while the cluster runs
//         draw(lab) {},       // after each step and each input
//         key(event) {},      // optional: a key press; returns true if it was used
//         show() {}, hide() {},   // optional
//     });
//     host.act((lab) => lab.command("crash leader"));   // any input: draws, and wakes the clock
//
// Modules import each other by name through the import map of index.html, so that the build can put
// all of them into one file.

import init, { Lab } from "lab";
import { setNotes } from "speaker";
import { arrive, keep } from "visits";

const views = new Map();
let active = null;
let lab = null;
let timer = 0;
let frame = 0;
let saying = 0;

/** True inside a slide or a web book: `?embed`. */
const isEmbedded = new URLSearchParams(location.search).has("embed");

/** The address of the whole page, without what it opens. */
const page = () => location.href.replace(/[?#].*/s, "");

/**
 * What the address asks for: `#scene=figure-8`, `#lecture=45-minutes`, `#share=rp1.…`, or
 * `#nodes=3&seed=42`. After that,
 * `&note=2` turns to a note, `&note=0` hides them, and `&view=text` opens the text screen. A lecture
 * begins with its third scene at `&from=3`, and with the second note of that scene at `&from=3.2`.
 */
function address() {
    const parameters = new URLSearchParams(location.hash.slice(1));
    const opens = ["scene", "lecture", "share"].find((name) => parameters.has(name));
    const number = (name) => {
        const value = parameters.get(name);
        return /^\d{1,15}$/.test(value ?? "") ? Number(value) : null;
    };
    const [, scene, first] = /^(\d{1,3})(?:\.(\d{1,3}))?$/.exec(parameters.get("from")) ?? [];
    return {
        open: opens ? `${opens}=${parameters.get(opens)}` : null,
        seed: number("seed"),
        nodes: number("nodes"),
        note: number("note"),
        from: scene ? [Number(scene), Number(first ?? 1)] : null,
        view: parameters.get("view"),
    };
}

const isDark = () => matchMedia("(prefers-color-scheme: dark)").matches;

function create({ open, seed, nodes, from }, resume = null) {
    const theme = isDark() ? "dark" : "light";
    return new Lab(JSON.stringify({ columns: 100, rows: 30, seed, nodes, open, from, resume, files: added(), theme }));
}

/** The place of the user's files, until the tab is closed. */
const ADDED = "raft-play/added";

/** Names and texts of the files that the user has added in this tab. */
function added() {
    try {
        return JSON.parse(sessionStorage.getItem(ADDED)) ?? [];
    } catch {
        // Some browsers have no storage for files from disk.
        return [];
    }
}

/** Keeps the files of a lecture, for the case that the page is loaded again. */
function keepLecture(files) {
    try {
        sessionStorage.setItem(ADDED, JSON.stringify(files));
    } catch {
        // The lecture works without it.
    }
}

/** Turns to a note of the scene, or hides the notes. */
function turnTo(number) {
    const shown = () => JSON.parse(lab.view()).note;
    if (number === 0) {
        lab.command("notes hide");
        return;
    }
    // A note with a question turns to its answer first.
    for (let left = 2 * (shown()?.of ?? 0); left > 0 && shown().number < number; left -= 1) {
        lab.key("PageDown", false, false, false);
    }
}

/** Keeps the user's work, because the page may be closed, or show something else. */
function leave() {
    if (lab && !isEmbedded) {
        keep(lab.changedRun());
        lab.leave();
    }
}

/** Opens what the address names. If that fails, a new cluster starts and the page says why. */
function open() {
    leave();
    const resume = isEmbedded ? null : arrive();
    let next;
    let problem = "";
    try {
        next = create(address(), resume);
    } catch (error) {
        // The name of a file stays as it is.
        problem = `${error}`.replace(/^[a-z](?!\S*\.\w)/, (first) => first.toUpperCase());
        next = create({});
    }
    lab?.free();
    lab = next;
    host.say(problem);
    const { view, note, ...begins } = address();
    if (note !== null && !problem && !resume) {
        turnTo(note);
    }
    const isNamed = Object.values(begins).some((value) => value !== null);
    if (((!isNamed && !resume) || problem) && !isEmbedded) {
        // A visitor reads what this is before the first election is over.
        lab.command("pause");
    }
    if (!isEmbedded) {
        lab.saveAutomatically();
    }
    if (view || !active) {
        host.show(view);
    }
    active.show?.(lab);
    wake();
}

/** Lets the cluster run up to now, and draws. Sleeps until the lab needs the next frame. */
function step() {
    frame = 0;
    const rest = lab.tick(performance.now());
    serve();
    active?.draw(lab);
    if (rest < 0) {
        return;
    }
    if (active?.smooth && rest < 50) {
        frame = requestAnimationFrame(step);
    } else {
        timer = setTimeout(wake, rest - 8);
    }
}

function wake() {
    clearTimeout(timer);
    frame ||= requestAnimationFrame(step);
}

/** Does what the lab asks for. */
function serve() {
    for (let request = lab.takeRequest(); request; request = lab.takeRequest()) {
        const { kind, ...what } = JSON.parse(request);
        requests[kind](what);
    }
}

const requests = {
    copy({ code }) {
        const { title, note } = JSON.parse(lab.view());
        const link = `${page()}#share=${code}${title === null ? "" : `&note=${note?.number ?? 0}`}`;
        // Browsers offer the clipboard only to pages with HTTPS, and a lecture hall may have none.
        const failed = () => {
            history.replaceState(history.state, "", link);
            host.say("The address of this page is the link now. Copy it from there.", 8000);
        };
        const copied = navigator.clipboard?.writeText(link) ?? Promise.reject();
        copied.then(() => host.say("Link copied", 3000), failed);
    },

    download({ name, text }) {
        const link = document.createElement("a");
        link.href = URL.createObjectURL(new Blob([text]));
        link.download = name;
        link.click();
        setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
    },

    open() {
        const input = document.createElement("input");
        input.type = "file";
        input.accept = ".ron";
        input.multiple = true;
        input.addEventListener("change", () => openFiles([...input.files]));
        input.click();
    },

    navigate({ address: parameters, left }) {
        // In a frame, Back belongs to the slides around it.
        if (!isEmbedded) {
            const { view } = address();
            keep(left);
            history.pushState(null, "", `#${new URLSearchParams(view ? [...parameters, ["view", view]] : parameters)}`);
            arrive();
        }
    },

    speak({ notes }) {
        setNotes(notes);
        const parameters = new URLSearchParams(location.hash.slice(1));
        if (parameters.has("lecture")) {
            // Some clickers reload the page. The lecture goes on where it was.
            parameters.set("from", [notes.place[0], notes.note[0]].join("."));
            history.replaceState(history.state, "", `#${decodeURIComponent(parameters)}`);
        }
    },
};

/**
 * Decodes a file as the terminal does.
 * @param {File} file
 * @returns {Promise<string>}
 */
async function textOf(file) {
    const bytes = new Uint8Array(await file.arrayBuffer());
    const [first, second] = bytes;
    const isLittle = (first === 0xff && second === 0xfe) || second === 0;
    const isBig = (first === 0xfe && second === 0xff) || first === 0;
    const text = new TextDecoder(isLittle ? "utf-16le" : isBig ? "utf-16be" : "utf-8").decode(bytes);
    const isOfWindows = text.includes("\ufffd") && !/[\u0080-\ufffc]/.test(text);
    return isOfWindows ? new TextDecoder("windows-1252").decode(bytes) : text;
}

/** Opens a file from the user's computer. Several files are a lecture and its scenes. */
async function openFiles(files) {
    const texts = await Promise.all(files.map(textOf));
    host.act((lab) => {
        const read = files.map(({ name }, place) => [name, texts[place]]);
        const lectures = read.map(([name, text]) => lab.addFile(name, text));
        const first = files[Math.max(0, lectures.indexOf(true))];
        const message = first ? lab.openFile(first.name) : "";
        // It names the line, so it stays until the user has corrected the file.
        host.say(lab.isError() ? message : "");
        if (lectures.includes(true) && !lab.isError()) {
            keepLecture(read);
        }
    });
}

export const host = {
    addView(name, view) {
        views.set(name, view);
        view.element.hidden = true;
    },

    /** Shows a view by its name. */
    show(name) {
        const next = views.get(name) ?? [...views.values()][0];
        if (next !== active) {
            active?.hide?.();
            for (const view of views.values()) {
                view.element.hidden = view !== next;
            }
            active = next;
            active.show?.(lab);
        }
        wake();
    },

    /** Shows the next view. */
    turn() {
        const names = [...views.keys()];
        const now = names.findIndex((name) => views.get(name) === active);
        host.show(names[(now + 1) % names.length]);
    },

    /** Runs an input on the lab. Returns what it returns. */
    act(input) {
        const result = input(lab);
        serve();
        wake();
        return result;
    },

    /** Shows a sentence from the page itself for some time, or until the next one. "" hides it. */
    say(sentence, milliseconds) {
        const place = document.getElementById("says");
        place.classList.toggle("stays", !milliseconds);
        place.textContent = sentence;
        place.hidden = sentence === "";
        clearTimeout(saying);
        if (milliseconds) {
            saying = setTimeout(() => host.say(""), milliseconds);
        }
    },

    isEmbedded,
};

/** The compiled lab: from the page itself if it is a single file, else from beside it. */
function compiled() {
    const packed = document.getElementById("wasm")?.textContent;
    if (!packed) {
        return new URL("lab_bg.wasm", document.baseURI);
    }
    const bytes = Uint8Array.from(atob(packed.trim()), (letter) => letter.charCodeAt(0));
    const unpacked = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
    return new Response(unpacked, { headers: { "content-type": "application/wasm" } });
}

const isLecture = () => Boolean(JSON.parse(lab.view()).note?.nextTurn);

/** Starts the page. All views are registered. */
export async function start() {
    await init({ module_or_path: compiled() });
    open();
    addEventListener("popstate", open);
    addEventListener("pagehide", leave);
    // Phones end a hidden page without another event.
    addEventListener("visibilitychange", () => {
        if (document.hidden) {
            leave();
        }
    });
    addEventListener("dragover", (event) => {
        event.preventDefault();
        // The browser repeats this event until the file is dropped or leaves.
        host.say("Drop the file to open it", 500);
    });
    addEventListener("drop", (event) => {
        event.preventDefault();
        host.say("");
        openFiles([...event.dataTransfer.files]);
    });
    addEventListener("keydown", (event) => {
        const isClicker = ["PageDown", "PageUp", "F5"].includes(event.key) && isLecture();
        if (event.key === "F5" && isClicker) {
            // With this key, a clicker starts a presentation.
            document.documentElement.requestFullscreen?.().catch(() => {});
            event.preventDefault();
            return;
        }
        if (event.metaKey || (!isClicker && event.target.closest?.("input, textarea, select, dialog"))) {
            return;
        }
        if (event.key === "v" && !event.ctrlKey && !event.altKey && !lab.types()) {
            host.turn();
            event.preventDefault();
        } else if (active?.key?.(event)) {
            event.preventDefault();
        }
    });
    document.getElementById("says").addEventListener("click", () => host.say(""));
    document.documentElement.toggleAttribute("data-embed", isEmbedded);
    document.documentElement.dataset.ready = "";
}
