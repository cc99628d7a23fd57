import assert from "node:assert/strict";
import { test } from "node:test";
import {
  clusterAfterEvents,
  failureEventIndexes,
  orderRates,
  type RecordedEvent,
  type Recording,
} from "./recording.ts";

const makeRecordedEvent = (process: string, given: RecordedEvent["event"], at = 0): RecordedEvent => {
  return { at, process, event: given, kind: given.kind, topic: "", tone: "quiet", text: "" };
};

test("the leader, network links and process states at any moment can be reconstructed from the recorded events", () => {
  const started = ["order-1", "order-2", "frontend-1"].flatMap((name) => [
    makeRecordedEvent(name, { kind: "process-started", pid: 7 }),
    makeRecordedEvent(name, { kind: "process-ready", tookMs: 1 }),
  ]);
  const leads = { kind: "state-changed", state: "leader", term: 2, leader: 2 } as const;
  const exited = {
    kind: "process-exited",
    code: null,
    signal: "SIGKILL",
    wanted: false,
    restartInMs: 0,
  } as const;
  const events = [
    ...started,
    makeRecordedEvent("order-2", leads),
    makeRecordedEvent("order-1", { kind: "link-cut", peer: "order-2", oneWay: false }),
    makeRecordedEvent("order-1", { kind: "links-healed" }),
    makeRecordedEvent("order-2", exited),
  ];
  const recording: Recording = { market: "stocks", resource: "stocks", events, counts: [], orders: [] };
  const at = (count: number) => clusterAfterEvents(recording, count);
  assert.deepEqual([at(6).leader, at(7).leader, at(7).term, at(10).leader], [null, "order-2", 2, null]);
  assert.equal(at(8).links?.cuts.length, 2);
  assert.equal(at(9).links, undefined);
  const states = at(10).processes.map(({ name, life, restarts }) => [name, life, restarts]);
  assert.deepEqual(states, [
    ["order-1", "ready", 0],
    ["order-2", "down", 1],
    ["frontend-1", "ready", 0],
  ]);
});

test("the order rate is computed from successive order counts", () => {
  const orders = [
    { at: 1_000, orders: 0, position: 0 },
    { at: 3_000, orders: 50, position: 70 },
    { at: 5_000, orders: 50, position: 70 },
  ];
  const rates = orderRates({ orders }).map(({ at, ordersPerSecond }) => [at, ordersPerSecond]);
  assert.deepEqual(rates, [
    [3_000, 25],
    [5_000, 0],
  ]);
});

test("a recorded kill and the process exit that it causes count as one failure, not two", () => {
  const exited = { kind: "process-exited", code: 1, signal: null, restartInMs: 0 } as const;
  const events = [
    makeRecordedEvent("order-1", { kind: "process-started", pid: 7 }),
    makeRecordedEvent("order-1", { kind: "process-killed" }),
    makeRecordedEvent("order-1", { ...exited, wanted: false }),
    makeRecordedEvent("order-2", { ...exited, wanted: false }),
    makeRecordedEvent("order-3", { kind: "process-killed" }),
    makeRecordedEvent("order-3", { ...exited, wanted: true }),
    makeRecordedEvent("order-3", { ...exited, wanted: false }),
    makeRecordedEvent("order-3", { kind: "link-slowed", delayMs: 0, loss: 0 }),
    makeRecordedEvent("order-3", { kind: "process-paused" }),
  ];
  assert.deepEqual(failureEventIndexes(events), [1, 3, 4, 6, 8]);
});

const replay = (
  events: readonly RecordedEvent[],
  system: Partial<Recording> = {},
): ReturnType<typeof clusterAfterEvents> =>
  clusterAfterEvents({ market: "", resource: "", events, counts: [], orders: [], ...system }, events.length);

test("a recording of 0.8 shows what it lacks as unknown", () => {
  const events = [makeRecordedEvent("frontend-1", { kind: "process-ready", tookMs: 1 })];
  assert.equal(replay(events).hasLogGaps, true, "the system");
  assert.equal(replay(events, { engine: "course", protocol: "flask" }).hasLogGaps, true, "the leader");
  assert.equal(replay(events, { engine: "course", protocol: "pygmy" }).hasLogGaps, false);
  const { processes, unloggedProcesses } = replay([makeRecordedEvent("order-1", { kind: "disk-freed" })]);
  assert.deepEqual([processes, unloggedProcesses], [[], [{ name: "order-1", role: "order", id: 1 }]]);
});

test("a replay forgets removed replicas, and the processes and cuts of the market's earlier starts", () => {
  const { processes, links } = replay([
    makeRecordedEvent("frontend-2", { kind: "process-started", pid: 1 }),
    makeRecordedEvent("frontend-2", { kind: "link-cut", peer: "order-1", oneWay: false }),
    makeRecordedEvent("order-1", { kind: "process-started", pid: 2, run: "b" }),
    makeRecordedEvent("order-2", { kind: "process-started", pid: 3, run: "b" }),
    makeRecordedEvent("order-1", { kind: "members-changed", members: [{ id: 1, role: "voter" }] }),
    makeRecordedEvent("order-2", { kind: "process-killed" }),
  ]);
  assert.deepEqual([processes.map(({ name }) => name), links], [["order-1"], undefined]);
});
