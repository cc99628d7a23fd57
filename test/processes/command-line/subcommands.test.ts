/** Tests the subcommands that operate, disrupt and inspect a running market. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Ajv2020 } from "ajv/dist/2020.js";
import { call, metricByProcess } from "../../../lab/harness/http.ts";
import { Market, type ProcessRow } from "../../../lab/harness/market.ts";
import { bazaar, bazaarScriptPath, collectOutput, isAlive } from "../../../lab/harness/processes.ts";
import { eventually, poll } from "../../../lab/harness/wait.ts";
import { documentedMetrics } from "../../../scripts/references/metrics-page.ts";
import { readLoggedEvents } from "../../../src/processes/supervisor/children/logged-events.ts";
import type { ClusterStatus } from "../../../src/protocol/process.ts";
import {
  isFullDepth,
  runSuccessfully,
  shareMarket,
  startMarket,
  temporaryDirectory,
} from "../market.test-support.ts";

const sharedMarket = shareMarket({ frontends: 2 });
const processNames = ["order-1", "order-2", "order-3", "catalog-1", "catalog-2", "frontend-1", "frontend-2"];

async function waitForProcessState(
  name: string,
  state: ProcessRow["life"],
  otherThan?: ProcessRow,
): Promise<ProcessRow> {
  return await eventually(`${name} to be ${state}`, async () => {
    const row = await sharedMarket().process(name);
    return row.life === state && row.pid !== otherThan?.pid && row;
  });
}

test("`up` prints the market's address, and `status` shows every process", async () => {
  const market = sharedMarket();
  assert.match(market.supervisorOutput, /ready in \d+\.\d s: http:\/\/127\.0\.0\.1:\d+\n/);
  assert.match(market.supervisorOutput, /^catalogs +catalog-1 \d+(, catalog-\d \d+)*$/m);
  const { processes } = JSON.parse((await market.run("status", "--json")).stdout) as ClusterStatus;
  assert.deepEqual(
    processes.map(({ name, life }) => [name, life]),
    processNames.map((name) => [name, "ready"]),
  );
  const second = await bazaar("up", "--data", market.file("second"), "--port", `${market.port}`);
  assert.equal(second.code, 2);
  assert.match(second.stderr, new RegExp(`Port ${market.port} on 127.0.0.1 is taken by another program`));
});

test("each of two front-ends listens on its own port, which differs from the market's public port", async () => {
  const market = sharedMarket();
  const { data } = JSON.parse((await call(`${market.url}/cluster`)).body) as { readonly data: ClusterStatus };
  const ports = data.processes.filter(({ role }) => role === "frontend").map(({ port }) => port);
  assert.equal(new Set([...ports, market.port]).size, 3);
  for (const port of ports) {
    assert.equal((await call(`http://127.0.0.1:${port}/livez`)).status, 200);
    assert.match(market.supervisorOutput, new RegExp(`front-ends .*frontend-\\d ${port}`));
  }
});

test("/metrics and /cluster report every process, including one that is down, and /cluster matches its OpenAPI schema", async () => {
  const { url } = sharedMarket();
  for (const metric of ["bazaar_process_up", "process_resident_memory_bytes"]) {
    assert.deepEqual([...(await metricByProcess(url, metric, processNames.length)).keys()], processNames);
  }
  const sizes = { bazaar_log_commit_index: 3, bazaar_leader_known: 2, bazaar_position: 5 };
  for (const [metric, size] of Object.entries(sizes))
    assert.equal((await metricByProcess(url, metric, size)).size, size);

  await sharedMarket().killAndKeepDown("order-1");
  const up = await metricByProcess(url, "bazaar_process_up");
  assert.deepEqual([up.get("order-1"), up.get("order-2")], [0, 1]);
  assert.equal((await metricByProcess(url, "bazaar_log_commit_index", 2)).size, 2);
  const api = JSON.parse((await call(`${url}/openapi.json`)).body) as object;
  const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(api, "api");
  const { data } = JSON.parse((await call(`${url}/cluster`)).body) as { readonly data: unknown };
  assert.ok(ajv.validate("api#/components/schemas/Cluster", data), ajv.errorsText());
  assert.match((await sharedMarket().run("check")).stdout, /order-1 is down/);
  await sharedMarket().start("order-1");
  await waitForProcessState("order-1", "ready");
});

test("the metrics reference documents every metric that the market serves, with the right role and labels", async () => {
  const { body } = await call(`${sharedMarket().url}/metrics`);
  const series = [...body.matchAll(/^(\w+?)(?:_bucket|_sum|_count)?\{process="[^"]+",role="(\w+)"(.*)\} /gm)];
  assert.equal(series.length, body.match(/^\w/gm)?.length);
  for (const [line, name = "", role, labels = ""] of series) {
    const family = documentedMetrics[role as keyof typeof documentedMetrics][name];
    assert.ok(family, `not in the reference: ${line}`);
    const served = Array.from(labels.matchAll(/,(?!le=)(\w+)="/g), ([, label]) => label);
    // Only a market on several machines has the label `host`.
    assert.deepEqual(served, family.labels?.filter((label) => label !== "host") ?? [], line);
  }
});

test("`bazaar check` reports that all replicas have the same state, with and without --deep", async () => {
  const market = sharedMarket();
  await market.untilHealthy();
  const plain = await market.run("check");
  assert.equal(plain.code, 0, plain.stdout + plain.stderr);
  assert.match(plain.stdout, /equal at position \d+: [0-9a-f]{32}/);
  const deep = await market.run("check", "--deep", "--json");
  assert.equal(deep.code, 0, deep.stdout + deep.stderr);
  assert.equal(JSON.parse(deep.stdout).deep.sightings.length, 3);
});

/** Selects the lines of `log show` about this test's orders. Other lines, such as ticks, differ between calls. */
const selectOrderLines = (stdout: string): readonly string[] =>
  stdout.split("\n").filter((line) => line.includes("MossAndMoor"));
