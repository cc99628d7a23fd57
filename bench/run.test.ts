/**
 * Smoke tests of the benchmarks. The runs are too short for meaningful figures, so only the output's form is checked.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { allRows } from "./headline.ts";
import { hasWrk } from "./peers/programs.ts";
import { benchmarkGroups } from "./scenarios.ts";
import { selectBenchmarks } from "./selection.ts";
import { startForkedServer } from "./servers.ts";
import { oneItemOrders } from "./workload.ts";
import { closedLoop } from "./works.ts";

test("`--only <row name>` selects just the benchmarks needed for that row of the results table", () => {
  for (const { name, work, system, peer, peerWork = work } of allRows) {
    const measured = selectBenchmarks(benchmarkGroups, allRows, [name]).flatMap(({ systems, works }) =>
      works
        .filter(({ isWarmUp }) => !isWarmUp)
        .flatMap((one) =>
          systems
            .filter((some) => one.systems?.includes(some.name))
            .map((some) => `${one.name}: ${some.name}`),
        ),
    );
    const compared =
      peer === undefined ? [`${work}: ${system}`] : [`${work}: ${system}`, `${peerWork}: ${peer}`];
    assert.deepEqual(measured.sort(), compared.sort());
  }
});

test("the wrk load generator completes requests against the bare HTTP server without errors", {
  skip: !hasWrk(),
}, async () => {
  const server = await startForkedServer("./bare-server.ts");
  try {
    const closed = await closedLoop({ requests: oneItemOrders, connections: 2 })(server, 1);
    assert(closed.operations > 1);
    assert.equal(closed.errors, 0);
  } finally {
    await server.close();
  }
});

test("a benchmark run writes its results as JSON, even without git", { skip: !hasWrk() }, async () => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-bench-test-"));
  try {
    const json = join(directory, "results.json");
    const words = ["--only", "standalone-start", "--rounds", "1", "--seconds", "1", "--json", json];
    const program = fileURLToPath(new URL("./main.ts", import.meta.url));
    const env = { ...process.env, GIT_DIR: join(directory, "none") };
    const { stdout } = await promisify(execFile)(process.execPath, [program, ...words], { env });
    assert.match(stdout, /^time to ready, standalone +[\d.]+ s/m);
    const { commit, results, failures } = JSON.parse(readFileSync(json, "utf8")) as {
      readonly commit: string;
      readonly results: readonly { readonly work: string }[];
      readonly failures: readonly string[];
    };
    assert.deepEqual(
      results.map(({ work }) => work),
      ["start", "start"],
    );
    assert.deepEqual(failures, []);
    assert.equal(commit, "unknown");
  } finally {
    rmSync(directory, { recursive: true });
  }
});
