import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterStatus, ScrubStatus } from "../protocol/process.ts";
import { lastScrubLines, scrubNotes } from "./scrub-status.ts";

const clusterWith = (scrubs: ScrubStatus[], engine: ClusterStatus["engine"] = "embedded"): ClusterStatus => ({
  ...{ market: "toys", resource: "toys", engine, leader: "order-1", term: 1 },
  processes: scrubs.map((scrub, i) => ({
    ...{ name: `order-${i + 1}`, role: "order", id: i + 1, pid: 1, address: "", port: 0, restarts: 0 },
    ...{ up: true, life: "ready", scrub },
  })),
});

test("the status shows a running or waiting scrub, also before any has finished", () => {
  const shown = (...scrubs: ScrubStatus[]) => lastScrubLines(clusterWith(scrubs)).join();
  assert.equal(shown({}, {}), "");
  assert.equal(shown({ isRunning: true }), "last scrub: order-1 not yet (a scrub is running)");
  assert.equal(
    shown({}, { isDue: true }),
    "last scrub: order-1 not yet, order-2 not yet (a scrub is waiting)",
  );
  assert.equal(
    shown({ finishedAtMs: 1_500 }, { finishedAtMs: 2_000, isDue: true, isRunning: true }),
    "last scrub: order-1 at 1970-01-01T00:00:01Z, order-2 at 1970-01-01T00:00:02Z (a scrub is running)",
  );
});

const cases = [
  ["embedded", 1, 1, "down recover"],
  ["embedded", 3, 3, "down recover"],
  ["embedded", 1, 2, "check"],
  ["embedded", 1, 3, "repair"],
  ["postgres", 1, 1, "check"],
  ["etcd", 3, 3, "check"],
] as const;

for (const [engine, damaged, replicas, subcommands] of cases)
  test(`with ${damaged} of ${replicas} databases damaged (${engine}), the advice names: ${subcommands}`, () => {
    const scrubs = Array.from({ length: replicas }, (_, i) =>
      i < damaged ? { problem: "a row is missing" } : {},
    );
    assert.equal(
      scrubNotes(clusterWith(scrubs, engine))[0]
        ?.advice.match(/(?<=`bazaar )\w+/g)
        ?.join(" "),
      subcommands,
    );
  });
