// Homework: the student's name, the goals, the questions, and handing in.

/** @import { Host, Question, Stage, Task } from "./stage.js" */

import { make, show } from "dom";

/** Where the browser keeps the last name. It is only a suggestion, because students share computers. */
const NAME = "raft-play/student";

/**
 * Returns the last name, after it has stored a new one.
 * @param {string} [name]
 */
function lastName(name) {
    try {
        if (name) {
            localStorage.setItem(NAME, name);
        }
        return localStorage.getItem(NAME) ?? "";
    } catch {
        // A sandbox has no storage.
        return "";
    }
}

/** @param {string} text */
const oneLine = (text) => text.replace(/\s+/g, " ").trim();

export class TaskPanel {
    #element;
    #host;
    /** @type {Task | null} */
    #task = null;
    /** What identifies the task and its variant. */
    #identity = "";
    #asksName = false;
    #isPast = false;
    /** True if the last frame asked for the name of this task. */
    #hasAsked = false;
    /**
     * What the user has typed and the program does not have yet, by the name of the field.
     * @type {Map<string, string>}
     */
    #drafts = new Map();
    /**
     * Why the program has refused an input, by the name of the field.
     * @type {Map<string, string>}
     */
    #refusals = new Map();
    /**
     * What is amiss with the text that the user has typed, by the name of the field.
     * @type {Map<string, string>}
     */
    #remarks = new Map();

