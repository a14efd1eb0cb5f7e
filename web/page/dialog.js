// Questions and lists of the program over the picture: a text field, choices, or both.

import { DeletedSaves } from "deleting";
import { make, perform, say, set, show } from "dom";
import { usesKeyboard } from "focus";
import { keepLineEnds } from "keyboard";
import { lectureNames } from "lab";
import { noticeOf, resultOf } from "results";

// This is no `form`, because a sandbox can forbid forms.
const MARKUP = `<div class="form">
    <header><h2></h2><button type="button" data-do="Esc" class="close" aria-label="Close">✕</button></header>
    <input autocapitalize="off" autocomplete="off" spellcheck="false">
    <p class="error" role="alert"></p>
    <div class="choices" tabindex="0"></div>
    <p class="preview"></p>
    <button type="button" class="ok">OK</button>
</div>`;

const SEARCH_HINT = "Type a word or a question, for example “split brain”.";

/** The ways to steer a lecture. They come before all other keys. */
const LECTURE_KEYS = [
    ["PgDn", "go on, or skip to the end of a run"],
    ["PgUp", "go back"],
    [":notes 3.1", "go to slide 3.1"],
    ["More", "open your speaker notes"],
];

/** The keys of this page. The program has more, for its text screen. */
const KEYS = [
    ["Space", "run, pause"],
    ["↓ ↑", "next, previous event"],
    ["> <", "next, previous turning point"],
    ["Home End", "the beginning, the end"],
    ["u U", "undo, redo"],
    ["- +", "slower, faster"],
    ["a", "automatic speed"],
    ["Enter", "explain the event"],
    ["1–9", "select a server"],
    ["n", "write the next value"],
    ["N", "write a value of your own"],
    ["w", "steady writes, on or off"],
    ["c", "crash the selected server, or the leader"],
    ["C", "cut its power"],
    ["f", "freeze it"],
    ["g", "its timer runs out now"],
    ["r", "restart it"],
    ["t", "all timers run out together"],
    ["p", "cut it off"],
    ["|", "move servers between groups"],
    ["x", "cut a link"],
    ["h", "heal the network"],
    ["l", "delay and loss of single links"],
    ["L", "settings of the network and the timers"],
    ["m", "messages on their way"],
    ["[ ]", "earlier, later log entries"],
    ["e", "edit the logs"],
    ["/", "show only some events"],
    ["i", "the state of all servers, as in Figure 2"],
    ["b", "switch rules of Raft off"],
    ["H", "the course"],
    ["z", "show only the picture"],
    ["v", "text screen"],
    ["PgDn PgUp", "next, previous note"],
    ["o", "open a scene"],
    ["s", "save"],
    ["y", "copy a link to this run"],
    [":", "all commands"],
    ["?", "this list, and the search"],
];

/** The name, the description and the command of each exercise in the list of scenes. */
const EXERCISES = [
    ["Be the server", "Twelve messages, each with its step in Figure 2", ":drill"],
    ["Quiz", "Ten questions about logs, from easy to hard", ":quiz"],
    ["Your own logs", "Type any logs, and ask what can happen", ":logs …"],
];

/** The choices below the headings of their groups. With `isWhole`, the exercises and lectures are added, which `run` opens. */
function grouped(rows, groups, isWhole, run) {
    if (!groups.length) {
        return rows;
    }
    const topics = [...new Set(groups)].filter((group) => !["Your clusters", "Tasks", "Files"].includes(group));
    const parts = ["Your clusters", ...topics, "Tasks", "Files"].map((group) => [group, rows.filter((_, place) => groups[place] === group)]);
    if (isWhole) {
        const lecture = (name) =>
            make("button", { type: "button", on: () => run(`:lecture ${name}`) }, make("b", {}, name.replaceAll("-", " ")));
        const exercise = ([name, what, words]) =>
            make("button", { type: "button", on: () => run(words) }, make("b", {}, name), ` ${what}`);
        parts.splice(1, 0, ["Can this happen?", EXERCISES.map(exercise)]);
        parts.splice(1, 0, ["Lectures", lectureNames().map(lecture)]);
    }
    return parts.filter(([, own]) => own.length).flatMap(([group, own]) => [make("h3", {}, group), ...own]);
}