let expectedOrderLines: readonly string[] = [];

test("`log show` prints each order with its outcome, identically for every replica, and also works on a stopped replica", async () => {
  const market = sharedMarket();
  const order = (quantity: number) =>
    call(`${market.url}/orders`, { body: { name: "MossAndMoor", quantity } });
  assert.equal((await order(3)).status, 200);
  assert.equal((await order(1_000_000)).status, 409);
  await market.untilHealthy();
  const shown = await market.run("log", "show", "order-1");
  assert.equal(shown.code, 0, shown.stderr);
  expectedOrderLines = selectOrderLines(shown.stdout);
  assert.match(
    expectedOrderLines[0] ?? "",
    /^ +\d+ +\d+ +\d+ {2}buy 3 MossAndMoor \(.*\) +order \d+, total \d+$/,
  );
  assert.match(
    expectedOrderLines[1] ?? "",
    /buy 1000000 MossAndMoor .* refused, insufficient-stock: 1000000 MossAndMoor/,
  );

  const end = await market.run("log", "show", "leader", "--last", "1");
  // Count the lines that start with an index and a term: an entry has one such line, however many commands it contains.
  const entries = end.stdout.split("\n").filter((line) => /^ *\d+ +\d+ /.test(line.slice(0, 16)));
  assert.equal(entries.length, 1, end.stdout);

  await market.killAndKeepDown("order-2");
  // `log show` also works for a killed replica. It then omits the outcome of entries that the replica's database had
  // not stored yet.
  const down = await market.run("log", "show", "order-2", "--uncommitted");
  assert.equal(selectOrderLines(down.stdout).length, 2, down.stdout + down.stderr);
  const other = await market.run("log", "show", "order-3", "--uncommitted");
  assert.deepEqual(selectOrderLines(other.stdout), expectedOrderLines);
  await market.start("order-2");
});

