// Deleting the user's saves in the list of scenes, with an undo that lasts until the page is closed.

import { make } from "dom";
import { canDeleteSave, deleteSave, restoreSave } from "lab";

export class DeletedSaves {
    /** The name and the text of each deleted save, oldest first. @type {{ name: string, text: string }[]} */
    #saves = [];
    #refresh;
    #refuse;

    /**
     * @param {() => void} refresh lists the saves again
     * @param {(reason: string) => void} refuse
     */
    constructor(refresh, refuse) {
        this.#refresh = refresh;
        this.#refuse = refuse;
    }

    /**
     * Adds a button that deletes it to the row of a named save. Other rows stay as they are.
     * @param {HTMLElement} row
     * @param {string} name
     */
    addDeleteButton(row, name) {
        if (!canDeleteSave(name)) {
            return row;
        }
        const button = make("button", { type: "button", class: "link", "aria-label": `Delete ${name}`, on: () => this.#delete(name) }, "Delete");
        return make("div", { class: "own-save" }, row, button);
    }

    /** Returns a row for each deleted save, with a button that restores it. */
    buildRows() {
        return this.#saves.map((save) => {
            const undo = make("button", { type: "button", class: "link", "aria-label": `Undo deleting ${save.name}`, on: () => this.#restore(save) }, "Undo");
            return make("div", { class: "own-save" }, make("p", { role: "status" }, `“${save.name}” is deleted.`), undo);
        });
    }

    /** @param {string} name */
    #delete(name) {
        const text = deleteSave(name);
        if (text !== undefined) {
            this.#saves.push({ name, text });
        }
        this.#refresh();
    }

    /** @param {{ name: string, text: string }} save */
    #restore(save) {
        try {
            restoreSave(save.name, save.text);
        } catch (error) {
            this.#refuse(`${error}`);
            return;
        }
        this.#saves = this.#saves.filter((other) => other !== save);
        this.#refresh();
    }
}
