// Reads the page as a person would: by the places of its texts and shapes. These functions run in the page.

/** Returns what is wrong with the visible texts: some are too small, or lie on others. */
export function flaws() {
    const found = [];
    const texts = [];
    const walker = document.createTreeWalker(document.getElementById("cluster"), NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
        const { data, parentElement: element } = walker.currentNode;
        // A message of the program lies over the head for a moment.
        if (!data.trim() || !element.checkVisibility({ visibilityProperty: true }) || element.closest(".for-screen-readers, .toast")) {
            continue;
        }

        const range = document.createRange();
        range.selectNode(walker.currentNode);
        const size = Number.parseFloat(getComputedStyle(element).fontSize);
        for (const rect of range.getClientRects()) {
            // The box of a line is higher than its letters.
            const middle = (rect.top + rect.bottom) / 2;
            const box = { left: rect.left, right: rect.right, top: middle - size / 2, bottom: middle + size / 2 };
            const sheet = element.closest("svg")?.getBoundingClientRect();
            if (sheet && (box.left < Math.max(0, sheet.left - 1) || box.right > Math.min(innerWidth, sheet.right + 1))) {
                found.push(`“${data}” is clipped`);
            }
            for (let parent = element; parent; parent = parent.parentElement) {
                if (parent instanceof HTMLElement && getComputedStyle(parent).overflowY !== "visible") {
                    const { top, bottom, left, right } = parent.getBoundingClientRect();
                    Object.assign(box, { top: Math.max(box.top, top), bottom: Math.min(box.bottom, bottom) });
                    Object.assign(box, { left: Math.max(box.left, left), right: Math.min(box.right, right) });
                }
            }
            if (box.bottom > box.top && box.right > box.left) {
                texts.push({ data, size, ...box });
            }
        }
    }

    texts.forEach((one, place) => {
        if (one.size < 12) {
            found.push(`“${one.data}” has ${one.size} px`);
        }
        for (const other of texts.slice(place + 1)) {
            const wide = Math.min(one.right, other.right) - Math.max(one.left, other.left);
            const high = Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top);
            if (wide > 1 && high > 1) {
                found.push(`“${one.data}” lies on “${other.data}”`);
            }
        }
    });

    for (const cell of document.querySelectorAll("#cluster [data-entry]")) {
        const { x, y, width, height } = cell.getBoundingClientRect();
        if (document.elementFromPoint(x + width / 2, y + height / 2) !== cell) {
            found.push(`entry ${cell.dataset.entry} is hidden`);
        }
    }
    return found;
}

/** Returns the servers, their islands and logs, and the client's card. */
export function picture() {
    const all = (selector) =>
        [...document.querySelectorAll(`.board ${selector}`)].map((element) => {
            const { x, y, width, height } = element.getBoundingClientRect();
            return { element, text: element.textContent, x: x + width / 2, y: y + height / 2, width, height };
        });
    const isIn = (box, { x, y }) => Math.abs(x - box.x) <= box.width / 2 && Math.abs(y - box.y) <= box.height / 2;
    const texts = all("text");
    const textsIn = (box) => texts.filter((text) => isIn(box, text)).map(({ text }) => text);
    const rows = all("[data-row]");
    const top = Math.min(...rows.map(({ y, height }) => y - height / 2));
    const heads = texts.filter(({ y, x }) => y < top && y > top - rows[0].height * 1.1 && isIn({ ...rows[0], y }, { x, y }));
    const headOf = ({ x }) => heads.find((head) => Math.abs(head.x - x) < 2 && /^(term|commit|[\d ‹›]+)$/.test(head.text))?.text;

    const servers = all("[data-server]").map((circle) => {
        const inside = textsIn({ ...circle, height: circle.height * 0.66 });
        const name = inside.find((text) => /^S\d+$/.test(text));
        const above = texts.filter(({ element }) => element.dataset.name === `s${name?.slice(1)}role`);
        const row = rows.find((box) => textsIn(box)[0] === name);
        const column = (head) => texts.find((text) => isIn(row, text) && headOf(text) === head)?.text;
        const cells = all("[data-entry]").filter((cell) => isIn(row, cell));
        return {
            name,
            inside: inside.filter((text) => text !== name),
            role: above.find(({ y }) => y < circle.y && y > circle.y - circle.height)?.text ?? "",
            island: all("[data-island]").findIndex((island) => isIn(island, circle)),
            term: column("term"),
            commit: column("commit"),
            snapshot: textsIn(row).some((text) => text.startsWith("snap")),
            log: cells.map((cell) => ({
                index: Number(headOf(cell)?.replace(/\D/g, "")),
                texts: textsIn(cell),
                isFilled: cell.element.getAttribute("fill").includes("--term-"),
                colour: cell.element.getAttribute("fill"),
            })),
        };
    });
    const [card] = all("[data-name=client]");
    const indices = heads.map(({ text }) => Number(text.replace(/[ ‹›]/g, ""))).filter((index) => index > 0);
    return { servers, indices, client: card && textsIn(card).slice(1), headline: document.querySelector(".stage h1").textContent };
}
