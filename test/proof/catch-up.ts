/**
 * Proves that a replica that missed many orders while it was down catches up while new orders keep arriving. It catches
 * up from the log if the others still have the missing entries, and otherwise by copying another replica's state.
 */
import type { Market } from "../../lab/harness/market.ts";
import { present } from "../../src/lib/assert.ts";
import { Ledger } from "../processes/ledger.test-support.ts";
import {
  assertReplicasAgree,
  compactLogsPast,
  whilePlacingOrders,
} from "../processes/recovery.test-support.ts";
import type { Findings } from "./findings.ts";

export interface CatchUpOptions {
  readonly orders: number;
  /**
   * How the replica is expected to catch up: by receiving log entries, or by copying another replica's state. For
   * `copy`, the market must be configured to retain little of its log.
   */
  readonly by: "log" | "copy";
}

/** The minimum acceptable catch-up rate. Below it, a replica could hardly keep up with newly arriving orders. */
const ordersPerSecondMin = 1_000;
const startupAllowanceMs = 10_000;

export async function proveCatchUp(
  market: Market,
  { orders, by }: CatchUpOptions,
  findings: Findings,
  ledger = new Ledger(market),
): Promise<void> {
  const timeline = await market.watch();
  await ledger.placeOrders(10);
  const victim = present((await market.followers())[0], "a follower");
  await market.killAndKeepDown(victim);
  await ledger.placeOrders(orders);
  if (by === "copy") await compactLogsPast(market, ledger, victim);
  const missed = ledger.acknowledgedCount;
  const started = performance.now();
  let tookMs = 0;
  await whilePlacingOrders(ledger, async () => {
    await market.start(victim);
    await market.untilHealthy();
    tookMs = Math.round(performance.now() - started);
  });
  findings.addFigure("orders missed", missed);
  findings.addFigure("orders placed meanwhile", ledger.acknowledgedCount - missed);
  findings.addFigure("start until it had what was there when it was asked, ms", tookMs);
  const copies = timeline.eventsOfKind(victim, "snapshot-installed").length;
  findings.addFaultUnless(
    (by === "copy") === copies > 0,
    `it copied ${copies} states, and should have come back by ${by}`,
  );
  findings.addMissedTimeLimitUnless(
    tookMs <= startupAllowanceMs + (orders / ordersPerSecondMin) * 1_000,
    `it took ${tookMs} ms to come back`,
  );
  await assertReplicasAgree(market, ledger);
  findings.addFigure("acknowledged orders, all there with their facts", ledger.acknowledgedCount);
}
