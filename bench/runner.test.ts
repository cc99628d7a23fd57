import assert from "node:assert/strict";
import { test } from "node:test";
import { runBenchmarks } from "./runner.ts";
import type { BenchmarkSystem } from "./servers.ts";
import type { Workload } from "./works.ts";

test("systems start once, warm up in turns, take turns in reversing order, and are closed even if one fails", async () => {
  const events: string[] = [];
  const systems = ["A", "B", "C"].map(
    (name): BenchmarkSystem => ({
      name,
      start: async () => ({
        url: name,
        parts: async () => new Map(),
        close: async () => void events.push(`close-${name}`),
      }),
    }),
  );
  const work = (name: string): Workload => ({
    name,
    title: name,
    measure: async ({ url }, seconds) => {
      if (url === "C") throw new Error("broken");
      events.push(`${name}-${url}`);
      return { operations: 1, seconds, errors: 0 };
    },
  });
  const works = [{ ...work("warm"), isWarmUp: true, operationsMin: 2 }, work("load")] as const;
  const { failures } = await runBenchmarks([{ name: "shop", title: "", systems, works }], {
    rounds: 2,
    seconds: 1,
    log: () => undefined,
  });
  assert.equal(
    events.join(" "),
    "warm-A warm-B warm-A warm-B load-A load-B load-B load-A close-A close-B close-C",
  );
  assert.deepEqual(failures, ["C failed in shop: broken"]);
});
