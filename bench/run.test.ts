/** The shortest runs of the benchmark's parts. Their figures mean nothing, so only their form is tested. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { headline } from "./headline.ts";
import { hasWrk } from "./peers/programs.ts";
import { groups } from "./scenarios.ts";
import { selected } from "./selection.ts";
import { startForked } from "./servers.ts";
import { oneItemOrders } from "./workload.ts";
import { closedLoop, openLoop } from "./works.ts";

test("each row of the headline selects one work, for just the systems that it compares", () => {
  for (const { name, work, system, peer } of headline) {
    const measured = selected(groups, headline, [name]).flatMap(({ systems, works }) =>
      works
        .filter(({ isWarmUp }) => !isWarmUp)
        .flatMap((one) =>
          systems
            .filter((some) => one.systems?.includes(some.name))
            .map((some) => `${one.name}: ${some.name}`),
        ),
    );
    const compared = peer === undefined ? [system] : [system, peer];
    assert.deepEqual(measured.sort(), compared.map((some) => `${work}: ${some}`).sort());
  }
});

test("both kinds of load reach a server", { skip: !hasWrk() }, async () => {
  const server = await startForked("./bare-server.ts");
  try {
    const closed = await closedLoop({ requests: oneItemOrders, connections: 2 })(server, 1);
    assert(closed.operations > 1);
    assert.equal(closed.errors, 0);
    const open = await openLoop({ requests: oneItemOrders, perSecond: 50, connections: 4 })(server, 1);
    // A very busy machine may answer some too late.
    assert(open.operations > 0);
    assert.equal(open.operations + open.errors, 50);
  } finally {
    await server.close();
  }
});

test("a run writes its results as JSON, and into a page, also without git", { skip: !hasWrk() }, async () => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-bench-test-"));
  try {
    const [page, json] = [join(directory, "page.md"), join(directory, "results.json")];
    writeFileSync(page, "# Figures\n\n### Limits\n\nWhat they mean.\n");
    const words = ["--only", "append", "--rounds", "1", "--seconds", "1", "--json", json, "--markdown", page];
    const program = fileURLToPath(new URL("./run.ts", import.meta.url));
    const env = { ...process.env, GIT_DIR: join(directory, "none") };
    const { stdout } = await promisify(execFile)(process.execPath, [program, ...words], { env });
    assert.match(stdout, /^records of 100 bytes, fdatasync after each +one process +[\d,.]+\/s/m);
    const { commit, results, failures } = JSON.parse(readFileSync(json, "utf8")) as {
      readonly commit: string;
      readonly results: readonly { readonly work: string }[];
      readonly failures: readonly string[];
    };
    assert.deepEqual(
      results.map(({ work }) => work),
      ["append"],
    );
    assert.deepEqual(failures, []);
    assert.equal(commit, "unknown");
    assert.match(
      readFileSync(page, "utf8"),
      /^# Figures\n\n### Limits\n\n\| work .*\n.*What they mean\.\n$/s,
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});
