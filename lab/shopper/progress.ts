/** Shows the progress of `bazaar shop` in one line of the terminal. */
import { formatInteger } from "./report-text.ts";
import { recordOf, requestKinds, type ShopTally } from "./tally.ts";

/** The counters of a `shop` run at one moment. */
export type ShopSnapshot = ReturnType<typeof takeShopSnapshot>;

export function takeShopSnapshot(tally: ShopTally, atNs: number) {
  const { isShopping: shopping, latencies } = tally;
  const { rounds, ordersPlaced: placed, ordersVerified: verified } = tally.counts;
  const answers = recordOf(requestKinds, (kind) => ({
    count: latencies[kind].count,
    sumNs: latencies[kind].sumNs,
  }));
  return { atNs, shopping, rounds, placed, verified, answers };
}

/** Formats the progress line: the orders so far, and the rate and mean latencies between the two snapshots. */
export function progressLine(before: ShopSnapshot, now: ShopSnapshot): string {
  const seconds = (now.atNs - before.atNs) / 1e9;
  const latencies = requestKinds.flatMap((kind) => {
    const count = now.answers[kind].count - before.answers[kind].count;
    if (count === 0) return [];
    const meanMs = (now.answers[kind].sumNs - before.answers[kind].sumNs) / count / 1e6;
    return [`${kind} ${meanMs.toFixed(1)} ms`];
  });
  const heard = latencies.length === 0 ? "no answer at present" : latencies.join(", ");
  if (!now.shopping) return `verifying orders: ${formatInteger(now.verified)} so far; ${heard}`;
  const rate = seconds > 0 ? (now.rounds - before.rounds) / seconds : 0;
  return `${formatInteger(now.placed)} orders placed, ${formatInteger(rate)} rounds a second; ${heard}`;
}

const progressIntervalMs = 1_000;

/** Print the progress line once a second until the returned function is called. */
export function startProgressReports(snapshot: () => ShopSnapshot, tell: (line: string) => void): () => void {
  let before = snapshot();
  const timer = setInterval(() => {
    const now = snapshot();
    tell(progressLine(before, now));
    before = now;
  }, progressIntervalMs);
  return () => clearInterval(timer);
}
