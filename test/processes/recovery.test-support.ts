/** Helpers shared by the tests of replica recovery. */
import assert from "node:assert/strict";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Market, MarketOptions } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { Ledger } from "./ledger.test-support.ts";
import { isFullDepth, shareMarket, startMarket } from "./market.test-support.ts";

/** Market options that make the log use small segments, and compact them as early as possible. */
export const shortLogOptions = { logKeep: 0, logSegment: 0.0625 } as const;

export interface RecoveryFixture {
  readonly market: Market;
  readonly ledger: Ledger;
}

/** Starts a market of three replicas for one test, with a client (`ledger`) that records all orders. */
export async function startRecoveryFixture(
  t: TestContext,
  options: MarketOptions = {},
): Promise<RecoveryFixture> {
  const market = await startMarket(t, { catalogs: 0, ...options });
  return { market, ledger: new Ledger(market) };
}

/** Shares one market and client among all tests of the file. */
export function shareRecoveryFixture(options: MarketOptions): () => RecoveryFixture {
  const theMarket = shareMarket(options);
  let ledger: Ledger | undefined;
  return () => {
    const market = theMarket();
    ledger ??= new Ledger(market);
    return { market, ledger };
  };
}

export function emptyDirectory(directory: string): void {
  for (const entry of readdirSync(directory)) rmSync(join(directory, entry), { recursive: true });
}

/** Waits until the supervisor's output has a line about the replica `name` that matches `words`. */
export async function waitForReplicaMessage(market: Market, name: string, words: RegExp): Promise<void> {
  const line = new RegExp(`^${name}: .*(?:${words.source})`, "m");
  await eventually(`${name}: ${words.source}`, () => line.test(market.supervisorOutput), 60_000);
}

/**
 * Kills leaders until the preferred replica (the one with the highest id) leads. It usually wins an election in which
 * all replicas take part. Any other leader would later hand over to it, which could disturb the test.
 */
export async function makePreferredReplicaLeader(market: Market): Promise<void> {
  const preferred = (await market.processes("order")).at(-1)?.name;
  for (;;) {
    const { leader } = await market.untilHealthy();
    if (leader === preferred) return;
    if (leader !== null) await market.kill(leader);
  }
}

/** Places orders until all other replicas have compacted away the entries that `name` lacks. */
export async function compactLogsPast(market: Market, ledger: Ledger, name: string): Promise<void> {
  const timeline = await market.watch();
  const replicas = await market.processes("order");
  const others = replicas.filter((row) => row.name !== name).map((row) => row.name);
  const behind = Math.max(...replicas.map(({ lastIndex }) => lastIndex ?? 0));
  const isDropped = (other: string): boolean =>
    timeline.eventsOfKind(other, "log-compacted").some(({ through }) => through > behind);
  while (!others.every(isDropped)) await ledger.placeOrders(5);
}

/** The pause between batches of orders. Without it, the test's client would starve the replicas of CPU time. */
const batchPauseMs = isFullDepth ? 25 : 150;

/** Runs `during`, and keeps placing batches of orders until it has finished. */
export async function whilePlacingOrders(ledger: Ledger, during: () => Promise<void>): Promise<void> {
  let isOver = false;
  const flow = async (): Promise<void> => {
    while (!isOver) {
      await ledger.placeOrders(20);
      await sleep(batchPauseMs);
    }
  };
  const ended = during().finally(() => {
    isOver = true;
  });
  await Promise.all([flow(), ended]);
}

/**
 * Waits until all replicas are healthy. Then asserts that their states are equal (`check --deep`), that every
 * acknowledged order exists, and that no process has exited unexpectedly.
 */
export async function assertReplicasAgree(market: Market, ledger: Ledger): Promise<void> {
  await market.untilHealthy();
  assert.equal(await market.findReplicaDifferences("--deep"), "");
  await ledger.verify();
  assert.deepEqual(await market.findUnexpectedExits(), []);
}
