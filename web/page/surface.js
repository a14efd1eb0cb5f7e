// The graphical view, with which the page opens. It draws `lab.view()`, and passes input to the program.
// The picture and the verbs are the same for all activities. Only the side panel and the headline differ.

/** @import { Press } from "./keyboard.js" */
/** @import { Verdict } from "./possible.js" */
/** @import { Host, Lab, Stage } from "./stage.js" */

import { Board } from "board";
import { Branches } from "branches";
import { CoursePanel } from "course";
import { Deck, printPage } from "deck";
import { drawDescription } from "description";
import { Dialog } from "dialog";
import { perform, say, set, show } from "dom";
import { EDIT_HINT, drawEditor, isEditing } from "editor";
import { drawFields } from "fields";
import { listen } from "gestures";
import { drawHeadline, drawPrompt, headlineOf } from "headline";
import { drawHint, wantedVerb } from "hints";
import { huesOf } from "hues";
import { Inspector } from "inspector";
import { endExcursion, layOutSlides, lookUp, openSearch, pickIslands, printable } from "lab";
import { drawDrill } from "drill";
import { drawMembers } from "members";
import { openManual } from "manual";
import { More } from "more";
import { useNames } from "names";
import { narrate } from "narration";
import { announceNew } from "news";
import { drawNote, wordsOfPage } from "notes";
import { ask, drawVerdict, verdictOf } from "possible";
import { allRules, switchOf } from "rules";
import { textOf } from "sentence";
import { slideOf } from "slide";
import { openNotes } from "speaker";
import { drawPlaces, drawSafety, drawSettings, drawWayBack } from "status";
import { Story } from "story";
import { drawTable } from "table";
import { TaskPanel } from "task";
import { toggleTheme } from "theme";
import { Timeline } from "timeline";
import { drawVerbs } from "verbs";
import { findExcursion } from "visits";

const PAPER = "https://raft.github.io/raft.pdf";

/** While time runs, the texts for screen readers change only after this many milliseconds. */
const TABLE_PAUSE = 1000;

/** Selects a panel or a list that takes the place of the side. */
const OPEN_PANEL = ".side > :is(.prompt:not(.bad), .editor, .verdict, .fields, .details):not([hidden]), :is(.more, .dialog):not([hidden])";

const MARKUP = `
<header class="head">
    <b>raft-play</b><button data-page="back" class="way-back main" hidden></button><nav class="places" aria-label="Places"></nav>
    <div class="progress" hidden></div><span class="safety"></span><button data-do="y" class="share">Share</button>
    <button data-page="search" class="search" aria-label="Search" title="Search">
        <svg viewBox="0 0 16 16" aria-hidden="true"><circle cx="6.5" cy="6.5" r="4.5"/><path d="m10 10 4.5 4.5"/></svg></button>
</header>
<h2 class="slide-title" hidden></h2>
<section class="stage pane" aria-label="Cluster" tabindex="-1" data-home>
    <h1></h1>
    <section class="course" aria-label="Step" tabindex="-1" data-home hidden></section>
    <div class="board"><svg role="group" aria-label="Servers" translate="no"></svg></div>
    <div class="members" tabindex="0" hidden></div>
    <div class="settings" hidden></div>
    <ul class="description for-screen-readers" aria-label="The picture"></ul>
    <div class="table for-screen-readers"></div>
</section>
<div class="side pane">
    <section class="welcome card" aria-label="Welcome" hidden><p></p>
        <button data-do=":learn" class="link">Learn Raft from nothing</button></section>
    <section class="prompt card" aria-label="Question" hidden></section>
    <section class="editor" aria-label="Edit the logs" hidden></section>
    <section class="verdict card" aria-label="Answer" hidden></section>
    <section class="scene" aria-label="Note" hidden><h2></h2><div class="slide-text" hidden></div>
        <div class="note card"></div></section>
    <section class="task" aria-label="Task" tabindex="-1" hidden></section>
    <section class="puzzle" aria-label="Goal" hidden></section>
    <section class="broken" aria-label="Rules that are off" hidden></section>
    <section class="story" aria-label="Story"><h2>Story</h2></section>
    <p class="hint"></p>
    <section class="fields" aria-label="State" tabindex="0" hidden></section>
    <section class="details" aria-label="Details" hidden></section>
</div>
<section class="drill pane" aria-label="You are the server" tabindex="-1" data-home hidden></section>
<footer><div class="verbs" role="group" aria-label="Verbs"></div><div class="timeline"></div>
    <nav class="others" aria-label="Course" hidden></nav></footer>
<section class="more pane" aria-label="More" tabindex="-1" hidden></section>
<div class="dialog pane" role="dialog" tabindex="-1" hidden></div>
<div class="dialog lists pane" role="dialog" tabindex="-1" hidden></div>
<section class="branches pane" aria-label="Two branches" hidden></section>
<p class="toast" hidden></p>`;

