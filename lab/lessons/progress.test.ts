import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { EventHistory } from "./event-history.ts";
import type { Lesson, Request } from "./lesson.ts";
import { lessons } from "./lessons.ts";
import { isMissing, progressOf, repairSteps } from "./progress.ts";

type Told = readonly [process: string, event: TimelineEvent["event"]];
type Asked = Partial<Request>;

/** A test scenario: a sequence of process events and order requests. */
type Story = readonly (Told | Asked)[];

const isTold = (part: Told | Asked): part is Told => Array.isArray(part);

const leads = (process: string, term: number): Told => [
  process,
  { kind: "state-changed", state: "leader", term, leader: Number(process.at(-1)) },
];
const killed = (process: string): Told => [process, { kind: "process-killed" }];
const placed = (order: number): Asked => ({ outcome: { kind: "placed", order } });
const repeated: Asked = { outcome: { kind: "repeated" } };
const failed = (unavailable: number, unknown: number): Told => [
  "frontend-1",
  { kind: "orders-failed", unavailable, unknown },
];

const replicas = ["order-1", "order-2", "order-3"];
const cluster = {
  leader: "order-1",
  processes: replicas.map((name) => ({ name, role: "order", life: "ready", position: 9, stateHash: "ab" })),
} as unknown as ClusterStatus;

/** For each lesson, the minimal sequence that completes it. Each sequence begins after order-3 was elected in term 1. */
const stories: Readonly<Record<string, Story>> = {
  "1-durable.md": [placed(0), ...replicas.map(killed), leads("order-2", 2)],
  "2-exactly-once.md": [placed(0), killed("order-3"), repeated],
  "3-one-log.md": [placed(0), killed("order-3"), { outcome: { kind: "sold-out" } }],
  "4-coherent.md": [
    ["frontend-1", { kind: "process-paused" }],
    placed(0),
    ["frontend-1", { kind: "process-resumed" }],
    ["order-3", { kind: "lease-granted", holder: "frontend-1", session: 4 }],
  ],
  "5-available.md": [placed(0), killed("order-3"), leads("order-2", 2), placed(1)],
  "6-partitioned.md": [
    ["order-3", { kind: "link-cut", peer: "order-1", oneWay: false }],
    leads("order-2", 2),
    placed(0),
    ["order-3", { kind: "links-healed" }],
    ["order-3", { kind: "state-changed", state: "follower", term: 2, leader: 2 }],
  ],
  "7-honest.md": [placed(0), failed(0, 1), repeated, failed(1, 0)],
  "8-identical.md": [
    placed(0),
    ["order-1", { kind: "recovery-started", what: "log", reason: "it is gone" }],
    ["order-1", { kind: "recovery-finished", what: "log" }],
  ],
};

const atMs = 1_000_000;

/** Whether the lesson counts as complete after the scenario `story`, with its parts `everyMs` apart. */
function isDone(lesson: Lesson, story: Story, everyMs = 100): boolean {
  const parts = [leads("order-3", 1), ...story].map((part, i) => ({ part, at: atMs + i * everyMs }));
  const events = new EventHistory(
    parts.flatMap(({ part, at }) => (isTold(part) ? [{ at, process: part[0], event: part[1] }] : [])),
  );
  const requests = parts.flatMap(({ part, at }): Request[] => {
    const asked = { at, reference: "lesson", id: "a key", item: "FishCo", quantity: 1 };
    return isTold(part) ? [] : [{ ...asked, outcome: { kind: "refused" }, ...part }];
  });
  return !progressOf(lesson, "lesson", { cluster, events, requests }).some(isMissing);
}

for (const lesson of lessons) {
  const story = stories[lesson.page] ?? [];
  describe(lesson.title, () => {
    test("a lesson counts as complete after all of its steps, at any pace, and as incomplete if any one step is missing", () => {
      assert.ok(isDone(lesson, story));
      if (lesson.page !== "1-durable.md") assert.ok(isDone(lesson, story, 60_000));
      for (const i of story.keys()) assert.ok(!isDone(lesson, story.toSpliced(i, 1)), `without part ${i}`);
    });

    test("a lesson counts as complete even if unfinished attempts precede and follow the successful one", () => {
      for (const i of story.keys())
        assert.ok(isDone(lesson, [...story.slice(0, i), ...story, ...story.slice(0, i)]));
    });
  });
}

test("`bazaar lesson` tells the reader to send the lesson's order if there is none, and says so if that order was refused", () => {
  const [lesson] = lessons;
  assert.ok(lesson);
  const refused: Request = {
    at: 1,
    reference: "x",
    id: "",
    item: "FishCo",
    quantity: 1,
    outcome: { kind: "refused" },
  };
  const missing = (requests: readonly Request[]): string | undefined =>
    progressOf(lesson, "x", { cluster, events: new EventHistory([]), requests })[0]?.missing;
  assert.match(missing([]) ?? "", /"reference": "x"/);
  assert.match(missing([refused]) ?? "", /was refused/);
});

test("a cut link, paused process or dead process that remains after a lesson produces a hint with the subcommand that repairs it", () => {
  const repairHint = (changed: object): string | undefined =>
    repairSteps({ ...cluster, ...changed }).find(isMissing)?.missing;
  assert.equal(repairHint({}), undefined);
  assert.match(repairHint({ links: { cuts: [], slows: [] } }) ?? "", /heal$/);
  assert.match(repairHint({ processes: [{ life: "paused" }, { life: "down" }] }) ?? "", /resume all$/);
  assert.match(repairHint({ processes: [{ life: "down" }] }) ?? "", /start all$/);
});
