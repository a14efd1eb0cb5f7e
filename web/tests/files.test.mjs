// Links and files: what people send to each other, and where the page is embedded.

import assert from "node:assert/strict";
import { test } from "node:test";

import { SLOW, drop, open, site, visit } from "./browser.mjs";

const leads = ({ servers }) => servers.find(({ role }) => role === "leader");

test("a friend sees the moment of the link, with the same headline", SLOW, async () => {
    const person = await open("#scene=figure-8");
    const click = (name) => person.page.getByRole("button", { name }).click();
    await click("Answer");
    await click("Next ›");
    await person.lab((lab) => ["fire-timer 5", "run"].forEach((words) => lab.command(words)));
    await person.until(({ note, runs }) => note.text.includes("Yes.") && !runs);
    await click("Share");
    await person.page.waitForSelector("#says:text('Link copied')");
    const link = await person.page.evaluate(() => navigator.clipboard.readText());
    const friend = await visit(person.page.context(), link);
    const { now, note } = await person.stage();
    const seen = await friend.until((stage) => stage.now === now);
    assert.equal(seen.note.text, note.text);
    const headline = (page) => page.locator("h1").textContent();
    assert.match(await headline(person.page), /leads term 5|Two leaders/);
    assert.equal(await headline(friend.page), await headline(person.page));
    await person.leaves();
});

test("the back button goes to the link before", async () => {
    const person = await open("#scene=figure-8");
    await person.page.evaluate(() => location.assign("#scene=figure-7&view=text"));
    await person.until(({ title }) => title === "Figure 7");
    await person.page.locator("#text").waitFor();
    await person.page.goBack();
    await person.until(({ title }) => title === "Figure 8");
    await person.leaves();
});

test("a save that is dropped on the page opens", async () => {
    const person = await open("#seed=1");
    await drop(person, ["three.ron", '(title: "Three servers", nodes: 3)']);
    await person.until(({ title }) => title === "Three servers");
    await drop(person, ["broken.ron", "(nodes: many)"]);
    const { toast, title } = await person.until(({ toast }) => toast?.[1]);
    assert.match(toast[0], /broken\.ron.*line 1/);
    assert.equal(title, "Three servers");
    await person.leaves();
});

test("a file opens in UTF-8 or UTF-16, and other encodings are refused", async () => {
    const person = await open("#seed=1");
    const toScene = (title) => `(nodes: 3,\r\ntitle: "${title}")`;
    await drop(person, ["valid.ron", toScene("Lost \ufffd")]);
    await person.until(({ title }) => title === "Lost \ufffd");
    await drop(person, ["wide.ron", [...Buffer.from(`\ufeff${toScene("Łódź")}`, "utf16le")]]);
    await person.until(({ title }) => title === "Łódź");

    await drop(person, ["legacy.ron", [...Buffer.from(toScene("Schön"), "latin1")]]);
    await person.page.waitForSelector("#says:has-text('legacy.ron: line 2 is not text in UTF-8')");
    await drop(person, ["unmarked.ron", [...Buffer.from(toScene("Wide"), "utf16le")]]);
    await person.page.waitForSelector("#says:has-text('unmarked.ron: line 1 is not text in UTF-8')");
    await person.leaves();
});

