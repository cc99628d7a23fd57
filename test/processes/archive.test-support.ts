/** Failure scenarios that every kind of archive must survive. */

import assert from "node:assert/strict";
import { globSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { call, dataOf } from "../../lab/harness/http.ts";
import type { Market, MarketOptions } from "../../lab/harness/market.ts";
import { bazaar } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import type { ArchiveStatus } from "../../src/protocol/archive.ts";
import { isFullDepth, startMarket, temporaryDirectory } from "./market.test-support.ts";

/**
 * Waits until the predicate `holds` accepts the archive status. The status comes from the leader, or from a replica on
 * `host` if that is given.
 */
export function waitForArchiveReport(
  market: Market,
  holds: (status: ArchiveStatus) => unknown,
  host?: string,
): Promise<ArchiveStatus> {
  const report = async (): Promise<ArchiveStatus | undefined> => {
    const { processes, leader } = await market.status();
    const status = processes.find(
      (row) => row.archive && !row.silent && (host ? row.host === host : row.name === leader),
    )?.archive;
    return status && holds(status) ? status : undefined;
  };
  return eventually(`an archive with ${holds}`, report, 90_000);
}

export const waitUntilArchiveCaughtUp = (market: Market): Promise<ArchiveStatus> =>
  waitForArchiveReport(market, ({ isRestorable, lagMs, problem }) => isRestorable && lagMs === 0 && !problem);

/**
 * Moves the timestamps in the archive's file names into the past. Otherwise `--auto-restore` would wait 75 s to be sure
 * that the archived market is no longer running.
 */
export function backdateArchive(archive: string, byMs = 100_000): void {
  for (const path of globSync([`${archive}/*/log/*/*/*.gz`, `${archive}/*/copies/*/done-*`]))
    renameSync(
      path,
      path.replace(/(?<=-)\d{13}(?=-[\w.]+$)/, (ms) => `${Number(ms) - byMs}`),
    );
}

/**
 * Runs `bazaar restore` with the arguments `words`, and starts the restored market. Returns the market and the
 * command's output (`said`).
 */
export async function restoreAndStart(t: TestContext, words: readonly string[], options: MarketOptions = {}) {
  const directory = join(temporaryDirectory(t), "data");
  const { code, stdout, stderr } = await bazaar("restore", ...words, "--orders", "1", "--data", directory);
  assert.equal(code, 0, stdout + stderr);
  const market = await startMarket(t, {
    standalone: true,
    ...options,
    prepare: (data) => renameSync(directory, data),
  });
  return { market, said: stdout + stderr };
}

/** Starts eight concurrent buyers that place orders until stopped, retrying each order until it is acknowledged. */
function startBuyers(hosts: readonly Market[]) {
  const acknowledged: { number: unknown; reference: string; atMs: number }[] = [];
  let isOver = false;
  const buyers = Array.from({ length: 8 }, async (_, buyer) => {
    for (let i = 0; !isOver;) {
      // In a normal test run, pause between orders to leave CPU time for the tests that run in parallel.
      if (!isFullDepth) await sleep(80);
      const reference = `buyer-${buyer}-${i}`;
      const body = { name: "FishCo", quantity: 1, type: i % 2 === 0 ? "sell" : "buy", reference };
      const url = `${hosts[buyer % hosts.length]?.url}/orders`;
      const answer = await call(url, { body, key: reference }).catch(() => undefined);
      if (answer?.status !== 200) continue;
      acknowledged.push({ number: dataOf(answer).number, reference, atMs: Date.now() });
      i++;
    }
  });
  const stop = (): Promise<unknown> => {
    isOver = true;
    return Promise.all(buyers);
  };
  return { acknowledged, stop };
}

/**
 * Kills leaders under load, then kills every process at once, deletes the data, and restores from the archive at
 * `location`. If each host has its own archive, `host` selects one. The restored market must have every order that
 * `status` had reported as archived.
 *
 * A full-depth run also checks that at most five seconds of orders are lost. Other runs skip that check, because
 * parallel tests overload the machine.
 */
export async function checkRestoreAfterTotalLoss(
  t: TestContext,
  hosts: readonly [Market, ...Market[]],
  location: string,
  host?: string,
) {
  const [first] = hosts;
  const { acknowledged, stop } = startBuyers(hosts);
  const more = (): Promise<unknown> => {
    const goal = acknowledged.length + (isFullDepth ? 1_500 : 50);
    return eventually("more orders", () => acknowledged.length >= goal, 60_000);
  };
  let [archivedMs, lostMs] = [0, 0];
  try {
    for (let kills = isFullDepth ? 3 : 1; kills > 0; kills--) {
      await more();
      await first.killOrPauseLeader("kill");
      await first.untilHealthy();
    }
    await more();
    const sinceMs = Date.now();
    await waitForArchiveReport(
      first,
      ({ isRestorable, lagMs }) => isRestorable && lagMs < Date.now() - sinceMs,
      host,
    );
    archivedMs = Date.now();
    archivedMs -= (await waitForArchiveReport(first, () => true, host)).lagMs;
    // Kill the leader just before all data is deleted. The other replicas must then archive the entries that it had not
    // archived yet.
    await first.killOrPauseLeader("kill");
    await more();
    const { processes } = await first.status();
    lostMs = Date.now();
    for (const host of hosts) {
      host.supervisor.kill("SIGKILL");
      host.signal("SIGKILL", processes);
    }
  } finally {
    await stop();
  }
  for (const { data } of hosts) rmSync(data, { recursive: true, maxRetries: 5 });

  const { market } = await restoreAndStart(t, [location]);
  const { stdout } = await market.run("export", "orders", "--format", "jsonl");
  const rows = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as { number: number; reference: string });
  const numbers = new Map(rows.map(({ reference, number }) => [reference, number]));
  assert.equal(numbers.size, rows.length, "no order is there twice");
  const lost = acknowledged.filter(({ reference, number }) => numbers.get(reference) !== number);
  const oldestLostMs = lost[0]?.atMs ?? lostMs;
  t.diagnostic(
    `${lost.length} of ${acknowledged.length} orders were lost: the last ${lostMs - oldestLostMs} ms`,
  );
  assert.ok(oldestLostMs >= archivedMs, "an order is lost that was reported as archived");
  if (isFullDepth) assert.ok(lostMs - oldestLostMs <= 5_000);
  assert.equal(await market.findReplicaDifferences("--deep"), "");
  return market;
}