export class Surface {
    /** The host draws this view at each animation frame while the cluster runs. */
    smooth = true;
    element;
    #host;
    /** The moment on the screen. The host draws before it passes any input. */
    #stage = /** @type {Stage} */ (/** @type {unknown} */ (null));
    /** What the program has found possible or impossible. In the editor, it stays until the logs change. @type {Verdict | null} */
    #verdict = null;
    /** The logs that the verdict is about. */
    #judgedLogs = "";
    #frame = 0;
    #tableDue = 0;
    /** Counts the inputs that the program has used. Each ends its message, so one that follows is new. */
    #inputs = 0;
    #still = matchMedia("(prefers-reduced-motion: reduce)");
    #svg;
    #board;
    #inspector;
    #story;
    #timeline;
    #more;
    #dialog;
    #branches;
    #course;
    #task;
    #deck;

    /**
     * @param {HTMLElement} element
     * @param {Host} host
     */
    constructor(element, host) {
        this.element = element;
        this.#host = host;
        element.innerHTML = MARKUP;

        this.#svg = /** @type {SVGSVGElement} */ (element.querySelector(".board svg"));
        this.#board = new Board(this.#svg);
        this.#inspector = new Inspector(this.#find(".details"), host, () => this.#stage);
        this.#story = new Story(this.#find(".story"));
        this.#timeline = new Timeline(this.#find(".timeline"), host);
        this.#more = new More(this.#find(".more"), () => this.#redraw());
        this.#dialog = new Dialog(this.#find(".dialog"), host);
        this.#branches = new Branches(this.#find(".branches"), () => this.#redraw());
        this.#course = new CoursePanel((selector) => this.#find(selector), host);
        this.#task = new TaskPanel(this.#find(".task"), host);
        this.#deck = new Deck(element, this.#find(".slide-title"), this.#find(".slide-text"));

        const change = () => {
            this.#paintBoard();
            this.#redraw();
        };
        const { reactions } = this.#inspector;
        /** @param {number} id */
        const message = (id) => {
            // The list would cover the buttons for the message.
            this.#more.shows = null;
            reactions.message(id);
        };
        listen(this.#svg, this.#board, { ...reactions, message, change });
        element.addEventListener("click", (event) => this.#click(event));
        // Sizes are read when they change, never in a frame: that would lay out the page twice.
        new ResizeObserver(() => this.#measure()).observe(this.#find(".board"));
    }

    /** @param {string} selector */
    #find(selector) {
        return /** @type {HTMLElement} */ (this.element.querySelector(selector));
    }

    #measure() {
        const { clientWidth, clientHeight } = this.#find(".board");
        this.#board.resize(clientWidth, clientHeight, Number.parseFloat(getComputedStyle(this.element).fontSize));
        if (this.#stage) {
            this.#paintBoard();
        }
    }

    /** Draws the same moment again. The logs may need other columns from the program. */
    #redraw() {
        this.#host.wake();
    }

    /** @param {MouseEvent} event */
    #click(event) {
        const button = /** @type {Element} */ (event.target).closest("button");
        if (button && !this.#host.defers(() => this.#press(button))) {
            this.#press(button);
        }

