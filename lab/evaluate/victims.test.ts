import assert from "node:assert/strict";
import { test } from "node:test";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import { victimIn } from "./victims.ts";

const logged = (process: string, event: TimelineEvent["event"]): TimelineEvent => ({ at: 0, process, event });
const killed = (name: string): TimelineEvent => logged(name, { kind: "process-killed" });
const became = (name: string, state: "leader" | "follower", term: number): TimelineEvent =>
  logged(name, { kind: "state-changed", state, term, leader: null });
const firstTerm = [became("order-1", "leader", 1), became("order-3", "follower", 1)];
const handOver = became("order-3", "leader", 2);

test("the fault experiment reports a killed replica's role and term, and fails if leadership changed just before the kill", () => {
  assert.deepEqual(victimIn([...firstTerm, killed("order-1"), handOver], "leader"), {
    name: "order-1",
    was: "leader in term 1",
  });
  assert.equal(victimIn([...firstTerm, killed("order-3")], "replica").was, "follower in term 1");
  assert.throws(
    () => victimIn([...firstTerm, handOver, killed("order-1")], "leader"),
    /order-1 lost its role/,
  );
  assert.throws(
    () => victimIn([...firstTerm, handOver, killed("order-3")], "replica"),
    /order-3 lost its role/,
  );
});

test("the fault experiment accepts the kill of a catalog only if the front-end was connected to it at that moment", () => {
  const connected = logged("frontend-1", { kind: "peer-connected", peer: "catalog-1" });
  const lost = logged("frontend-1", { kind: "peer-lost", peer: "catalog-1" });
  assert.equal(victimIn([connected, killed("catalog-1"), lost], "catalog").was, "connected to frontend-1");
  assert.throws(() => victimIn([connected, lost, killed("catalog-1")], "catalog"), /lost its role/);
});