test("`bazaar watch` prints the events of an election in causal order, and uses no colours when piped", async (t) => {
  const market = sharedMarket();
  await market.untilHealthy();
  const words = ["watch", "--only", "election,processes", "--data", market.data];
  const watching = spawn(process.execPath, [bazaarScriptPath, ...words]);
  t.after(() => watching.kill());
  const output = collectOutput(watching);
  await eventually("the watcher's first words", () =>
    /(leads in term \d+|no leader); waiting/.test(output.stderr),
  );
  const events = [/was killed/, /knows no leader in/, /starts an election/, /votes for order-/, /LEADER/];
  const showsElection = async (): Promise<boolean> => {
    await market.untilHealthy();
    const from = output.stdout.length;
    await runSuccessfully(market, "kill", "leader");
    const story = await poll(() => /was killed.*?LEADER/s.exec(output.stdout.slice(from))?.[0], 15_000);
    const places = events.map((pattern) => story?.search(pattern) ?? -1);
    return places.every((place, i) => place > (places[i - 1] ?? -1));
  };
  // Kill the leader up to three times, because one attempt may fail by chance: `watch` may not be connected yet, or may
  // print an event out of order if it arrives over 100 ms late.
  for (let kills = 1; !(await showsElection()); kills++) assert.ok(kills < 3, output.stdout);
  assert.ok(!output.stdout.includes("\u001b["), "no colours");
  assert.doesNotMatch(output.stdout, /connect|committed|lease/, "nothing but what was asked for");
});

test("a killed process is restarted automatically, but one killed with --stay-down stays down until `bazaar start`", async () => {
  const market = sharedMarket();
  await market.untilHealthy();
  const before = await market.process("order-1");
  await runSuccessfully(market, "kill", "order-1");
  const after = await waitForProcessState("order-1", "ready", before);
  assert.equal(after.restarts, before.restarts + 1);
  assert.equal(after.port, before.port);
  await runSuccessfully(market, "kill", "order-2", "--stay-down");
  await waitForProcessState("order-2", "down");
  await runSuccessfully(market, "start", "order-2");
  await waitForProcessState("order-2", "ready");
  assert.equal((await market.run("start", "order-2")).code, 1);
});

test("a subcommand aimed at the leader waits for a new leader if the old one was just killed", async () => {
  const market = sharedMarket();
  await market.untilHealthy();
  await runSuccessfully(market, "kill", "leader");
  await runSuccessfully(market, "log", "show", "leader", "--last", "1");
});

test("a process that receives SIGTERM exits gracefully, and is restarted", async () => {
  const market = sharedMarket();
  await market.untilHealthy();
  const before = await market.process("order-1");
  market.signal("SIGTERM", [before]);
  const after = await waitForProcessState("order-1", "ready", before);
  assert.equal(after.restarts, before.restarts + 1);
  const events = readLoggedEvents(join(market.data, "logs")).filter(({ process }) => process === "order-1");
  const exit = events.findLast(({ event }) => event.kind === "process-exited")?.event;
  assert.ok(exit?.kind === "process-exited");
  assert.deepEqual([exit.code, exit.signal], [0, null]);
});

test("`status` shows a process as paused until it is resumed, whether `bazaar pause` or a plain SIGSTOP paused it", async () => {
  const market = sharedMarket();
  await runSuccessfully(market, "pause", "order-2");
  const paused = await market.process("order-2");
  assert.deepEqual([paused.life, paused.up], ["paused", false]);
  assert.equal((await market.run("pause", "order-2")).code, 1);
  const refused = await market.run("repair", "order-1");
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /order-2 is paused/);
  assert.equal(existsSync(join(market.replicaDirectory("order-1"), "orders.sqlite.set-aside-1")), false);
  await runSuccessfully(market, "resume", "order-2");
  await waitForProcessState("order-2", "ready");
  await market.pause("catalog-1");
  await waitForProcessState("catalog-1", "paused");
  await runSuccessfully(market, "resume", "catalog-1");
  await waitForProcessState("catalog-1", "ready");
});

