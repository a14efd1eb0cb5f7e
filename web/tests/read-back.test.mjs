// The picture shows what the simulator has, and can be read, at all sizes.

import assert from "node:assert/strict";
import { test } from "node:test";

import { LAPTOP, PHONE, PROJECTOR, SLOW, open, sample } from "./browser.mjs";
import { flaws, picture } from "./reader.mjs";

/** Returns the inputs of a random run. */
function inputsOf(seed, count) {
    let state = seed * 7919 + count;
    const random = (limit) => (state = (state * 48271) % 2147483647) % limit;
    const server = () => 1 + random(count);
    const partition = () => {
        const groups = Array.from({ length: 2 + random(3) }, () => []);
        for (let id = 1; id <= count; id += 1) {
            groups[random(groups.length)].push(id);
        }
        return `partition ${groups.filter((group) => group.length).join("|")}`;
    };
    const commands = [
        () => `propose x=${random(99)}`,
        () => `propose x=${random(99)}`,
        () => `propose ${server()} a-long-key=a-long-value-${random(99)}`,
        () => "isolate leader",
        () => "crash leader",
        () => "heal",
        () => "restart all",
        () => "tie-timers",
        () => "workload 50",
        () => (count < 9 ? "join" : "heal"),
        () => `read ${server()} x`,
        () => `node ${server()}`,
        () => `snapshot ${server()}`,
        () => `freeze ${server()}`,
        () => `cut ${server()}>${server()}`,
        () => `loss ${server()}>${server()} 30%`,
        () => `disk ${server()} 50..80`,
        partition,
        partition,
    ];
    const waits = [0, 3, 8, 15, 40, 300, 500];
    return [[400], ...Array.from({ length: 11 }, () => [commands[random(commands.length)](), waits[random(waits.length)]])];
}

/** Compares the picture with the facts that were released before it. Adds what it has met to `seen`. */
function compare({ servers, indices, client, headline }, stage, seen) {
    assert.deepEqual(servers.map(({ name }) => name), stage.servers.map(({ id }) => `S${id}`));
    const colours = new Map();

    stage.servers.forEach(({ id, role, currentTerm, commitIndex, log, snapshot }, place) => {
        const read = servers[place];
        const isDown = role === "crashed";
        assert.equal(read.term, `${currentTerm}`);
        assert.ok([undefined, isDown ? "–" : `${commitIndex}`].includes(read.commit), `commit of S${id}`);
        assert.ok(read.inside.every((text) => (isDown ? ["down"] : [`term ${currentTerm}`, `t${currentTerm}`]).includes(text)), `${read.inside}`);
        assert.equal(/★/.test(read.role), role === "leader", `S${id} is a ${role}, not “${read.role}”`);
        assert.equal(/^(candidate|◆)/.test(read.role), role === "candidate", `S${id} is a ${role}, not “${read.role}”`);

        const groupOf = (own) => stage.partition.findIndex((group) => group.includes(own));
        stage.servers.forEach((other, at) => assert.equal(servers[at].island === read.island, groupOf(other.id) === groupOf(id)));

        const entries = log.filter(({ index }) => indices.includes(index));
        assert.deepEqual(read.log.map(({ index }) => index).filter(Boolean), entries.map(({ index }) => index), `log of S${id}`);
        for (const { index, term, value } of entries) {
            const { texts, isFilled, colour } = read.log.find((cell) => cell.index === index);
            assert.equal(texts[0], `${term}`);
            assert.ok(value.startsWith((texts[1] ?? "no-op").replace(/…$/, "")), `${value} is not ${texts[1]}`);
            assert.equal(isFilled, !isDown && index <= commitIndex, `entry ${index} of S${id}`);
            assert.ok(!isFilled || (colours.get(colour) ?? term) === term, "two terms have one colour");
            colours.set(colour, term);
            seen.add(isFilled ? "filled" : "open");
        }
        assert.equal(read.snapshot, snapshot >= Math.min(...indices));
        seen.add(role).add(read.snapshot && "snapshot").add(read.island > 1 && "three islands");
    });
    assert.equal(Math.max(0, ...indices), Math.max(...stage.servers.map(({ lastIndex }) => lastIndex)), "the newest entry is in view");

    const leaders = stage.servers.filter(({ role }) => role === "leader");
    if (stage.picture.deciding) {
        assert.ok(stage.picture.deciding.servers.some((id) => headline.startsWith(`S${id} `)), headline);
    } else if (!stage.servers.some(({ role }) => role === "frozen")) {
        assert.match(headline, [/^No leader/, new RegExp(`S${leaders[0]?.id} (leads|does not know)`)][leaders.length] ?? /^\w+ leaders/);
    }
    const request = stage.requests.at(-1);
    if (request) {
        const [sent, answer] = client.slice(-2).map((text) => text.replace(/ ?[…✓✗]$/, ""));
        assert.ok(request.sent.startsWith(sent) && request.outcome.startsWith(answer), `${client}`);
        seen.add(request.state);
    }
}

