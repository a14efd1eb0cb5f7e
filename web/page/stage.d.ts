// The parts of `lab.view()` that typed modules use. crates/screen/src/hosts/page.rs describes them.

export type Point = { x: number; y: number };
export type Box = { x: number; y: number; width: number; height: number };
/** The centre and the radius of a server. */
export type Seat = Point & { r: number };

export type Role = "leader" | "follower" | "candidate" | "preCandidate" | "learner" | "outsider" | "crashed" | "frozen";
export type Entry = { index: number; term: number; value: string; isCommitted: boolean };
export type Members = { voters: number[]; outgoing: number[] | null; learners: number[]; isHalfEnough: boolean };
export type Request = { sent: string; to: number | null; at: number; state: string; outcome: string; tone: "good" | "plain" | "bad" };
export type Button = { key: string; label: string };
export type Verb = Button & { presses: string; refusal: string | null };
export type Question = { text: string; expects: string; choices: string[]; has_letters: boolean; is_number: boolean; answer: string };
export type Piece = { text: string; tone: string; term?: number; isCommitted?: boolean };
/** A fact that only the user can see, in three lengths. The last one lacks its subject. */
export type Verdict = [string, string, string];
export type Card = { term: number | null; verdict: Verdict | null };
export type Island = { servers: number[]; titles: string[] };
export type Fault = { words: string[]; isHidden: boolean } & (
    | { site: "allLinks" | "allDisks" }
    | { site: "link"; at: [number, number] }
    | { site: "server"; at: number }
);

export interface Pending {
    entry: Entry;
    onDisk: Record<"voters" | "outgoing", { has: number; needs: number } | null>;
}

export interface Server {
    pending: Pending | null;
    id: number;
    role: Role;
    isUnreadable: boolean;
    currentTerm: number;
    votedFor: number | null;
    timer: [number, number] | null;
    log: Entry[];
    snapshot: number;
    onDisk: number;
    commitIndex: number;
    lastApplied: number;
    lastIndex: number;
    nextIndex: Record<number, number>;
    matchIndex: Record<number, number>;
    members: Members | null;
}

export interface Figure {
    id: number;
    standing: string;
    role: { standing: string; words: string[]; isChanging: boolean };
    roleVerdict: Verdict | null;
    verdicts: Verdict[];
    hasTerm: boolean;
    hasTimer: boolean;
    commit: number | null;
    isSaving: boolean;
    remark: string[];
    tally: { has: number; of: number; needs: number | null } | null;
    values: string;
}

export interface Picture {
    headline: Piece[];
    servers: Figure[];
    islands: Island[];
    labels: string[];
    yielding: number[];
    hidden: number[];
    focused: number[];
    votes: { voter: number; candidate: number }[];
    client: Card[] | null;
    faults: Fault[];
    hasLogs: boolean;
    hasCommits: boolean;
    isSafe: boolean;
    suspendedChecks?: string;
    inspected: number | null;
    deciding: Deciding | null;
    showsClient: boolean;
    isBoard: boolean;
    unwritten: number;
    typed: number;
    isUntouched: boolean;
    names: Record<string, string>;
}

export interface Deciding {
    servers: number[];
    marks: { server: number; index: number }[];
    comparison: { server: number; texts: string[]; isRefusal: boolean } | null;
    pointer: { index: number; text: string } | null;
}

export interface Message {
    id: number;
    from: number;
    to: number;
    kind: string;
    term: number;
    entries: number;
    sent: number;
    arrives: number;
    held: number | null;
}

export type Lost = Omit<Message, "sent" | "arrives" | "held"> & { at: number; takes: number | null; reason: string };

export interface Row {
    id: number;
    part: number;
    isShared: boolean;
    decidedBy: number;
    sentence: Piece[];
    reason: string | null;
    weight: "action" | "violation" | "turn" | "step";
    isFuture: boolean;
    isExplained: boolean;
    lifelines: [id: number, term: number, leads: boolean][];
    signs: { ofServer: Record<number, string>; joinedBy: number | null };
}

export interface Chain {
    title: string;
    steps: { id: number; at: number; text: string; section: string; isAction: boolean }[];
    verdict: string | null;
}

export type Shown = string | { terms: number[]; commit: number | null };

export interface Drill {
    cards: { title: string; fields: { name: string; value: Shown }[] }[];
    question: string;
    choices: Shown[];
    right: number | null;
    chosen: number | null;
    steps: { question: string; finding: string; decides: boolean }[];
    names: [names: string, meaning: string][];
}