    /**
     * @param {HTMLElement} element
     * @param {Host} host
     */
    constructor(element, host) {
        this.#element = element;
        this.#host = host;
        element.addEventListener("input", ({ target }) => {
            const { name, value } = /** @type {HTMLInputElement} */ (target);
            this.#drafts.set(name, value);
            if (name !== "student") {
                this.#refusals.delete(name);
                host.act((lab) => this.#remarks.set(name, lab.remark(Number(name), oneLine(value))));
            }
        });
        element.addEventListener("change", () => this.#store());
        element.addEventListener("keydown", (event) => {
            const field = /** @type {HTMLInputElement} */ (event.target);
            if (event.key === "Enter" && !event.isComposing && field.matches("input, textarea")) {
                event.preventDefault();
                if (field.name === "student") {
                    this.#start();
                } else {
                    this.#store();
                }
            }
        });
        // These come before the listeners with which the host keeps the run.
        addEventListener("pagehide", () => this.#store());
        addEventListener("visibilitychange", () => this.#store());
    }

    /**
     * Runs the command of a field. Returns true if the program has accepted it.
     * @param {string} field
     * @param {string} command
     */
    #run(field, command) {
        return this.#host.act((lab) => {
            lab.command(command);
            const [message, isRefused] = JSON.parse(lab.view()).toast ?? ["", false];
            this.#refusals.set(field, isRefused ? message : "");
            return !isRefused;
        });
    }

    #start() {
        const name = oneLine(this.#drafts.get("student") ?? "");
        if (!name) {
            this.#host.act(() => this.#refusals.set("student", "Type your name, or continue without one."));
        } else if (this.#run("student", `student ${name}`)) {
            lastName(name);
        }
    }

    /** Gives the edited answers to the program. Returns true if it has accepted all. */
    #store() {
        const answers = [...this.#drafts].filter(([field]) => field !== "student");
        const results = answers.map(([field, text]) => {
            // An answer can be replaced but not deleted, so an empty field shows the stored one again.
            const isDone = !oneLine(text) || this.#run(field, `answer ${field} ${oneLine(text)}`);
            if (isDone) {
                this.#host.act(() => [this.#drafts, this.#refusals].forEach((map) => map.delete(field)));
            }
            return isDone;
        });
        return results.every(Boolean);
    }

    #handIn() {
        if (this.#store()) {
            this.#run("hand-in", "hand-in");
        } else {
            this.#refusals.set("hand-in", "Correct the marked answer, or empty its field.");
        }
        // The next frame draws a refusal below the button, where it can be out of view.
        requestAnimationFrame(() => this.#element.lastElementChild?.scrollIntoView({ block: "nearest" }));
    }

    /** @param {Stage} stage */
    draw({ task, title, now, end }) {
        this.#element.hidden = !task;
        this.#task = task;
        const identity = task ? JSON.stringify([title, task.student, task.file]) : "";
        const isNew = identity !== this.#identity;
        this.#identity = identity;
        this.#hasAsked &&= !isNew;
        if (!task) {
            return;
        }
        if (isNew) {
            this.#drafts = new Map([["student", lastName()]]);
            this.#refusals.clear();
            this.#remarks.clear();
            // A name starts the task again, so a student who has begun without one is not asked.
            this.#asksName = task.student === null && end === 0 && task.questions.every(({ answer }) => !answer);
        }
        if (this.#isPast !== now < end) {
            this.#isPast = now < end;
            this.#refusals.delete("hand-in");
        }
        show(this.#element, [task, this.#asksName, [...this.#refusals], [...this.#remarks]], () =>
            this.#asksName ? this.#nameForm() : this.#sheet(task),
        );
        this.#fill();
        if (isNew && this.#asksName) {
            // The rest of this frame still moves the panel.
            requestAnimationFrame(() => this.#element.scrollIntoView({ block: "nearest" }));
        }
        if (this.#asksName && !this.#hasAsked) {
            // Otherwise the letters of the name would be keys of the program.
            this.#element.querySelector("input")?.focus({ preventScroll: true });
        }
        this.#hasAsked = this.#asksName;
    }

    /** Writes the stored answers into the fields that the user is not editing. */
    #fill() {
        const fields = /** @type {NodeListOf<HTMLInputElement>} */ (this.#element.querySelectorAll("input, textarea"));
        for (const field of fields) {
            const value = this.#drafts.get(field.name) ?? this.#task?.questions[Number(field.name) - 1]?.answer ?? "";
            if (field.type === "radio") {
                field.checked = field.value.toLowerCase() === value.toLowerCase();
            } else if (field.value !== value) {
                field.value = value;
            }
        }
    }

    /** @param {string} field */
    #refusal(field) {
        return make("p", { class: "error", role: "alert", id: `refusal-${field}` }, this.#refusals.get(field) ?? "");
    }

    /**
     * @param {string} label
     * @param {boolean} asksName
     */
    #switch(label, asksName) {
        return make("button", { on: () => this.#host.act(() => (this.#asksName = asksName)) }, label);
    }

    #nameForm() {
        const field = { name: "student", autocomplete: "name", "aria-describedby": "refusal-student" };
        return [
            make("h2", {}, "Your task"),
            make("p", {}, "Your name decides your variant of the task. “Start” begins it again."),
            make("label", {}, make("b", {}, "Your name"), make("input", field)),
            this.#refusal("student"),
            make(
                "p",
                {},
                make("button", { class: "main", on: () => this.#start() }, "Start"),
                " ",
                this.#switch("Continue without a name", false),
            ),
        ];
    }

    /** @param {Task} task */
    #sheet({ student, used, problems, goals, questions, file }) {
        const met = goals.filter(([, isMet]) => isMet).length;
        const goal = (/** @type {[string, boolean]} */ [text, isMet]) =>
            make(
                "li",
                { class: isMet && "met" },
                make("i", { role: "img", "aria-label": isMet ? "Met:" : "Not met:" }, isMet ? "✓" : "○"),
                make("span", {}, text),
            );
        return [
            make(
                "header",
                {},
                make("h2", {}, student === null ? "Your task" : `Task of ${student}`),
                student === null ? this.#switch("Add your name", true) : [],
            ),
            make("div", { class: "error", role: "alert" }, problems.map((problem) => make("p", {}, problem))),
            make("h3", { "aria-live": "polite" }, `${met} of ${goals.length} goals met`),
            make("ul", {}, goals.map(goal)),
            ...questions.map((question, place) => this.#question(question, `${place + 1}`)),
            make("p", { class: "dim" }, `Used: ${used}`),
            make("p", {}, make("button", { class: "main", on: () => this.#handIn() }, "Hand in"), ` downloads ${file}`),
            this.#refusal("hand-in"),
            make("p", {}, this.#isPast && this.#refusals.get("hand-in") ? make("button", { "data-do": "End" }, "Go to the end") : []),
        ];
    }

    /**
     * @param {Question} question
     * @param {string} name
     */
    #question({ text, expects, choices, has_letters: hasLetters, is_number: isNumber }, name) {
        const option = (/** @type {string} */ choice, /** @type {number} */ place) =>
            make("label", {}, make("input", { type: "radio", name, value: hasLetters ? String.fromCharCode(97 + place) : choice }), ` ${choice}`);
        const field = { name, placeholder: expects, "aria-label": text, "aria-describedby": `refusal-${name}` };
        const typed = isNumber ? make("input", { ...field, inputmode: "decimal" }) : make("textarea", { ...field, rows: 2 });
        return make(
            "fieldset",
            {},
            make("legend", {}, `${name}. ${text}`),
            choices.length ? choices.map(option) : typed,
            this.#refusal(name),
            make("p", { class: "dim", role: "status" }, this.#refusals.get(name) ? "" : (this.#remarks.get(name) ?? "")),
        );
    }
}