export class Dialog {
    #element;
    #host;
    /** What the program asks or lists: `Dialog` in src/ui/stage/dialog.rs. */
    #shown = null;
    /** The input that the program refused last, and why. */
    #refused = null;
    /** The slider that the user is moving. Time can run meanwhile. */
    #moving = null;
    #deleted;

    /** The element gets clicks on `data-do` and `data-opens` buttons from its parent. */
    constructor(element, host) {
        this.#element = element;
        this.#host = host;
        const listAgain = () => host.act((lab) => ["Esc", ":open"].map((words) => perform(lab, words)));
        this.#deleted = new DeletedSaves(listAgain, (reason) => host.say(reason));
        element.innerHTML = MARKUP;
        this.#find(".ok").addEventListener("click", () => this.#host.act((lab) => perform(lab, "Enter")));
        const field = this.#find("input");
        keepLineEnds(field);
        field.addEventListener("input", () => this.#type(field.value));
        field.addEventListener("keydown", (event) => {
            // While a letter is composed, these keys belong to the input method.
            const isOwn = !event.shiftKey && !event.isComposing && event.keyCode !== 229;
            if (["ArrowUp", "ArrowDown", "Enter", "Escape", "Tab"].includes(event.key) && isOwn) {
                event.preventDefault();
                this.#host.act((lab) => lab.key(event.key, false, false, false));
            }
        });
    }

    #find = (selector) => this.#element.querySelector(selector);

    /** Gives the focus to the text field, if it is shown. */
    focusField() {
        this.#find("input").focus();
    }

    /**
     * Shows what is open; `dialog` has a text field, and `help` is only read. Nothing hides it. `refusal`
     * says what is wrong with the last input, if anything is.
     */
    draw({ open, showsKeys, offersName, search, slide }, refusal) {
        const dialog = open?.dialog ?? open?.help;
        const isHelp = Boolean(open?.help && (showsKeys || search));
        const hasField = Boolean(open?.dialog) || isHelp;
        const isNew = this.#element.hidden || this.#find("input").hidden === hasField;
        this.#element.hidden = !dialog;
        this.#shown = dialog;
        if (!dialog) {
            this.#refused = null;
            return;
        }
        if (refusal) {
            this.#refused = { input: dialog.input, refusal };
        }
        const { chosen, tracks, groups, error } = dialog;
        const title = !isHelp ? dialog.title : showsKeys ? "Keys and answers" : "Search";
        const input = search?.input ?? dialog.input;
        const found = input ? search?.found : null;
        const details = found ? (found[search.chosen]?.details ?? []) : search && isHelp && !input ? [SEARCH_HINT] : dialog.details;
        const choices = showsKeys ? [...(slide ? LECTURE_KEYS : []), ...KEYS] : isHelp && !input ? [] : dialog.choices;
        const isTyped = Boolean(open.dialog);
        const field = this.#find("input");
        say(this.#find("h2"), title);
        set(this.#element, { "aria-label": title });
        set(field, { "aria-label": title, placeholder: isHelp || groups.length ? "Search, or ask a question" : choices.length > 0 && "Search" });
        field.hidden = !hasField;
        this.#find(".ok").hidden = !isTyped;
        if (field.value !== input) {
            field.value = input;
        }
        const isRefused = this.#refused?.input === input;
        say(this.#find(".error"), error ?? (isRefused ? this.#refused.refusal : ""));
        say(this.#find(".preview"), details.join("\n").replaceAll("Space", "▶").replace(/\bnode(s?)\b/g, "server$1"));
        const list = this.#find(".choices");
        list.classList.toggle("keys", !isTyped && !found && tracks.length === 0);
        list.classList.toggle("sliders", tracks.length > 0);
        const row = ([name, what], number) => {
            const words = [make("b", { translate: !isTyped && "no" }, name), ` ${what}`];
            const choose = () => this.#choose(number);
            return isTyped
                ? make("button", { type: "button", "aria-pressed": String(number === chosen), on: choose }, words)
                : make("p", {}, words);
        };
        const deletable = (choice, number) =>
            groups[number] === "Your clusters" ? this.#deleted.addDeleteButton(row(choice, number), choice[0]) : row(choice, number);
        const run = (command) => this.#host.act((lab) => ["Esc", command].map((words) => perform(lab, words)));
        if (tracks.length) {
            this.#drawSliders(list, choices, tracks);
        } else if (found) {
            this.#drawResults(list, search);
        } else if (show(list, [choices, chosen], () => [...(groups.length ? this.#deleted.buildRows() : []), ...grouped(choices.map(deletable), groups, !input, run)])) {
            list.querySelector("[aria-pressed=true]")?.scrollIntoView({ block: "nearest" });
        }
        // On a phone, a keyboard would cover the choices.
        const needsKeys = hasField && (choices.length === 0 || usesKeyboard() || matchMedia("(pointer: fine)").matches);
        if (isNew || (needsKeys && [document.body, list].includes(document.activeElement) && document.hasFocus())) {
            // A button would take the next space that the user types.
            (needsKeys ? field : this.#element).focus();
            if (offersName) {
                field.select();
            }
        }
    }

    #drawResults(list, { found, notice, chosen }) {
        const rows = () => found.map((result, number) => resultOf(result, number === chosen));
        const all = () => [...noticeOf(notice), ...(found.length ? rows() : [make("p", {}, "Nothing matches. Try other words.")])];
        if (show(list, [found, notice, chosen], all)) {
            list.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" });
        }
    }

    #drawSliders(list, choices, tracks) {
        const slider = ([name], number) => {
            const track = make("input", { type: "range", min: 0, max: tracks[number][1], "aria-label": name });
            track.addEventListener("input", () => {
                this.#moving = number;
            });
            track.addEventListener("change", () => {
                this.#moving = null;
                this.#slide(number, Number(track.value));
            });
            return make("label", {}, make("b", {}, name), track, make("output"));
        };
        show(list, ["sliders", tracks.length], () => choices.map(slider));
        [...list.children].forEach((label, number) => {
            const [, track, value] = label.children;
            if (number !== this.#moving) {
                track.value = tracks[number][0];
            }
            say(value, choices[number][1]);
        });
    }

    /** Moves a slider to a position. */
    #slide(number, to) {
        this.#host.act((lab) => {
            const now = () => JSON.parse(lab.view()).open?.help;
            for (let left = this.#shown.tracks.length; left > 0 && now()?.chosen !== number; left -= 1) {
                perform(lab, "↓");
            }
            const at = now()?.tracks[number]?.[0] ?? to;
            for (let left = Math.abs(to - at); left > 0; left -= 1) {
                perform(lab, to > at ? "→" : "←");
            }
        });
    }

    /** Makes the program's text field equal to that of the page. */
    #type(text) {
        // Keys can have reached the program since the last frame.
        const stage = this.#host.act((lab) => JSON.parse(lab.view()));
        const before = stage?.search?.input ?? stage?.open?.dialog?.input ?? "";
        let same = 0;
        while (same < before.length && before[same] === text[same]) {
            same += 1;
        }
        this.#host.act((lab) => {
            // Each deleted letter would start another search.
            if (same < before.length) {
                lab.key("u", true, false, false);
                same = 0;
            } else if (before) {
                perform(lab, "End");
            }
            if (text.length > same) {
                lab.paste(text.slice(same));
            }
            this.#shown = JSON.parse(lab.view()).open?.dialog ?? this.#shown;
        });
    }

    /** Selects a choice and confirms it. */
    #choose(number) {
        this.#host.act((lab) => {
            const place = () => JSON.parse(lab.view()).open?.dialog?.chosen ?? -1;
            const steps = this.#shown.choices.length;
            for (let step = 0; step < steps && place() !== number; step += 1) {
                perform(lab, place() > number ? "↑" : "↓");
            }
            perform(lab, "Enter");
        });
    }
}