test("a lecturer gives a lecture with a scene of her own, and reads the notes in another window", SLOW, async () => {
    const person = await open("#seed=1");
    const scene = `(title: "Mine", nodes: 3, notes: [
        (text: "Who leads?", lecture: (show: "Who will lead?", say: ["Ask the back row."], until: "a leader", then: "One of them")),
    ])`;
    const lecture = '(title: "Thursday", scenes: ["mine", "figure-8"])';
    await drop(person, ["mine.ron", scene], ["thursday.ron", lecture]);
    await person.until(({ note }) => note?.text === "Who will lead?");
    await person.page.getByRole("button", { name: "More" }).click();
    const opens = person.page.waitForEvent("popup");
    await person.page.getByRole("button", { name: "Speaker notes" }).click();
    const notes = await opens;
    await notes.getByText("Ask the back row.").waitFor();
    // A key that is pressed in that window counts, too.
    await notes.keyboard.press("PageDown");
    await person.until(({ note }) => note.text === "One of them");
    // Clickers have a key that sends `b`, which opens a text field.
    await person.press("b");
    await person.page.getByRole("searchbox").waitFor();
    await person.press("PageDown");
    await notes.getByText("Scene 2 of 2: Figure 8").waitFor();
    assert.ok(await person.page.getByRole("searchbox").isHidden());
    await person.press("PageUp", "PageUp");
    await person.until(({ title }) => title === "Mine");
    await person.page.reload();
    await person.page.waitForSelector("html[data-ready]");
    await person.until(({ note }) => note?.text === "Who will lead?");
    await person.leaves();
});

test("a lecture continues where it was when the page is loaded again", async () => {
    const person = await open("#lecture=split-vote,figure-8&from=2");
    await person.until(({ title }) => title === "Figure 8");
    const before = (await person.stage()).note;
    await person.press("PageDown", "PageDown");
    const now = await person.until(({ note }) => note.text !== before.text && note.number > 1);
    await person.page.reload();
    await person.page.waitForSelector("html[data-ready]");
    await person.until(({ note }) => note?.number === now.note.number);
    await person.leaves();
});

test("a wrong link is explained, and leaves the buttons free", async () => {
    const person = await open("#scene=figure-9");
    const { page } = person;
    await page.locator("#says").getByText("There is no scene called `figure-9`. Did you mean `figure-7`?").waitFor();
    await page.getByRole("button", { name: "Scenes" }).click({ timeout: 2_000 });
    assert.equal((await person.stage()).runs, false);
    await person.leaves();
});

test("a save needs a name, and the dialog says so", async () => {
    const person = await open("#seed=1");
    await person.press("s");
    const dialog = person.page.getByRole("dialog", { name: "Save the cluster as" });
    await dialog.getByRole("button", { name: "OK" }).click();
    const complaint = dialog.getByText("Type a name");
    await complaint.waitFor();
    await dialog.getByRole("textbox").fill("mine");
    // The next frame removes it.
    await complaint.waitFor({ state: "hidden" });
    assert.equal(await dialog.isVisible(), true);
    await person.leaves();
});

test("a teacher's task opens, is solved, and can be handed in", async () => {
    const person = await open("#seed=1");
    await drop(person, [
        "lead.ron",
        '(title: "A leader", start: (nodes: 3), permit: ["crash"], goals: ["a leader"], questions: ["Why?"])',
    ]);
    await person.until(({ title }) => title === "A leader");
    await person.page.getByRole("button", { name: "Continue without a name" }).click();
    await person.page.getByText("0 of 1 goals met").waitFor();
    await person.lab((lab) => lab.command("run"));
    await person.until(leads);
    await person.lab((lab) => lab.command("answer 1 Because."));
    const downloads = person.page.waitForEvent("download");
    await person.lab((lab) => lab.command("script homework.ron"));
    assert.equal((await downloads).suggestedFilename(), "homework.ron");
    await person.leaves();
});

test("the page works inside a slide", async () => {
    const person = await open("#seed=1", { viewport: { width: 900, height: 700 } });
    await person.page.setContent(`<iframe src="${site}?embed#scene=figure-8" width="800" height="580"></iframe>`);
    const slide = person.page.frameLocator("iframe");
    await slide.getByRole("heading", { name: "Figure 8" }).waitFor();
    await slide.getByRole("button", { name: "Answer" }).click();
    await slide.locator(".note").getByText("x=2 is from an earlier term").waitFor();
    const isCut = await slide.locator("body").evaluate(() => document.documentElement.scrollWidth > innerWidth);
    assert.ok(!isCut);
    await person.leaves();
});
