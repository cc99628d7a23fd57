/**
 * Runs `bazaar torture` with every fault that this machine can inject. A full-depth run uses a random seed, and prints
 * it on failure.
 */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bazaar, bazaarScriptPath, hasExited, waitForExit } from "../../../lab/harness/processes.ts";
import { allFaultKinds } from "../../../lab/torture/fault-kinds.ts";
import type { TortureReport } from "../../../lab/torture/main.ts";
import { isFullDepth } from "../market.test-support.ts";

/**
 * A busy machine may complete only one round of faults in a short run. Seed 3 is used because its first round already
 * injects three faults.
 */
const shortRunFlags = ["--seed", "3", "--seconds", "15", "--clients", "8", "--rate", "60"];
const tortureFlags = isFullDepth ? ["--seconds", "60"] : shortRunFlags;

test("`bazaar torture` finds no violated guarantee under any kind of fault, and lists the faults that it could not inject", async (t) => {
  const child = spawn(process.execPath, [
    bazaarScriptPath,
    "torture",
    ...tortureFlags,
    "--faults",
    "all",
    "--json",
  ]);
  const ended = waitForExit(child);
  t.after(async () => {
    // `torture` stops its own market when it is signalled.
    if (!hasExited(child)) child.kill("SIGTERM");
    await ended;
  });
  const { code, stdout, stderr } = await ended;
  assert.equal(code, 0, `${stdout}${stderr}`);
  const { seed, faults, notRun, operations, anomalies } = JSON.parse(stdout) as TortureReport;
  assert.deepEqual(anomalies, []);
  const named = [...Object.keys(faults), ...notRun.map(({ kind }) => kind)].sort();
  assert.deepEqual(named, [...allFaultKinds].sort(), "every kind is reported");
  for (const { kind, why } of notRun) t.diagnostic(`seed ${seed}, not run: ${kind}, because it ${why}`);
  const struck = Object.values(faults).reduce((sum, count) => sum + count, 0);
  assert.ok(struck >= 2, `only ${struck} faults were injected`);
  assert.ok(operations.ordersPlaced > 100 && operations.reads > 100, JSON.stringify(operations));
  t.diagnostic(`seed ${seed}: ${struck} faults, ${operations.judged} operations judged`);
});

/** Whether a growing history already has a look-up that shows an order as active after its cancellation. */
function hasStaleLookUp(file: string) {
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(1, -1) : [];
  const answered = lines.map((line) => JSON.parse(line)).filter(({ status }) => status === 200);
  const cancellations = answered.filter(({ op }) => op === "cancel");
  return answered.some(
    ({ op, number, cancelled, start }) =>
      op === "query" && !cancelled && cancellations.some((one) => one.number === number && one.end < start),
  );
}

test("`bazaar torture` finds the deliberate bug that answers a late look-up from any replica", async (t) => {
  const hooks = new URL("mutant-hooks.test-support.ts?late-lookup-from-any-replica", import.meta.url);
  // A run that finds an anomaly keeps its files.
  const directory = mkdtempSync(join(tmpdir(), "bazaar-mutant-"));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const env = { ...process.env, NODE_OPTIONS: `--import=${hooks.href}`, TMPDIR: directory };
  const history = join(directory, "history.jsonl");
  const flags = [
    ..."torture --seed 3 --seconds 90 --faults isolate-pair --json --record".split(" "),
    history,
  ];
  const child = spawn(process.execPath, [bazaarScriptPath, ...flags], { env });
  const ended = waitForExit(child);
  // The bug shows only if an older order is cancelled early in a fault. On a busy machine, that can take several faults.
  while (!hasExited(child) && !hasStaleLookUp(history)) await sleep(500);
  child.kill("SIGTERM");
  const { code, stdout, stderr } = await ended;
  assert.equal(code, 3, `${stdout}${stderr}`);
  const { anomalies } = JSON.parse(stdout) as TortureReport;
  assert.match(anomalies.join("\n"), /order \d+ is shown as not cancelled/);
});

/** Runs a command in a mount namespace of its own, in which /proc is empty. */
const withoutProc = ["--mount", "sh", "-c", 'mount -t tmpfs none /proc && exec "$@"', "sh"];
const skip = spawnSync("unshare", [...withoutProc, "true"]).status !== 0 && "needs root on Linux";

test("without /proc, the leaders that `bazaar torture` counts as killed have died", { skip }, async () => {
  const sizes = "--seconds 2 --clients 2 --rate 20 --frontends 1 --catalogs 0";
  const flags = `torture --seed 3 ${sizes} --faults kill-leader --json`.split(" ");
  const { code, stdout, stderr } = await waitForExit(
    spawn("unshare", [...withoutProc, process.execPath, bazaarScriptPath, ...flags]),
  );
  assert.equal(code, 0, `${stdout}${stderr}`);
  const { faults, happened } = JSON.parse(stdout) as TortureReport;
  const elections = happened["replicas elected leader"] ?? 0;
  const killed = faults["kill-leader"] ?? 0;
  assert.ok(killed > 0 && elections >= killed, `${killed} leaders were killed, with ${elections} elections`);
});

test("`bazaar torture` refuses an unknown fault name, and its help lists all valid names", async () => {
  const { code, stderr } = await bazaar("torture", "--faults", "kill,flood");
  assert.equal(code, 2);
  assert.match(stderr, /There is no fault named flood/);
  const { stdout } = await bazaar("torture", "--help");
  for (const kind of allFaultKinds) assert.match(stdout, new RegExp(kind));
});
