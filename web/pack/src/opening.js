// Records the first election and the first step of the course, which the page shows while the program loads.
// The page's opening.js reads them.

/** With this seed, one server is well ahead of the others, and wins the first term. */
const SEED = 42;
/** The virtual milliseconds before the first timer expires at which the recording begins. */
const LEAD = 20;
/** The wall time between two frames, in milliseconds. */
const FRAME = 40;
/** Enough for the program to arrive at 1 Mbit/s. */
const FRAMES = 500;

/**
 * Returns the seed, the first frame, the changes from each frame to the next, and the first step of the course.
 * @param {new (options: string) => { view(): string, runTo(at: number): void, tick(at: number): number }} Lab
 */
export function record(Lab) {
    // The program limits the work of a frame by this clock. The recording must not depend on the machine.
    performance.now = () => 0;

    // The recording is that of a first visit, in a browser that stores the progress in the course.
    Object.defineProperty(globalThis, "localStorage", { value: { getItem: () => null, key: () => null, setItem() {} } });

    const screen = { columns: 100, rows: 30, theme: "light" };
    const course = JSON.parse(new Lab(JSON.stringify({ ...screen, open: "learn=" })).view());

    const lab = new Lab(JSON.stringify({ ...screen, seed: SEED }));
    /** @type {() => { servers: { timer: [number, number] }[] }} */
    const view = () => JSON.parse(lab.view());

    lab.runTo(Math.min(...view().servers.map((server) => server.timer[1])) - LEAD);
    lab.tick(0);

    const frames = [view()];
    while (frames.length < FRAMES) {
        lab.tick(frames.length * FRAME);
        frames.push(view());
    }

    const complaint = [course, ...frames].find(({ toast }) => toast)?.toast;
    if (complaint) {
        throw new Error(`Each visitor would see this message: ${complaint}`);
    }

    const changes = frames.slice(1).map((after, place) => change(frames[place], after));
    return { seed: SEED, frame: FRAME, first: frames[0], changes, course };
}

/**
 * Returns an object with the change of each part that differs, or else a list with the new value.
 * @param {any} before
 * @param {any} after
 * @returns {object}
 */
function change(before, after) {
    const areAlike = before instanceof Object && before.constructor === after?.constructor;
    if (!areAlike || differ(Object.keys(before), Object.keys(after))) {
        return [after];
    }

    const parts = Object.keys(before).filter((part) => differ(before[part], after[part]));
    return Object.fromEntries(parts.map((part) => [part, change(before[part], after[part])]));
}

/**
 * @param {unknown} one
 * @param {unknown} other
 */
function differ(one, other) {
    return JSON.stringify(one) !== JSON.stringify(other);
}
