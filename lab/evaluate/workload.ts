/**
 * The simulated clients of the latency experiment. Unlike the clients of `shop`, they make all random choices in
 * advance, so that the number of orders can be announced and kept within the market's stock.
 */
import { isDeepStrictEqual } from "node:util";
import type { BazaarClient } from "../../src/client/client.ts";
import { ClientFailure } from "../../src/client/failure.ts";
import type { Order, ReplyFacts } from "../../src/client/types.ts";
import { CommandFailure, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { pick, seededRandom } from "../../src/lib/random.ts";
import { ClientGroup } from "../shopper/client-group.ts";
import { Histogram, type LatencySummary } from "../shopper/histogram.ts";

export const workloadClientCount = 5;
export const requestKinds = ["lookup", "order", "query"] as const;
export type RequestKind = (typeof requestKinds)[number];

/** A look-up, which may be followed by an order of one unit. */
interface Round {
  readonly item: string;
  readonly orders: boolean;
}

/** For each client, the sequence of look-ups and orders that it will send. */
export type Workload = readonly (readonly Round[])[];

export type WorkloadResult = Awaited<ReturnType<typeof runWorkload>>;

/**
 * Draws `rounds` random look-ups for each client, each followed by an order with the given probability. The result is
 * deterministic.
 */
export function drawWorkload(items: readonly string[], probability: number, rounds: number): Workload {
  const random = seededRandom(Math.round(probability * 100));
  const draw = (): Round => ({
    item: pick(random, items),
    orders: random() < probability,
  });
  return Array.from({ length: workloadClientCount }, () => Array.from({ length: rounds }, draw));
}

/**
 * Runs all clients of a workload concurrently, and returns their latencies. They all stop at the first request that
 * fails despite the client library's retries. Rejects if an order is refused, because the latencies would no longer
 * reflect the planned order probability.
 */
export async function runWorkload(
  market: Pick<BazaarClient, "item" | "order" | "orderByNumber">,
  workload: Workload,
  signal: AbortSignal,
) {
  const times = { lookup: new Histogram(), order: new Histogram(), query: new Histogram() };
  const lastOrderPositions = new Map<string, number>();
  const group = new ClientGroup();
  /** Look-ups that the cache answered. */
  let hits = 0;
  /** The number of wrong answers: stale look-ups, and orders that read back differently from how they were confirmed. */
  let mismatches = 0;
  const timed = <Reply extends { readonly facts: ReplyFacts }>(kind: RequestKind, reply: Reply): Reply => {
    times[kind].record(reply.facts.endNs - reply.facts.startNs);
    return reply;
  };
  const lookUp = async (item: string): Promise<void> => {
    const least = lastOrderPositions.get(item) ?? 0;
    const { kind, facts } = timed("lookup", await market.item(item));
    if (facts.cache === "hit") hits++;
    if (kind === "missing" || (facts.position ?? least) < least) mismatches++;
  };
  const buy = async (item: string): Promise<Order> => {
    const reply = timed("order", await market.order({ name: item, quantity: 1, type: "buy" }));
    if (reply.kind === "refused") {
      const message = `An order of ${JSON.stringify(item)} was refused (${reply.reason}), so there is no report.`;
      throw new CommandFailure(exitCodes.failure, message, [
        "Run the evaluation on a market that has no sale with a queue, no purchase limits and no other buyers.",
      ]);
    }
    lastOrderPositions.set(item, reply.facts.position ?? 0);
    return reply.order;
  };
  const each = <Step>(steps: readonly Step[], run: (step: Step) => Promise<void>): Promise<void> =>
    group.repeat(
      async (i) => (signal.aborted ? group.stop() : run(steps[i] as Step)),
      undefined,
      steps.length,
    );
  const runClient = async (rounds: readonly Round[]): Promise<void> => {
    const own: Order[] = [];
    await each(rounds, async ({ item, orders }) => {
      await lookUp(item);
      if (orders) own.push(await buy(item));
    });
    await each(own, async ({ number, lines }) => {
      const reply = timed("query", await market.orderByNumber(number));
      if (reply.kind !== "found" || !isDeepStrictEqual(reply.order.lines, lines)) mismatches++;
    });
  };
  for (const rounds of workload) group.start(runClient(rounds));
  await Promise.all(group.running);
  signal.throwIfAborted();
  const errors = group.errors.map((error) => {
    if (error instanceof ClientFailure && error.code !== "not-authorised") return error.message;
    throw error;
  });
  const occurred = requestKinds.filter((kind) => times[kind].count > 0);
  /** The latencies by kind of request. A kind that never occurred is absent. */
  const requests: Partial<Record<RequestKind, LatencySummary>> = Object.fromEntries(
    occurred.map((kind) => [kind, times[kind].summary()]),
  );
  return { requests, hits, errors: errors.length, firstError: errors[0], mismatches };
}
