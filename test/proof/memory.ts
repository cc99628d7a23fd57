/**
 * Proves that a replica's memory stays bounded as orders accumulate, and that a long order history does not slow down
 * its start.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { call } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import type { Findings } from "./findings.ts";

const ordersPerBatch = 1_000;
const batchesAtOnce = 4;
const ordersBeforeBaseline = 200_000;
/** How long to idle before each memory measurement, so that only retained memory counts. */
const idleBeforeMeasurementMs = 10_000;
const growthMiBMax = 100;
/**
 * How many memory measurements follow the initial one, as orders are added. Several are needed to tell a plateau from
 * steady growth.
 */
const measurementCount = 4;
const startMsMax = 5_000;

/** One batch of orders. It alternates buying and selling the same items, so that nothing sells out. */
const orderBatch = Array.from({ length: ordersPerBatch }, (_, i) => ({
  lines: [{ id: ((i >> 1) % 10) + 1, quantity: 1 }],
  type: i % 2 === 0 ? "buy" : "sell",
}));

async function placeOrders(market: Market, count: number): Promise<void> {
  let left = Math.ceil(count / ordersPerBatch);
  const lane = async (): Promise<void> => {
    while (left-- > 0) {
      const answer = await call(`${market.url}/orders/batch`, { body: { orders: orderBatch } });
      if (answer.status !== 200) throw new Error(`a batch was answered ${answer.status}: ${answer.body}`);
      const refused = (JSON.parse(answer.body) as { data: { error?: unknown }[] }).data.find(
        (one) => one.error,
      );
      if (refused !== undefined) throw new Error(`an order was refused: ${JSON.stringify(refused)}`);
    }
  };
  await Promise.all(Array.from({ length: batchesAtOnce }, lane));
}

/** Returns each order replica's resident memory in MiB. */
async function readReplicaMemoryMiB(market: Market): Promise<Map<string, number>> {
  await market.untilHealthy();
  await sleep(idleBeforeMeasurementMs);
  const replicas = (await market.status()).processes.filter(({ role }) => role === "order");
  return new Map(replicas.map(({ name, rssBytes = 0 }) => [name, Math.round(rssBytes / 2 ** 20)]));
}

export async function proveMemory(
  market: Market,
  { orders: total }: { readonly orders: number },
  findings: Findings,
): Promise<void> {
  const first = Math.min(ordersBeforeBaseline, total / 2);
  await placeOrders(market, first);
  const measured = [await readReplicaMemoryMiB(market)];
  let seconds = 0;
  for (let step = 0; step < measurementCount; step++) {
    const began = performance.now();
    await placeOrders(market, (total - first) / measurementCount);
    seconds += (performance.now() - began) / 1_000;
    measured.push(await readReplicaMemoryMiB(market));
  }
  findings.addFigure("orders", total);
  findings.addFigure("orders a second, in batches", Math.round((total - first) / seconds));
  for (const name of measured[0]?.keys() ?? []) {
    const curve = measured.map((replicas) => replicas.get(name) ?? 0);
    const grown = (curve.at(-1) ?? 0) - (curve[0] ?? 0);
    findings.addFigure(`${name}, MiB from ${first} to ${total} orders`, curve.join(" "));
    findings.addFaultUnless(grown <= growthMiBMax, `${name} grew by ${grown} MiB`);
  }
  await measureRestart(market, total, findings);
  findings.addFaultIfAny(await market.findReplicaDifferences("--deep"));
}

async function measureRestart(market: Market, total: number, findings: Findings): Promise<void> {
  await market.stop();
  const began = performance.now();
  const readyMs = Math.round(await market.up());
  await eventually("an order to be answered", async () => {
    return (await call(`${market.url}/orders`, { body: { name: "FishCo", quantity: 1 } })).status === 200;
  });
  const orderMs = Math.round(performance.now() - began);
  const last = await call(`${market.url}/orders/${total - 1}`);
  findings.addFaultUnless(
    last.status === 200,
    `order ${total - 1} after a restart: ${last.status} ${last.body}`,
  );
  findings.addFigure("start until ready, ms", readyMs);
  findings.addFigure("start until an order was answered, ms", orderMs);
  findings.addMissedTimeLimitUnless(orderMs <= startMsMax, `the start took ${orderMs} ms`);
}