/** Compares the accessibility tree with what a person sees in the picture. */
async function listen(person, { servers, client }, stage) {
    const tree = await person.page.getByRole("region", { name: "Cluster" }).ariaSnapshot();
    const hears = (text) => assert.ok(tree.includes(text), `“${text}” is missing in\n${tree}`);

    // The picture shortens its texts if it lacks room.
    const texts = await person.page.locator(".board text").evaluateAll((all) => all.map(({ dataset, textContent }) => [dataset.name, textContent]));
    const spoken = new Set(tree.toLowerCase().match(/[a-z]+|\d+/g));
    for (const [, text] of texts.filter(([name]) => /^(island|request|s\d+verdict|clientVerdict|comparison|pointer|m\d+text)/.test(name))) {
        const words = text.toLowerCase().replace(/\w*…$/, "").match(/[a-z]+|\d+/g) ?? [];
        assert.ok(words.every((word) => spoken.has(word)) || tree.includes("Further messages"), `“${text}” is missing in\n${tree}`);
    }

    const islands = new Set(servers.map(({ island }) => island));
    for (const island of islands.size > 1 ? islands : []) {
        const members = servers.filter((server) => server.island === island);
        hears(`group of ${members.map(({ name }) => name).join(", ")}`);
    }
    for (const name of await person.page.locator(".board [data-name^=cut]").evaluateAll((all) => all.map(({ dataset }) => dataset.name))) {
        const [low, high] = name.match(/\d+/g);
        assert.match(tree, new RegExp(`link from (S${low} to S${high}|S${high} to S${low}) is cut`));
    }
    if (client) {
        hears(`client has sent ${stage.requests.at(-1)?.sent ?? "no request"}`);
    }
}

test("a screen reader gets the picture of the course", async () => {
    const places = [["core-partition.two-writes", "2"], ["core-check.check", "1"], ["log", "n"], ["disk", "g"], ["majority", "pnc"]];
    for (const [place, keys] of sample(places)) {
        const person = await open(`#learn=${place}`, { ...LAPTOP, reducedMotion: "reduce" });
        const stage = await (await person.press(...keys)).until(({ runs }) => !runs);
        await person.frame();
        await listen(person, await person.page.evaluate(picture), stage);
        await person.leaves();
    }
});

for (const [seed, [device, options]] of sample(Object.entries({ phone: PHONE, laptop: LAPTOP, projector: PROJECTOR })).entries()) {
    test(`on a ${device}, random runs of 1 to 9 servers are read back`, SLOW, async () => {
        const person = await open("#seed=1", { ...options, reducedMotion: "reduce" });
        const seen = new Set();
        for (let count = 1; count <= 9; count += 1) {
            await person.follows(`#nodes=${count}&seed=${seed}`);
            await person.runs("home");
            const inputs = inputsOf(seed + Number(process.env.SEED ?? 0), count);
            for (const [step, input] of inputs.entries()) {
                await person.runs(...input);
                try {
                    assert.deepEqual(await person.page.evaluate(flaws), []);
                    const [read, stage] = [await person.page.evaluate(picture), await person.stage()];
                    compare(read, stage, seen);
                    if (device === "laptop") {
                        await listen(person, read, stage);
                    }
                } catch (error) {
                    error.message += `\n${count} servers, seed ${seed}: ${inputs.slice(0, step + 1).flat().join("; ")}`;
                    throw error;
                }
            }
        }
        const missing = ["candidate", "crashed", "filled", "open", "three islands", "waiting", "answered"].filter((kind) => !seen.has(kind));
        assert.deepEqual(missing, []);
        await person.leaves();
    });

    test(`on a ${device}, each scene can be read`, async () => {
        const person = await open("#seed=1", { ...options, reducedMotion: "reduce" });
        const found = [];
        for (const scene of await person.page.evaluate(async () => (await import("lab")).sceneNames())) {
            await (await person.follows(`#scene=${scene}`)).frame();
            found.push(...(await person.page.evaluate(flaws)).map((flaw) => `${scene}: ${flaw}`));
        }
        assert.deepEqual(found, []);
        await person.leaves();
    });
}
