/**
 * Proves that a replica that missed many orders while it was down catches up while new orders keep arriving. It catches
 * up from the log if the others still have the missing entries, and otherwise by copying another replica's state.
 */
import type { Market } from "../../lab/harness/market.ts";
import { present } from "../../src/lib/assert.ts";
import { Ledger } from "../processes/ledger.test-support.ts";
import { assertReplicasAgree, compactLogsPast, whileOrdersFlow } from "../processes/recovery.test-support.ts";
import type { Findings } from "./findings.ts";

export interface CatchUpOptions {
  readonly orders: number;
  /** How the replica is expected to catch up. For `copy`, the market must be configured to retain little of its log. */
  readonly by: "log" | "copy";
}

/** The minimum acceptable catch-up rate. Below it, a replica could hardly keep up with newly arriving orders. */
const ordersPerSecondMin = 1_000;
const startMs = 10_000;

export async function proveCatchUp(
  market: Market,
  { orders, by }: CatchUpOptions,
  findings: Findings,
  ledger = new Ledger(market),
): Promise<void> {
  const timeline = await market.watch();
  await ledger.place(10);
  const victim = present((await market.followers())[0], "a follower");
  await market.hold(victim);
  await ledger.place(orders);
  if (by === "copy") await compactLogsPast(market, ledger, victim);
  const missed = ledger.acknowledged;
  const started = performance.now();
  let tookMs = 0;
  await whileOrdersFlow(ledger, async () => {
    await market.start(victim);
    await market.untilHealthy();
    tookMs = Math.round(performance.now() - started);
  });
  findings.figure("orders missed", missed);
  findings.figure("orders placed meanwhile", ledger.acknowledged - missed);
  findings.figure("start until it had what was there when it was asked, ms", tookMs);
  const copies = timeline.of(victim, "snapshot-installed").length;
  findings.need(
    (by === "copy") === copies > 0,
    `it copied ${copies} states, and should have come back by ${by}`,
  );
  findings.timely(
    tookMs <= startMs + (orders / ordersPerSecondMin) * 1_000,
    `it took ${tookMs} ms to come back`,
  );
  await assertReplicasAgree(market, ledger);
  findings.figure("acknowledged orders, all there with their facts", ledger.acknowledged);
}