test("the group names `followers`, `frontends` and `all` apply a subcommand to every process in the group", async () => {
  const market = sharedMarket();
  await market.untilHealthy();
  const leader = /^order-\d/.exec(await runSuccessfully(market, "cut", "leader", "followers"))?.[0];
  const cuts = (await market.status()).links?.cuts ?? [];
  assert.equal(cuts.length, 4, "both ways, of each follower, and not of the followers between them");
  assert.ok(cuts.every(({ from, to }) => (from === leader) !== (to === leader)));
  await market.waitForLeaderOtherThan(String(leader));
  const among = await runSuccessfully(market, "cut", "followers", "followers");
  assert.match(among, /^order-\d and order-\d are cut off from each other until `heal`\n$/, "once");
  await runSuccessfully(market, "heal");
  await market.leader();

  await runSuccessfully(market, "pause", "frontends");
  const paused = (await market.status()).processes.filter(({ life }) => life === "paused");
  assert.deepEqual(
    paused.map(({ name }) => name),
    ["frontend-1", "frontend-2"],
  );
  assert.equal((await market.run("resume", "all")).code, 0, "those that are not paused do not matter");
  assert.equal((await market.run("resume", "all")).code, 1, "none is paused");

  // Unless the tests run at full depth, skip `kill all`, because lesson 1 in lessons.test.ts covers it.
  if (!isFullDepth) return;
  const before = new Set((await market.status()).processes.map(({ pid }) => pid));
  await runSuccessfully(market, "kill", "all");
  await eventually("all processes to be new", async () => {
    const { processes } = await market.status();
    return processes.every(({ pid, life }) => life === "ready" && !before.has(pid));
  });
});

const responseMsMax = 1_500;

test("while one of two front-ends is paused or dead, new connections to the public port are served without delay", async () => {
  const market = sharedMarket();
  /** Sends `count` requests, each on a new connection, and asserts that each is answered quickly. */
  const connect = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const { status, tookMs } = await call(`${market.url}/livez`);
      assert.ok(status === 200 && tookMs < responseMsMax, `${status} after ${tookMs} ms`);
    }
  };
  for (const frontend of ["frontend-1", "frontend-2"]) {
    await runSuccessfully(market, "pause", frontend);
    await connect(20);
    await runSuccessfully(market, "resume", frontend);
    await connect(5);
  }
  await market.killAndKeepDown("frontend-1");
  await connect(20);
  await market.start("frontend-1");
  await waitForProcessState("frontend-1", "ready");
  await connect(20);
});

const invalidCommandCases: readonly (readonly [code: number, said: RegExp, ...words: string[]])[] = [
  [1, /There is no process order-9; there are order-1, order-2, order-3, catalog-1, /, "pause", "order-9"],
  [1, /one process at a time/, "repair", "all"],
  [1, /frontend-1 is not an order replica/, "repair", "frontend-1"],
  [1, /There is no process order-9; there are order-1, /, "cut", "order-1", "order-9"],
  [1, /order-1 cannot be cut off from itself/, "cut", "order-1", "order-1"],
  [1, /catalog-1 and catalog-2 do not communicate/, "cut", "catalog-1", "catalog-2"],
  [1, /There is no process nobody/, "slow", "nobody", "5"],
  [2, /delay in milliseconds must be an integer from 0 to 60000, not 1\.5/, "slow", "order-1", "1.5"],
  [2, /delay in milliseconds must be/, "slow", "order-1", "60001"],
  [2, /--loss must be a number from 0 to 0\.9/, "slow", "order-1", "5", "--loss", "1"],
  [2, /`cut` needs B/, "cut", "order-1"],
  [2, /unknown topic elections.*\n.*election, replication, leases/, "watch", "--only", "elections"],
  [0, /no link was cut or slowed/, "heal"],
];

