import assert from "node:assert/strict";
import { test } from "node:test";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { findVictimInEvents } from "./victims.ts";

const timelineEvent = (process: string, event: TimelineEvent["event"]): TimelineEvent => ({
  at: 0,
  process,
  event,
});
const killedEvent = (name: string): TimelineEvent => timelineEvent(name, { kind: "process-killed" });
const stateChangedEvent = (name: string, state: "leader" | "follower", term: number): TimelineEvent =>
  timelineEvent(name, { kind: "state-changed", state, term, leader: null });
const firstTermEvents = [
  stateChangedEvent("order-1", "leader", 1),
  stateChangedEvent("order-3", "follower", 1),
];
const handOverEvent = stateChangedEvent("order-3", "leader", 2);

test("the fault experiment reports a killed replica's role and term, and fails if leadership changed just before the kill", () => {
  assert.deepEqual(
    findVictimInEvents([...firstTermEvents, killedEvent("order-1"), handOverEvent], "leader"),
    {
      name: "order-1",
      was: "leader in term 1",
    },
  );
  assert.equal(
    findVictimInEvents([...firstTermEvents, killedEvent("order-3")], "replica").was,
    "follower in term 1",
  );
  assert.throws(
    () => findVictimInEvents([...firstTermEvents, handOverEvent, killedEvent("order-1")], "leader"),
    /order-1 lost its role/,
  );
  assert.throws(
    () => findVictimInEvents([...firstTermEvents, handOverEvent, killedEvent("order-3")], "replica"),
    /order-3 lost its role/,
  );
});

test("the fault experiment fails if the catalog that it killed was no longer connected to the front-end", () => {
  const connected = timelineEvent("frontend-1", { kind: "peer-connected", peer: "catalog-1" });
  const lost = timelineEvent("frontend-1", { kind: "peer-lost", peer: "catalog-1" });
  assert.equal(
    findVictimInEvents([connected, killedEvent("catalog-1"), lost], "catalog").was,
    "connected to frontend-1",
  );
  assert.throws(
    () => findVictimInEvents([connected, lost, killedEvent("catalog-1")], "catalog"),
    /lost its role/,
  );
});