        // Otherwise the next press of the space bar would press this button again.
        if (event.detail > 0) {
            button?.blur();
        }
    }

    /** @param {HTMLElement} button */
    #press(button) {
        const { verb, do: words, go, key, page, at, ask: question, visit, opens } = button.dataset;
        if (button.closest(".more") && (words || question || opens)) {
            this.#more.shows = null;
        }
        if (verb) {
            this.#use(verb);
        } else if (question) {
            this.#ask(question);
        } else if (opens) {
            this.#inputs += 1;
            this.#host.act((lab) => lookUp(lab, opens));
        } else if (key) {
            this.#inputs += 1;
            this.#host.act((lab) => perform(lab, key));
        } else if (words || go) {
            this.#do(words ?? go ?? "");
        } else if (visit) {
            this.#host.act((lab) => lab.why(Number(visit)));
        } else if (at) {
            this.#host.act((lab) => lab.seek(Number(at) / 1000));
        } else if (page) {
            this.#turn(page);
        }
    }

    /**
     * Uses a verb, or says why it can do nothing.
     * @param {string} key
     */
    #use(key) {
        const { presses = "", refusal } = this.#stage.verbs.find((verb) => verb.key === key) ?? {};
        // A second refusal is read out again.
        this.#host.say("");
        if (refusal) {
            this.#host.say(refusal, 3500);
        } else {
            this.#do(presses);
        }
    }

    /**
     * Presses keys, or runs a command.
     * @param {string} words
     */
    #do(words) {
        const { open, course } = this.#stage;
        // These keys act on what an explanation or the editor shows. Any other window would take them.
        const keysOfWindow = open?.why ? ["s", "y"] : isEditing(this.#stage) ? ["u", "U"] : [];
        this.#inputs += 1;
        this.#host.act((lab) => {
            if (open && words !== "Esc" && !keysOfWindow.includes(words)) {
                perform(lab, "Esc");
            }
            if (course && words === "o") {
                lab.command("open");
            } else {
                perform(lab, words);
            }
        });
    }

    /**
     * Asks what is possible at this moment.
     * @param {string} command
     */
    #ask(command) {
        const { open } = this.#stage;
        const closes = open && !isEditing(this.#stage);
        this.#host.act((lab) => {
            if (closes) {
                perform(lab, "Esc");
            }
            if (!isEditing(this.#stage)) {
                lab.command("follow");
                lab.command("pause");
            }
        });
        ask(this.#host, command);
    }

    /**
     * Does something that the program does not know of.
     * @param {string} page
     */
    #turn(page) {
        const wasOpen = this.#more.shows !== null;
        this.#more.shows = null;

        if (page === "rules" || (page === "more" && !wasOpen)) {
            this.#more.open(page === "rules" ? "rules" : "all");
        } else if (page === "why") {
            this.#host.act((lab) => lab.command("why"));
        } else if (page === "now") {
            this.#do("End Space");
        } else if (page === "text") {
            this.#host.show("text");
        } else if (page === "theme") {
            toggleTheme();
        } else if (page === "back") {
            this.#endExcursion();
        } else if (page === "search") {
            this.#host.act(openSearch);
        } else if (page === "islands") {
            this.#host.act(pickIslands);
        } else if (page === "wide") {
            this.element.classList.toggle("wide");
        } else if (page === "print") {
            this.#print();
        } else if (page === "manual") {
            openManual(() => this.#host.say("This page was copied without its manual. The archive of raft-play has it.", 8000));
        } else if (page === "paper") {
            window.open(PAPER, "_blank", "noopener");
        } else if (page === "speaker" && !openNotes()) {
            this.#host.say("Your browser has blocked the window. Allow it to open, and try again.", 8000);
        }
        this.#redraw();
    }

    #endExcursion() {
        const excursion = findExcursion();
        if (this.#stage.excursionOrigin) {
            this.#inputs += 1;
            this.#host.act(endExcursion);
        } else if (excursion) {
            history.go(-excursion.distance);
        }
    }

    #print() {
        try {
            printPage(this.#host.act((lab) => printable(lab, this.#host.page())));
        } catch (error) {
            this.#host.say(`${error}`);
        }
    }

    /**
     * Handles the keys that a slide takes for itself. Returns false for the others.
     * @param {string} key
     * @param {boolean} ctrlKey
     */
    #slideKey(key, ctrlKey) {
        const { slide, runs } = this.#stage;
        if (slide && ctrlKey && key === "p") {
            this.#print();
            return true;
        }
        if (!slide || runs) {
            return false;
        }

        // The arrows belong to a clicker only in a presentation.
        const [forward, back] = slide.isBare ? [/^(PageDown|Arrow(Down|Right))$/, /^(PageUp|Arrow(Up|Left))$/] : [/^PageDown$/, /^PageUp$/];
        return (forward.test(key) && this.#deck.scroll(1)) || (back.test(key) && this.#deck.scroll(-1));
    }

    /**
     * A key press. Returns true if it was used.
     * @param {Press} press
     * @param {Element} target
     */
    key({ key, ctrlKey, altKey, shiftKey }, target) {
        const isPlain = !ctrlKey && !altKey;
        const isPress = target.closest("button, [role=button]") && [" ", "Enter"].includes(key);
        /** @param {Lab} lab */
        const pass = (lab) => lab.key(key, ctrlKey, altKey, shiftKey);

        // The last key may have opened something that no frame has shown yet.
        const types = this.#host.act((lab) => {
            this.#read(lab);
            return lab.types();
        });
        if (types && key !== "Tab" && !(isPress && target.closest(".dialog"))) {
            if (isPlain && /^(.|Dead|Process)$/u.test(key)) {
                this.#dialog.focusField();
            }
            return this.#host.act((lab) => {
                const isUsed = pass(lab);
                // The next key goes to the field, which must have this one by then.
                this.draw(lab);
                return isUsed;
            });
        }

        // Tab, the keys that press a focused element and those that scroll it belong to the browser.
        const scrolls = target.matches(".facts, .fields") && /^(Arrow(Up|Down)|Page)/.test(key);
        if (key === "Tab" || isPress || scrolls) {
            return false;
        }
        // A clicker has a key that opens the rules, but none that closes them.
        if (key.startsWith("Page") && this.#stage.note?.nextTurn) {
            this.#more.shows = null;
        }
        const isChoice = [..."abcdefghijklmnopqrstuvwxyz"].slice(0, this.#stage.slide?.choices ?? 0).includes(key);
        const isOwn = isPlain && !isChoice && !this.#stage.open && this.#stage.shown.tools && this.#ownKey(key);
        if (isOwn || this.#slideKey(key, ctrlKey)) {
            return true;
        }
        const isUsed = this.#host.act(pass);
        this.#inputs += Number(isUsed);
        return isUsed;
    }

    /**
     * Handles the keys that differ from those of the text screen. Returns false for the others.
     * @param {string} key
     */
    #ownKey(key) {
        /** @type {Record<string, (() => void) | false | undefined>} */
        const keys = {
            "|": () => this.#turn("islands"),
            b: () => this.#turn("rules"),
            z: () => this.#turn("wide"),
            Enter: () => this.#turn("why"),
            Escape: this.#more.shows !== null ? () => this.#turn("more") : this.#inspector.isOpen && (() => this.#inspector.close()),
            "[": () => this.#board.logs.scroll(-1),
            "]": () => this.#board.logs.scroll(1),
        };
        const action = Object.hasOwn(keys, key) && keys[key];
        if (action) {
            action();
        }
        return Boolean(action);
    }

    /**
     * Gets the moment from the program.
     * @param {Pick<Lab, "view">} lab
     */
    #read(lab) {
        const before = this.#stage;
        const stage = /** @type {Stage} */ (JSON.parse(lab.view(this.#board.logs.first)));
        useNames(stage.picture.names);
        if (typeof stage.open === "string") {
            stage.open = { [stage.open]: true };
        }
        this.#stage = stage;

        const isAnother = before && (before.title !== stage.title || before.end > stage.end || before.course?.chapter[0] !== stage.course?.chapter[0]);
        if (isAnother) {
            this.#board.logs.first = undefined;
            this.#board.jump();
            this.#inspector.forget();
            this.#tableDue = 0;
        }
        if (stage.open?.entry && stage.open.entry !== before?.open?.entry) {
            this.#board.logs.reveal(stage.open.entry);
        }
    }

    /** @param {Pick<Lab, "view">} lab */
    draw(lab) {
        this.#read(lab);
        const stage = this.#stage;
        const { course, note, servers, toast, open } = stage;
        const hues = this.#hues();
        if (!stage.shown.tools) {
            this.#more.shows = null;
        }

        set(this.element, { style: `--servers:${servers.length}` });
        this.element.classList.toggle("learning", Boolean(course));
        this.element.classList.toggle("level", Boolean(course?.level));
        this.element.classList.toggle("editing", isEditing(stage));
        this.element.classList.toggle("untouched", stage.picture.isUntouched && stage.shown.tools);
        this.element.classList.toggle("explaining", stage.outcomes.chain !== null);
        this.element.classList.toggle("presenting", Boolean(note?.isLarge));
        drawPlaces(this.#find(".places"), stage);
        drawWayBack(this.#find(".way-back"), stage.excursionOrigin ?? findExcursion()?.origin);
        drawSafety(this.#find(".safety"), stage);

        this.#find(".stage > h1").hidden = Boolean(course);
        drawHeadline(this.#find(".stage > h1"), stage, hues);
        drawMembers(this.#find(".members"), stage);
        drawSettings(this.#find(".settings"), stage);
        if (!stage.runs || performance.now() > this.#tableDue) {
            drawDescription(this.#find(".description"), stage);
            drawTable(this.#find(".table"), stage);
            this.#tableDue = performance.now() + TABLE_PAUSE;
        }

        this.#drawSide(stage, hues);
        drawDrill(this.#find(".drill"), course);
        drawVerbs(this.#find(".verbs"), stage, { wanted: wantedVerb(stage), hasMore: this.#more.shows !== null });
        this.#timeline.draw(stage, hues);
        this.#more.draw(stage, lab);
        this.#dialog.draw(stage, toast?.[1] && wordsOfPage(toast[0]));
        this.#branches.draw(open?.compare, stage.outcomes.compared);
        this.#drawMessages(stage);

        const hasPanels = stage.outcomes.chain !== null || this.element.querySelector(OPEN_PANEL) !== null;
        this.element.classList.toggle("has-panels", hasPanels);
        this.#deck.draw(stage.slide, lab, { isPresented: Boolean(note?.isLarge), hasPanels });
        // The layout of a slide decides the size of the picture.
        this.#paintBoard();
    }

    #hues() {
        return huesOf(this.#stage, this.#stage.picture.servers[0]?.hasTerm);
    }

    #paintBoard() {
        const look = { ...this.#inspector.chosen(), hues: this.#hues(), isStill: this.#still.matches, isEditing: isEditing(this.#stage), projection: this.#deck.projection };
        const moves = this.#board.draw(this.#stage, look);

        // While time runs, the host draws the next frame.
        cancelAnimationFrame(this.#frame);
        if (moves) {
            this.#frame = requestAnimationFrame(() => this.#paintBoard());
        }
    }

    /**
     * @param {Stage} stage
     * @param {import("./hues.js").Hues} hues
     */
    #drawSide(stage, hues) {
        const { course, note, title, welcome, brokenRules, showsFields } = stage;
        this.#find(".welcome").hidden = !welcome;
        say(this.#find(".welcome p"), welcome ?? "");
        drawPrompt(this.#find(".prompt"), stage);

        const logs = isEditing(stage) ? JSON.stringify(stage.servers.map(({ currentTerm, commitIndex, log }) => [currentTerm, commitIndex, log])) : "";
        this.#verdict = verdictOf(stage) ?? (logs && [logs, ""].includes(this.#judgedLogs) ? this.#verdict : null);
        this.#judgedLogs = logs;
        drawEditor(this.#find(".editor"), stage);
        drawVerdict(this.#find(".verdict"), this.#verdict, isEditing(stage) ? EDIT_HINT : "Click a server or an entry, and ask what can happen to it.");

        const ownNote = note?.isFirstStep ? null : note;
        this.#find(".scene").hidden = Boolean(course) || (title === null && !ownNote);
        this.#find(".scene h2").hidden = title === null;
        say(this.#find(".scene h2"), title ?? "");
        // A note remembers when it has begun, so it must not see the moment of an explained step.
        if (!stage.open?.why) {
            drawNote(this.#find(".note"), ownNote, stage);
        }
        this.#task.draw(course ? { ...stage, task: null } : stage);
        this.#course.draw(stage, hues);

        const broken = this.#find(".broken");
        broken.hidden = brokenRules.length === 0;
        show(broken, brokenRules, () => brokenRules.flatMap((word) => allRules().filter((rule) => rule.word === word)).map((rule) => switchOf(rule, brokenRules)));

        this.#story.draw(stage, hues);
        // In a level, only Undo goes back.
        this.#find(".story").inert = !stage.shown.tools;
        drawHint(this.#find(".hint"), stage);
        this.#find(".fields").hidden = !showsFields || !stage.shown.tools;
        if (showsFields) {
            drawFields(this.#find(".fields"), stage);
        }
        this.#inspector.draw();
    }

    /**
     * Shows the program's message, and tells screen readers what is new.
     * @param {Stage} stage
     */
    #drawMessages(stage) {
        const { toast, open } = stage;
        const place = this.#find(".toast");
        const words = wordsOfPage(toast?.[0] ?? "");
        // A dialog shows what is wrong beside its text field.
        place.hidden = !words || Boolean(open?.dialog && toast?.[1]) || verdictOf(stage) !== null;
        place.classList.toggle("bad", Boolean(toast?.[1]));
        say(place, words);

        announceNew("toast", place.hidden ? [] : [words], this.#inputs);
        narrate(stage, this.#verdict);
    }

    /** Returns the picture as the text of an SVG file, or `undefined` on a slide without a cluster. */
    picture() {
        const title = this.#stage.slide?.title ?? textOf(headlineOf(this.#stage));
        return this.element.dataset.slide === "alone" ? undefined : slideOf(this.#svg, title);
    }

    /**
     * The view is shown, or another cluster is.
     * @param {Lab | null} lab `null` while the program loads
     */
    show(lab) {
        if (lab) {
            layOutSlides(lab, true);
        }
        this.#board.jump();
        this.#measure();
    }
}
