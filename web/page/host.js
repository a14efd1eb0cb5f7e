// The page's half of the platform: loads the lab, runs its clock, and does what it asks for.
//
// Two views show the same lab. Each registers here:
//
//     import { host } from "host";
//     host.addView("cluster", {
//         element,            // shown while the view is active
//         smooth: true,       // draws at every animation frame while the cluster runs
//         draw(lab) {},       // after each step and each input
//         key(press, target) {},  // optional: a `Press` of keyboard.js; returns true if it was used
//         show() {}, hide() {},   // optional
//         picture() {},       // optional: the text of an SVG file, for `:export`
//     });
//     host.act((lab) => lab.command("crash leader"));   // any input: draws, and wakes the clock
//
// Modules import each other by name. web/pack puts all of them into the import map of index.html.

import { readLink, withPart, writeLink } from "address";
import { copy } from "clipboard";
import { tick } from "clock";
import { make } from "dom";
import { keepFocus } from "focus";
import { pressOf } from "keyboard";
import init, { Lab, captureScreen, linkProblem } from "lab";
import { compiled, showProgress } from "loading";
import { announce } from "news";
import { Opening } from "opening";
import { addressOf, isPicture, pngOf } from "pictures";
import { followLab, setNotes } from "speaker";
import { getTheme } from "theme";
import { addEntry, arrive, forget, keep } from "visits";

const views = new Map();
let active = null;
let lab = null;
let timer = 0;
let frame = 0;
let saying = 0;
/** The recording that plays until the lab is loaded, and the inputs that wait for the lab. */
let opening = null;
const waiting = [];

/** True inside a slide or a web book: `?embed`. */
const isEmbedded = /[?&;]embed\b/.test(location.search);

