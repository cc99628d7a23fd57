import assert from "node:assert/strict";
import { test } from "node:test";
import { DeadLinkDetector } from "./dead-link-detector.ts";

/**
 * Creates a detector that watches a remote, a local and a disconnected peer. `pass` advances the time and returns the
 * detector's actions.
 */
function createDetector() {
  const address = { id: 1, name: "order-1", host: "10.0.0.2", port: 20_000 };
  const peers = [
    { link: 5, address: { ...address, key: "ab" } },
    { link: 6, address },
    { link: 0, address: { ...address, key: "cd" } },
  ];
  const done: string[] = [];
  const detector = new DeadLinkDetector(0, {
    probe: (link) => done.push(`ask ${link}`),
    disconnect: (link) => done.push(`give up ${link}`),
  });
  let nowMs = 0;
  const pass = (ms: number, stepMs = 10): string[] => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += stepMs;
      detector.tick(nowMs, peers);
    }
    return done.splice(0);
  };
  return { detector, pass };
}

test("if a process on another machine goes silent, the front-end probes it once, and disconnects if there is no answer", () => {
  const { pass } = createDetector();
  assert.deepEqual(pass(990), []);
  assert.deepEqual(pass(1_000), ["ask 5"]);
  assert.deepEqual(pass(1_010), ["give up 5"]);
});

test("any answer from a peer resets the timer that detects a dead link", () => {
  const { detector, pass } = createDetector();
  assert.deepEqual(pass(2_900), ["ask 5"]);
  detector.noteActivity(5);
  assert.deepEqual(pass(2_900), ["ask 5"]);
});

test("time during which the local process was paused does not count towards the timeout for an unresponsive peer", () => {
  const { pass } = createDetector();
  assert.deepEqual(pass(60_000, 30_000), []);
});