test("`pause`, `repair`, `cut`, `slow` and `watch` refuse invalid targets and arguments, and say why", async () => {
  await Promise.all(
    invalidCommandCases.map(async ([code, said, subcommand = "", ...words]) => {
      const ran = await sharedMarket().run(subcommand, ...words);
      assert.deepEqual([ran.code, said.test(ran.stderr)], [code, true], ran.stderr + ran.stdout);
    }),
  );
});

test("all processes exit when the supervisor is killed with SIGKILL, and `up` works again immediately", async () => {
  const market = sharedMarket();
  await runSuccessfully(market, "pause", "order-2");
  const pids = (await market.status()).processes.map(({ pid }) => pid ?? 0);
  market.supervisor.kill("SIGKILL");
  await market.exited;
  const areGone = () => !pids.some(isAlive);
  await Promise.all([market.up(), eventually("all processes to be gone", areGone, 5_000)]);
  assert.ok((await market.status()).processes.every(({ up }) => up));
});

test("Ctrl-C gracefully stops all processes, including paused ones and `watch`, and the log stays readable", async () => {
  const market = sharedMarket();
  const watcher = spawn(process.execPath, [bazaarScriptPath, "watch", "--json", "--data", market.data]);
  const watched = collectOutput(watcher);
  const watcherEnded = once(watcher, "close");
  await eventually("the watcher to start", () => watched.stderr.includes("waiting for events"));
  // The watcher is known to be connected once it has received an event.
  await eventually("an event", async () => {
    // Kill the catalog only when it is ready: the supervisor gives up on a process that keeps dying during startup.
    if ((await market.process("catalog-1")).life === "ready") await market.kill("catalog-1");
    return watched.stdout.includes('"kind":"process-exited"');
  });
  await market.untilHealthy();
  await market.pause("order-3", "frontend-2");
  market.supervisor.kill("SIGINT");
  assert.equal(await market.exited, 0);
  assert.deepEqual(market.pidsSeen.filter(isAlive), []);
  assert.equal(existsSync(join(market.data, "control.sock")), false);
  assert.deepEqual(await watcherEnded, [0, null], watched.stderr);
  const after = await market.run("status");
  assert.equal(after.code, 4);
  assert.ok(after.stderr.includes(` --data ${market.data}`), after.stderr);
  const stopped = await market.run("log", "show", "order-3");
  assert.deepEqual(selectOrderLines(stopped.stdout), expectedOrderLines, stopped.stderr);
  const json = await market.run("log", "show", "order-3", "--json", "--from", "2", "--limit", "1");
  const { index, committed } = JSON.parse(json.stdout) as {
    readonly index: number;
    readonly committed: boolean;
  };
  assert.deepEqual([index, committed], [2, true]);
});

test("a copy of a data directory runs beside the original without affecting it", async (t) => {
  const small = { orders: 1, catalogs: 0 };
  const original = await startMarket(t, { ...small, directory: temporaryDirectory(t) });
  original.supervisor.kill("SIGKILL");
  await eventually("all processes to be gone", () => !original.pidsSeen.some(isAlive));
  const directory = temporaryDirectory(t);
  const data = join(directory, "data");
  cpSync(original.data, data, { recursive: true, filter: (path) => !path.endsWith(".sock") });
  await original.up();
  for (const subcommand of ["down", "shop"]) {
    const { code, stderr } = await bazaar(subcommand, "--data", data);
    assert.equal(code, 4, stderr);
    assert.match(stderr, /^bazaar: No market is running in /);
  }
  const copy = await Market.start({ ...small, directory });
  await copy.close();
  assert.ok(existsSync(join(original.data, "cluster.json")));
  assert.equal((await original.process("order-1")).life, "ready");
});