/** The sign that saving fails. */
const unsaved = document.getElementById("unsaved");

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** The address of the whole page, without what it opens. */
const page = () => location.href.replace(/[?#].*/s, "");

/**
 * Starts a lab with the first meaning of a link that can be opened. Throws a sentence if none can.
 * @param {Pick<import("./address.js").Link, "opens" | "options">} link
 * @param {Partial<import("./visits.js").Screen>} kept
 */
function create({ opens: [open, ...others], options }, kept = {}) {
    try {
        return new Lab(JSON.stringify({ columns: 100, rows: 30, ...options, open, ...kept, files: added(), theme: getTheme(), embedded: isEmbedded }));
    } catch (error) {
        if (!others.length) {
            throw error;
        }
        return create({ opens: others, options }, kept);
    }
}

/** The place of the user's files, until the tab is closed. */
const ADDED = "raft-play/added";
let dropped = null;

/** Names and texts of the files that the user has added in this tab. */
function added() {
    if (dropped) {
        return dropped;
    }
    try {
        return JSON.parse(sessionStorage.getItem(ADDED)) ?? [];
    } catch {
        // Some browsers have no storage for files from disk.
        return [];
    }
}

/** Keeps the user's files, for the case that the page is loaded again. */
function keepFiles(files) {
    dropped = files;
    // Pictures can be too large for the storage.
    for (const kept of [files, files.filter(([name]) => !isPicture(name))]) {
        try {
            sessionStorage.setItem(ADDED, JSON.stringify(kept));
            return;
        } catch {
            // The files work without it, until the page is loaded again.
        }
    }
}

/**
 * Turns to a note, or hides the notes. Returns false if there is no such note. Unless `keepsCluster` is
 * true, a scene shows the cluster of that note.
 */
function turnTo(number, keepsCluster) {
    const shown = () => JSON.parse(lab.view()).note;
    if (number === 0) {
        lab.command("notes hide");
        return true;
    }
    if (!shown()?.nextTurn) {
        return lab.showNote(number, keepsCluster);
    }
    // A slide with a question turns to its answer first.
    for (let left = 2 * shown().of; left > 0 && shown().number < number; left -= 1) {
        lab.key("PageDown", false, false, false);
    }
    return shown().number >= number;
}

/** Keeps the user's work, because the page may be closed, or show something else. */
function leave() {
    if (lab && !isEmbedded) {
        // A lecture's clock counts only the time of ticks.
        advance();
        keep(JSON.parse(captureScreen(lab)));
        lab.leave();
    }
}

/** Opens what the address names. If that fails, a new cluster starts and the page says why. */
function open() {
    leave();
    if (lab?.isUnsaved() && !isEmbedded && !confirm("Your work is not saved. Drop it, and open the other address?")) {
        return;
    }
    const { resume: left, place } = isEmbedded ? {} : arrive();
    const link = readLink(location.hash);
    const { opens, note, view, problems } = link;
    // The address of the course names its step, and that of a quiz its seed.
    const resume = /^(learn|quiz)=/.test(opens[0] ?? "") ? null : left;
    if (!location.hash && readLink(location.search).opens.length) {
        problems.push("The link has ? in place of #. Correct it in the address bar.");
    }
    let next;
    let problem = "";
    try {
        next = create(opening?.continues ? { opens: [], options: { seed: opening.seed } } : link, { resume, place });
    } catch (error) {
        // The name of a file stays as it is.
        problem = `${error}`.replace(/^[a-z](?!\S*\.\w)/, (first) => first.toUpperCase());
        next = create({ opens: [], options: {} });
    }
    lab?.free();
    lab = next;
    const [kind, scene] = opens.at(-1)?.split("=") ?? [];
    const isScene = kind === "scene";
    if (note !== undefined && !problem && !resume && !turnTo(isScene ? Lab.notePosition(scene, note) : note, !isScene)) {
        problems.push(`The link asks for note ${note}, which does not exist.`);
    }
    host.say([problem, linkProblem(lab), ...problems.slice(0, 3)].filter(Boolean).join("\n"));
    if (problem && !isEmbedded) {
        lab.command("pause");
    }
    if (opening?.continues) {
        lab.runTo(opening.now);
    }
    if (!isEmbedded) {
        lab.saveAutomatically();
    }
    if (view || !active || opening) {
        host.show(view);
    }
    active.show?.(lab);
    wake();
}

/** Lets the cluster run up to now. Returns the milliseconds until the next frame, or -1. */
const advance = () => tick(lab, Boolean(active?.smooth) && reducedMotion.matches);

/** Lets the cluster run up to now, and draws. Sleeps until the lab needs the next frame. */
function step() {
    frame = 0;
    const rest = advance();
    serve();
    followAddress();
    unsaved.hidden = !lab.isUnsaved();
    active?.draw(lab);
    followLab(lab);
    keepFocus();
    if (rest < 0) {
        return;
    }
    if (active?.smooth && rest < 50) {
        frame = requestAnimationFrame(step);
    } else {
        timer = setTimeout(wake, rest - 8);
    }
}

/** Keeps the position in a lecture or the course, a quiz's seed, edited logs and the student's name in the address. */
function followAddress() {
    const { hash, href } = location;
    const link = /lecture|learn|quiz|logs|task|rp[23]\./i.test(hash) && readLink(hash);
    const [kind, place] = (link && link.opens[0]?.split("=")) || [];
    if (!["lecture", "share", "learn", "quiz", "logs", "task"].includes(kind)) {
        return;
    }
    const position = Object.fromEntries(JSON.parse(lab.position()));
    const name = ["learn", "quiz"].find((name) => name in position) ?? kind;
    const replace = (fragment) => history.replaceState(history.state, "", href.split("#")[0] + fragment.replace(/^#$/, ""));
    if (kind === "lecture" || kind === "share") {
        // Some clickers reload the page. The lecture goes on where it was.
        if (position[kind] && position.from !== link.options.from?.join(".").concat(link.options.played ? "a" : "")) {
            replace(withPart(hash, "from", position.from ?? null));
        }
    } else if ((kind === "learn" || kind === "quiz") && (name !== kind || position[name] !== place)) {
        forget();
        replace(withPart(withPart(hash, kind, null), name, position[name] ?? null));
    } else if (kind === "logs" && position.logs && position.logs.replaceAll(" / ", "/") !== place && JSON.parse(lab.view()).open?.entry !== undefined) {
        forget();
        replace(withPart(withPart(hash, "possible", null), "logs", position.logs));
    } else if (kind === "task") {
        const student = JSON.parse(lab.view()).task?.student;
        const named = student && student !== link.options.student ? withPart(hash, "student", student) : hash;
        if (named !== hash) {
            forget();
            replace(named);
        }
    }
}

/** Plays the recording, until the lab is loaded or the user has done something. */
function play(at) {
    if (opening && !waiting.length) {
        opening.play(at);
        active.draw(opening);
        requestAnimationFrame(play);
    }
}

/** Shows the recording. If the address opens something else, it only passes the time. */
function begin() {
    const { hash } = location;
    const isResumed = !isEmbedded && arrive().resume !== null;
    opening = new Opening();
    opening.continues = hash.length < 2 && !isResumed;
    addEventListener("hashchange", () => opening?.outdate(), { once: true });

    // The playground would confuse a student who expects the course.
    const [opens = ""] = readLink(hash).opens;
    if (opens === "learn=") {
        opening.showCourse();
    } else if (/^(learn|quiz)=/.test(opens)) {
        return;
    }

    const reveal = () => {
        if (!opening) {
            return;
        }
        host.show("cluster");
        active.element.inert = !opening.takesInput;
        document.documentElement.dataset.opening = "";
        active.draw(opening);
        if (!reducedMotion.matches) {
            requestAnimationFrame(play);
        }
    };
    // On a fast line, another cluster would only flash.
    setTimeout(reveal, opening.continues ? 0 : 700);
}

/** Lets the lab take over from the recording. */
function takeOver() {
    views.get("cluster").element.inert = false;
    open();
    opening = null;
    delete document.documentElement.dataset.opening;
    for (const input of [() => {}, ...waiting.splice(0)]) {
        input();
        active.draw(lab);
    }
}

function wake() {
    if (!lab) {
        return;
    }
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

/** Copies a link to this page, and says who can open it. */
async function copyLink(fragment) {
    const link = page() + fragment;
    const isCopied = await copy(link);
    if (isCopied && location.protocol === "file:") {
        host.say("Link copied, but it works only on this computer. For students, put this page on a web server and share from there. Or hand out this page's file, with your lecture or a file from “Save …”.");
    } else if (isCopied) {
        host.say("Link copied", 3000);
    } else {
        host.say("The browser does not let this page copy. Copy the link from here:");
        const field = make("input", { readonly: true, value: link, "aria-label": "Link" });
        field.addEventListener("click", (event) => event.stopPropagation());
        field.addEventListener("keydown", ({ key }) => key === "Escape" && host.say(""));
        document.getElementById("says").append(field);
        field.focus();
        field.select();
    }
}

const requests = {
    async copy({ code, isLesson }) {
        const { title, note } = JSON.parse(lab.view());
        const { from } = Object.fromEntries(JSON.parse(lab.position()));
        const place = isLesson ? from && `&from=${from}` : title !== null && `&note=${note?.number ?? 0}`;
        await copyLink(`#share=${code}${place || ""}`);
    },

    link: ({ address }) => copyLink(writeLink(address)),

    download({ name, text }) {
        const link = document.createElement("a");
        link.href = URL.createObjectURL(new Blob([text]));
        link.download = name;
        link.click();
        setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
        if (window !== parent && origin === "null") {
            // A sandbox can refuse a download without an error.
            host.say("If no download starts, press “Share” and open the link in a new tab.", 8000);
        }
    },

    async export({ name, text }) {
        const svg = active.picture?.() ?? text;
        requests.download({ name, text: /\.png$/i.test(name) ? await pngOf(svg) : svg });
    },

    open() {
        const input = document.createElement("input");
        input.type = "file";
        input.accept = ".ron,.md,.markdown,.qmd,.png,.jpg,.jpeg,.gif,.webp,.svg";
        input.multiple = true;
        input.addEventListener("change", () => openFiles([...input.files]));
        input.click();
    },

    navigate({ address: parameters, left }) {
        // In a frame, Back belongs to the slides around it.
        if (!isEmbedded) {
            const { view } = readLink(location.hash);
            keep(left);
            addEntry(writeLink(view ? [...parameters, ["view", view]] : parameters), JSON.parse(lab.view()).excursionOrigin);
        }
    },

    speak({ notes }) {
        setNotes(notes);
    },
};

/** The encodings that a file announces with its first two bytes. */
const ENCODINGS_BY_MARK = new Map([
    ["255,254", "utf-16le"],
    ["254,255", "utf-16be"],
]);

/**
 * Decodes a file as the terminal does: UTF-8, or UTF-16 with a byte order mark.
 * @param {File} file
 * @returns {Promise<string>}
 * @throws {Error} with a message for the user, if the file is not such a text
 */
async function decodeFile(file) {
    const bytes = new Uint8Array(await file.arrayBuffer());
    const encoding = ENCODINGS_BY_MARK.get(bytes.subarray(0, 2).join()) ?? "utf-8";
    try {
        const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
        if (!text.includes("\0")) {
            return text;
        }
    } catch {
        // The decoder's error has no position, so the line is found below.
    }

    const [validStart] = (await file.text()).split(/[\0\ufffd]/, 1);
    const line = validStart.split(/\r*\n|\r/).length;
    throw new Error(`${file.name}: line ${line} is not text in UTF-8. Save the file again, and choose the encoding UTF-8.`);
}

/**
 * Opens a file from the user's computer. Several files are a lecture and its scenes.
 * @param {File[]} files
 */
async function openFiles(files) {
    let texts;
    try {
        texts = await Promise.all(files.map((file) => (isPicture(file.name) ? addressOf(file) : decodeFile(file))));
    } catch (error) {
        host.say(error.message);
        return;
    }
    const read = files.map(({ name }, place) => [name, texts[place]]);
    if (files.length && files.every(({ name }) => isPicture(name))) {
        addPictures(read);
        return;
    }
    host.act((lab) => {
        const lectures = read.map(([name, text]) => lab.addFile(name, text));
        const first = files[Math.max(0, lectures.indexOf(true))];
        const message = first ? lab.openFile(first.name) : "";
        // It names the line, so it stays until the user has corrected the file.
        host.say(lab.isError() ? message : "");
        if (!lab.isError()) {
            // A save or a solution must not displace the files of the lecture.
            const others = lectures.includes(true) ? [] : added().filter(([name]) => !files.some((file) => file.name === name));
            keepFiles([...others, ...read]);
        }
    });
}

/** Opens the current lesson again, with more of its pictures. */
function addPictures(pictures) {
    if (host.defers(() => addPictures(pictures))) {
        return;
    }
    if (!added().some(([name]) => name === Object.fromEntries(JSON.parse(lab.position())).lecture)) {
        host.say("Pictures belong to a lecture. Drop them together with its file.");
        return;
    }
    keepFiles([...added(), ...pictures]);
    open();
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
            const hasFocus = document.activeElement.matches("[title=v]:focus-visible");
            active?.hide?.();
            for (const view of views.values()) {
                view.element.hidden = view !== next;
            }
            active = next;
            active.show?.(lab);
            if (hasFocus) {
                next.element.querySelector("[title=v], footer [data-page=more]")?.focus();
            }
        }
        wake();
    },

    /** Shows the next view. */
    turn() {
        const names = [...views.keys()];
        const now = names.findIndex((name) => views.get(name) === active);
        host.show(names[(now + 1) % names.length]);
    },

    /** Returns true if the lab is not loaded yet. Then `retry` runs when it is. */
    defers(retry) {
        if (!lab) {
            waiting.push(retry);
            showProgress("Loading. Your action follows …");
        }
        return !lab;
    },

    /** Runs an input on the lab. Returns what it returns, or nothing if the input must wait for the lab. */
    act(input) {
        if (host.defers(() => host.act(input))) {
            return undefined;
        }
        if (!frame) {
            // The time that the lab has slept must not count against the message of this input.
            advance();
        }
        const result = input(lab);
        serve();
        wake();
        return result;
    },

    /** Shows a sentence from the page itself for some time, or until the next one. "" hides it. */
    say(sentence, milliseconds) {
        const place = document.getElementById("says");
        if (sentence !== place.textContent) {
            announce(sentence);
        }
        place.classList.toggle("stays", !milliseconds);
        place.textContent = sentence;
        place.hidden = sentence === "";
        clearTimeout(saying);
        if (milliseconds) {
            saying = setTimeout(() => host.say(""), milliseconds);
        }
    },

    wake,
    page,
};

const isLecture = () => Boolean(JSON.parse(lab.view()).note?.nextTurn);

/** Starts the page. All views are registered. */
export async function start() {
    begin();
    const early = (event) => {
        const isOfPage = event.key.length === 1 && !event.ctrlKey && !event.altKey && !event.metaKey;
        if (isOfPage && opening.takesInput && !event.defaultPrevented && !event.target.closest("button")) {
            host.defers(() => document.body.dispatchEvent(new KeyboardEvent("keydown", event)));
        }
    };
    addEventListener("keydown", early);
    await init({ module_or_path: await compiled() });
    removeEventListener("keydown", early);
    reducedMotion.addEventListener("change", wake);
    addEventListener("popstate", open);
    addEventListener("pagehide", leave);
    addEventListener("beforeunload", (event) => {
        leave();
        if (!isEmbedded && lab.isUnsaved()) {
            // The browser asks the user.
            event.preventDefault();
        }
    });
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
        // A slider needs only the keys that move it.
        const isSlider = event.target.matches?.("[type=range]");
        const isOfField = isSlider ? /^(Arrow|Page|Home|End)/.test(event.key) : event.target.matches?.("input, textarea");
        if (event.metaKey || event.defaultPrevented || (!isClicker && isOfField)) {
            return;
        }
        const press = pressOf(event, lab.types());
        if (press.ctrlKey && press.altKey) {
            // A shortcut of the system. The lab would take it for AltGr.
            return;
        }
        if (press.key === "v" && !press.ctrlKey && !press.altKey && !lab.types()) {
            host.turn();
            event.preventDefault();
        } else if (active?.key?.(press, event.target)) {
            event.preventDefault();
        }
    });
    document.getElementById("says").addEventListener("click", () => host.say(""));
    takeOver();
    document.getElementById("loading").hidden = true;
    document.documentElement.dataset.ready = "";
}
