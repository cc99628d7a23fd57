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
const placedRequest = (order: number, term = 1): ScenarioRequest => ({
  term,
  outcome: { kind: "placed", order, position: order },
});
const repeatedRequest: ScenarioRequest = { outcome: { kind: "repeated", position: 0 } };
const ordersFailedEvent = (unavailable: number, unknown: number): ScenarioEvent => [
  "frontend-1",
  { kind: "orders-failed", unavailable, unknown },
];

const replicas = ["order-1", "order-2", "order-3"];
const cluster = {
  leader: "order-1",
  processes: [
    ...replicas.map((name) => ({ name, role: "order", life: "ready", position: 9, stateHash: "ab" })),
    ...["frontend-1", "frontend-2"].map((name) => ({ name, role: "frontend", life: "ready" })),
  ],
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
    placedRequest(1, 2),
  ],
  "6-leader-whom-nobody-hears.md": [
    ["order-3", { kind: "link-cut", peer: "order-2", oneWay: false }],
    electedEvent("order-2", 2),
    placedRequest(0, 2),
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

const startOf = (process: string): readonly ScenarioEvent[] => [
  [process, { kind: "process-started", pid: 1 }],
  [process, { kind: "process-ready", tookMs: 1 }],
];
const startEvents = [...replicas.flatMap(startOf), electedEvent("order-3", 1)];

/** The lesson's steps after the scenario `story`, with its parts `everyMs` apart. */
function stepsAfter(lesson: Lesson, story: Scenario, everyMs = 100) {
  const parts = [...startEvents, ...story].map((part, i) => ({
    part,
    at: scenarioStartMs + i * everyMs,
  }));
  const events = new EventHistory(
    parts.flatMap(({ part, at }) =>
      isScenarioEvent(part) ? [{ at, process: part[0], event: part[1] }] : [],
    ),
  );
  const requests = parts.flatMap(({ part, at }): LessonRequest[] => {
    const asked = { at, term: 1, reference: "lesson", item: "FishCo", quantity: 1 };
    return isScenarioEvent(part) ? [] : [{ ...asked, outcome: { kind: "refused" }, ...part }];
  });
  return evaluateLessonSteps(lesson, "lesson", { cluster, events, requests });
}

const isLessonDone = (...given: Parameters<typeof stepsAfter>): boolean =>
  !stepsAfter(...given).some(isStepMissing);

const sentencesAfter = (number: number, story: Scenario): string =>
  stepsAfter(lessons[number - 1] as Lesson, story)
    .flatMap(({ seen }) => seen ?? [])
    .join(" ");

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
        assert.ok(
          isLessonDone(lesson, [...story.slice(0, i), ...startEvents, ...story, ...story.slice(0, i)]),
        );
    });
  });
}

test("`bazaar lesson` tells the student if the order that the lesson requires was not sent, or was refused", () => {
  const [lesson] = lessons;
  assert.ok(lesson);
  const refused: LessonRequest = {
    at: 1,
    reference: "x",
    term: 1,
    item: "FishCo",
    quantity: 1,
    outcome: { kind: "refused" },
  };
  const missing = (requests: readonly LessonRequest[]): string | undefined =>
    evaluateLessonSteps(lesson, "x", { cluster, events: new EventHistory([]), requests })[0]?.missing;
  assert.match(missing([]) ?? "", /"reference": "x"/);
  assert.match(missing([refused]) ?? "", /was refused/);
});

test("lesson 7 is about the order that was repeated, and not about a later one that also got a 504", () => {
  const story = [placedRequest(0), ordersFailedEvent(0, 1), repeatedRequest];
  const probe = [placedRequest(1), ordersFailedEvent(0, 1), ordersFailedEvent(1, 0)];
  assert.match(sentencesAfter(7, [...story, ...probe]), /^Order 0,.* order 0 came again.* 503/);
  assert.doesNotMatch(sentencesAfter(7, [ordersFailedEvent(0, 1), ...probe]), /again/);
});

test("a verdict counts no rival's vote, no resent order as refused, and no former leader as the leader", () => {
  const vote = (process: string, to: number): ScenarioEvent => [
    process,
    { kind: "vote-granted", term: 2, to },
  ];
  const begin = [placedRequest(0), killedEvent("order-3")];
  assert.match(
    sentencesAfter(5, [...begin, vote("order-4", 1), vote("order-5", 2), electedEvent("order-2", 2)]),
    /votes of order-2, order-5\.$/,
  );
  assert.match(
    sentencesAfter(3, [...begin, repeatedRequest, { outcome: { kind: "sold-out" } }]),
    /1 order took 1 FishCo, and 1 found too few left/,
  );
  const steppedDown: ScenarioEvent = [
    "order-3",
    { kind: "state-changed", state: "follower", term: 1, leader: null },
  ];
  assert.doesNotMatch(sentencesAfter(2, [steppedDown, ...begin]), /which led/);
});

test("a lesson that the market cannot show says so before its first step", () => {
  const firstHint = (number: number, changed: object): string =>
    evaluateLessonSteps(lessons[number - 1] as Lesson, "x", {
      cluster: { ...cluster, ...changed },
      events: new EventHistory([]),
      requests: [],
    })[0]?.missing ?? "";
  const processes = cluster.processes.slice(2, 4);
  assert.match(firstHint(4, { processes }), /two front-ends/);
  for (const number of [6, 7, 8]) assert.match(firstHint(number, { processes }), /three order replicas/);
  assert.match(firstHint(1, { standalone: true }), /standalone/);
});

test("after a lesson, each remaining fault produces a hint that names the subcommand to repair it", () => {
  const repairHint = (changed: object): string | undefined =>
    repairSteps({ ...cluster, ...changed }).find(isStepMissing)?.missing;
  assert.equal(repairHint({}), undefined);
  assert.match(repairHint({ links: { cuts: [], slows: [] } }) ?? "", /heal$/);
  assert.match(repairHint({ processes: [{ life: "paused" }, { life: "down" }] }) ?? "", /resume all$/);
  assert.match(repairHint({ processes: [{ life: "down" }] }) ?? "", /start all$/);
});