export interface Course {
    drill: Drill | null;
    title: string;
    chapter: [number, number];
    step: [number, number];
    quiz: number | null;
    lacksRule: boolean;
    paragraphs: { kind: string; text: string; forButtons: string | null }[];
    choices: string[];
    wanted: string | null;
    task: Button | null;
    next: Button | null;
    buttons: Button[];
    list: { hasChapters: boolean; rows: [string, string][]; chosen: number; title: string; legend: string; link: string | null } | null;
    heading: string;
    part: [number, number] | null;
    level: { rule: string; parts: [string, boolean][]; moves: number; best: number; won: string | null } | null;
    knows: string[];
}

export interface Task {
    student: string | null;
    used: string;
    problems: string[];
    goals: [string, boolean][];
    questions: Question[];
    file: string;
}

export interface Note {
    text: string;
    number: number;
    waits: boolean;
    isFirstStep: boolean;
    isLarge: boolean;
    nextTurn: string | null;
}

export interface Open {
    why?: boolean;
    dialog?: unknown;
    help?: unknown;
    partition?: { target: number };
    linkFrom?: number;
    link?: { from: number; to: number; what: string };
    entry?: number | null;
    messages?: { list: { title: string; choices: string[][]; chosen: number | null; details: string[] }; chosen: number | null };
    compare?: unknown;
}

export interface Slide {
    title: string | null;
    lecture: string;
    number: [number, number];
    labels: [string, string];
    parts: [number, number] | null;
    version: string | null;
    cluster: "hidden" | "ifRoom" | "shown";
    isCover: boolean;
    isBare: boolean;
    isAboutLogs: boolean;
    hidesStory: boolean;
    choices: number;
}

export interface Stage {
    activity: "free" | "task" | "lecture" | "course" | "quiz" | "story";
    hasTypedLogs: boolean;
    mayAsk: boolean;
    noteTurn: "skip" | "answer" | "note" | null;
    excursionOrigin: string | null;
    showsAnswer: boolean;
    showsKeys: boolean;
    search: { input: string; found: import("./results.js").Result[] | null; notice: string | null; chosen: number } | null;
    offersName: boolean;
    verdict: { headline: string; reason: string; isBad: boolean } | null;
    /** `Shown` in crates/screen/src/state/shown.rs. */
    shown: Record<"tools" | "members" | "commits" | "values" | "largeLogs" | "logDetails" | "logHeadings" | "allMessageLabels" | "candidateLinks", boolean>;
    picture: Picture;
    outcomes: { rows: Row[]; leftOut: number; filter: string | null; wins: [at: number, term: number][]; compared: Row[][] | null; chain: Chain | null; isAtEvent: boolean; hidesLastEvent: boolean };
    verbs: Verb[];
    now: number;
    end: number;
    runs: boolean;
    speed: string;
    title: string | null;
    servers: Server[];
    first: number;
    messages: Message[];
    lost: Lost[];
    partition: number[][];
    cut: [number, number][];
    story: { id: number; at: number; headline: string; mark: string }[];
    here: number | null;
    why: { id: number | null; values: string[] } & Record<"thing" | "sentence" | "rule" | "section" | "otherwise", string> | null;
    keys: [string, string][];
    otherBranch: string | null;
    selected: [number, unknown] | null;
    note: Note | null;
    slide: Slide | null;
    hidesNotes: boolean;
    open: Open | null;
    toast: [string, boolean] | null;
    brokenRules: string[];
    violation: [string, string | null] | null;
    requests: Request[];
    extensions: string[];
    longestTimeout: number;
    showsFields: boolean;
    welcome: string | null;
    task: Task | null;
    course: Course | null;
}

export interface Lab {
    command(text: string): string;
    isError(): boolean;
    key(name: string, ctrl: boolean, alt: boolean, shift: boolean): boolean;
    remark(question: number, text: string): string;
    seek(seconds: number): void;
    tap(server: number): void;
    types(): boolean;
    view(first?: number): string;
    visit(event: number): void;
    why(event: number): void;
}

export interface Host {
    act<T>(input: (lab: Lab) => T): T;
    defers(retry: () => void): boolean;
    page(): string;
    say(sentence: string, milliseconds?: number): void;
    show(view: string): void;
    wake(): void;
}
