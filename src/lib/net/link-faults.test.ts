/**
 * Tests how link rules (cuts and delays) become the faults of one connection, and the `FaultQueue` that applies those
 * faults.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { FaultQueue } from "./fault-queue.ts";
import { LinkFaults, type LinkRules, linkFaultBetween, noLinkRules } from "./link-faults.ts";

const noFault = { cut: false, delayMs: 0, loss: 0 };
const cutFault = { ...noFault, cut: true };

test("a one-way link cut blocks sending at one process and receiving at the other, and affects no other link", () => {
  const oneWay: LinkRules = { ...noLinkRules, cuts: [{ from: "a", to: "b" }] };
  assert.deepEqual(linkFaultBetween(oneWay, "a", "b"), { sending: cutFault, receiving: noFault });
  assert.deepEqual(linkFaultBetween(oneWay, "b", "a"), { sending: noFault, receiving: cutFault });
  assert.equal(linkFaultBetween(oneWay, "a", "c"), undefined);
  assert.equal(linkFaultBetween(oneWay, "c", "b"), undefined);
  const bothWays: LinkRules = { ...oneWay, cuts: [...oneWay.cuts, { from: "b", to: "a" }] };
  assert.deepEqual(linkFaultBetween(bothWays, "a", "b"), { sending: cutFault, receiving: cutFault });
});

test("when a process is given a network delay, that process delays what it sends and receives, and its peers add no further delay", () => {
  const rules: LinkRules = { ...noLinkRules, slows: [{ name: "a", delayMs: 30, loss: 0.1 }] };
  const slow = { cut: false, delayMs: 30, loss: 0.1 };
  assert.deepEqual(linkFaultBetween(rules, "a", "b"), { sending: slow, receiving: slow });
  assert.equal(linkFaultBetween(rules, "b", "a"), undefined);
  const alsoCut: LinkRules = { ...rules, cuts: [{ from: "b", to: "a" }] };
  assert.deepEqual(linkFaultBetween(alsoCut, "a", "b"), { sending: slow, receiving: { ...slow, cut: true } });
});

test("connecting to a peer hangs only while a simulated network fault cuts the link in either direction", () => {
  const faults = new LinkFaults(() => 0);
  assert.equal(faults.active, false);
  faults.set("a", { ...noLinkRules, cuts: [{ from: "b", to: "a" }] });
  assert.deepEqual(
    [faults.active, faults.connectingHangs("b"), faults.connectingHangs("c")],
    [true, true, false],
  );
  faults.set("a", { ...noLinkRules, cuts: [{ from: "a", to: "c" }] });
  assert.deepEqual([faults.connectingHangs("b"), faults.connectingHangs("c")], [false, true]);
  faults.set("a", { ...noLinkRules, slows: [{ name: "a", delayMs: 5, loss: 0 }] });
  assert.deepEqual([faults.active, faults.connectingHangs("c")], [true, false]);
  faults.set("a", noLinkRules);
  assert.deepEqual([faults.active, faults.faultForPeer("a")], [false, undefined]);
});

const arbitraryFault = fc.record({
  cut: fc.boolean(),
  delayMs: fc.constantFrom(0, 1, 50),
  loss: fc.constantFrom(0, 0.5),
});
const arbitraryQueueAction = fc.oneof(
  fc.constant({ kind: "push" } as const),
  fc.record({ kind: fc.constant("setFault" as const), fault: arbitraryFault }),
);

test("`FaultQueue` delivers every chunk in order, whatever network faults are injected", async () => {
  await fc.assert(
    fc.property(arbitraryFault, fc.array(arbitraryQueueAction, { maxLength: 60 }), (first, steps) => {
      const passed: number[] = [];
      let dice = 0;
      const random = (): number => (dice++ % 2) * 0.9;
      const queue = new FaultQueue(first, (bytes) => passed.push(bytes.readUInt8(0)), random);
      let pushed = 0;
      for (const one of steps) {
        if (one.kind === "setFault") queue.setFault(one.fault);
        else {
          const before = passed.length;
          queue.push(Buffer.from([pushed++]));
          if (queue.isCut) assert.equal(passed.length, before);
        }
        assert.equal(queue.heldBytes > 0, passed.length < pushed);
      }
      queue.setFault(undefined);
      assert.equal(queue.heldBytes, 0);
      queue.clear();
      assert.deepEqual(
        passed,
        Array.from({ length: pushed }, (_, i) => i),
      );
    }),
  );
});

test("`FaultQueue` delivers 5,000 delayed chunks once their delay is over", async () => {
  const count = 5_000;
  const all = Promise.withResolvers<void>();
  let passed = 0;
  const began = performance.now();
  const queue = new FaultQueue(
    { ...noFault, delayMs: 50 },
    () => {
      if (++passed === count) all.resolve();
    },
    () => 0,
  );
  for (let i = 0; i < count; i++) queue.push(Buffer.alloc(1));
  await all.promise;
  // Allow 1 ms less than the injected delay, because timers use a coarser clock than `performance.now`.
  assert.ok(performance.now() - began >= 49);
  assert.equal(queue.heldBytes, 0);
});
