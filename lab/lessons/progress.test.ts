import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { EventHistory } from "./event-history.ts";
import type { Lesson, LessonRequest } from "./lesson.ts";
import { lessons } from "./lessons.ts";
import { evaluateLessonSteps, isStepMissing, repairSteps } from "./progress.ts";

type ScenarioEvent = readonly [process: string, event: TimelineEvent["event"]];
type ScenarioRequest = Partial<LessonRequest>;

/** A test scenario: a sequence of process events and order requests. */
type Scenario = readonly (ScenarioEvent | ScenarioRequest)[];

const isScenarioEvent = (part: ScenarioEvent | ScenarioRequest): part is ScenarioEvent => Array.isArray(part);

const electedEvent = (process: string, term: number): ScenarioEvent => [
  process,
  { kind: "state-changed", state: "leader", term, leader: Number(process.at(-1)) },
];
const killedEvent = (process: string): ScenarioEvent => [process, { kind: "process-killed" }];
const placedRequest = (order: number): ScenarioRequest => ({ outcome: { kind: "placed", order } });
const repeatedRequest: ScenarioRequest = { outcome: { kind: "repeated" } };
const ordersFailedEvent = (unavailable: number, unknown: number): ScenarioEvent => [
  "frontend-1",
  { kind: "orders-failed", unavailable, unknown },
];

const replicas = ["order-1", "order-2", "order-3"];
const cluster = {
  leader: "order-1",
  processes: replicas.map((name) => ({ name, role: "order", life: "ready", position: 9, stateHash: "ab" })),
} as unknown as ClusterStatus;

/** For each lesson, the minimal sequence that completes it. Each sequence begins after order-3 was elected in term 1. */
const completingScenarios: Readonly<Record<string, Scenario>> = {
  "1-everything-dies.md": [placedRequest(0), ...replicas.map(killedEvent), electedEvent("order-2", 2)],
  "2-same-order.md": [placedRequest(0), killedEvent("order-3"), repeatedRequest],
  "3-ten-seats.md": [placedRequest(0), killedEvent("order-3"), { outcome: { kind: "sold-out" } }],
  "4-front-end-oversleeps.md": [
    ["frontend-1", { kind: "process-paused" }],
    placedRequest(0),
    ["frontend-1", { kind: "process-resumed" }],
    ["order-3", { kind: "lease-granted", holder: "frontend-1", session: 4 }],
  ],
  "5-leader-dies.md": [
    placedRequest(0),
    killedEvent("order-3"),
    electedEvent("order-2", 2),
    placedRequest(1),
  ],
  "6-leader-whom-nobody-hears.md": [
    ["order-3", { kind: "link-cut", peer: "order-1", oneWay: false }],
    electedEvent("order-2", 2),
    placedRequest(0),
    ["order-3", { kind: "links-healed" }],
    ["order-3", { kind: "state-changed", state: "follower", term: 2, leader: 2 }],
  ],
  "7-i-do-not-know.md": [placedRequest(0), ordersFailedEvent(0, 1), repeatedRequest, ordersFailedEvent(1, 0)],
  "8-disk-is-gone.md": [
    placedRequest(0),
    ["order-1", { kind: "recovery-started", what: "log", reason: "it is gone" }],
    ["order-1", { kind: "recovery-finished", what: "log" }],
  ],
};

const scenarioStartMs = 1_000_000;

/** Whether the lesson counts as complete after the scenario `story`, with its parts `everyMs` apart. */
function isLessonDone(lesson: Lesson, story: Scenario, everyMs = 100): boolean {
  const parts = [electedEvent("order-3", 1), ...story].map((part, i) => ({
    part,
    at: scenarioStartMs + i * everyMs,
  }));
  const events = new EventHistory(
    parts.flatMap(({ part, at }) =>
      isScenarioEvent(part) ? [{ at, process: part[0], event: part[1] }] : [],
    ),
  );
  const requests = parts.flatMap(({ part, at }): LessonRequest[] => {
    const asked = { at, reference: "lesson", id: "a key", item: "FishCo", quantity: 1 };
    return isScenarioEvent(part) ? [] : [{ ...asked, outcome: { kind: "refused" }, ...part }];
  });
  return !evaluateLessonSteps(lesson, "lesson", { cluster, events, requests }).some(isStepMissing);
}

for (const lesson of lessons) {
  const story = completingScenarios[lesson.page] ?? [];
  describe(lesson.title, () => {
    test("a lesson counts as complete after all of its steps, at any pace, and as incomplete if any one step is missing", () => {
      assert.ok(isLessonDone(lesson, story));
      if (lesson.page !== "1-everything-dies.md") assert.ok(isLessonDone(lesson, story, 60_000));
      for (const i of story.keys())
        assert.ok(!isLessonDone(lesson, story.toSpliced(i, 1)), `without part ${i}`);
    });

    test("a lesson counts as complete even if unfinished attempts precede and follow the successful one", () => {
      for (const i of story.keys())
        assert.ok(isLessonDone(lesson, [...story.slice(0, i), ...story, ...story.slice(0, i)]));
    });
  });
}

test("`bazaar lesson` tells the student if the order that the lesson requires was not sent, or was refused", () => {
  const [lesson] = lessons;
  assert.ok(lesson);
  const refused: LessonRequest = {
    at: 1,
    reference: "x",
    id: "",
    item: "FishCo",
    quantity: 1,
    outcome: { kind: "refused" },
  };
  const missing = (requests: readonly LessonRequest[]): string | undefined =>
    evaluateLessonSteps(lesson, "x", { cluster, events: new EventHistory([]), requests })[0]?.missing;
  assert.match(missing([]) ?? "", /"reference": "x"/);
  assert.match(missing([refused]) ?? "", /was refused/);
});

test("after a lesson, each remaining fault produces a hint that names the subcommand to repair it", () => {
  const repairHint = (changed: object): string | undefined =>
    repairSteps({ ...cluster, ...changed }).find(isStepMissing)?.missing;
  assert.equal(repairHint({}), undefined);
  assert.match(repairHint({ links: { cuts: [], slows: [] } }) ?? "", /heal$/);
  assert.match(repairHint({ processes: [{ life: "paused" }, { life: "down" }] }) ?? "", /resume all$/);
  assert.match(repairHint({ processes: [{ life: "down" }] }) ?? "", /start all$/);
});
