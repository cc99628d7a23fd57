/**
 * Benchmarks a backup archive in a local directory. It compares the processor time per order with and without an
 * archive, in alternating rounds, and measures how long restoring a large market into three replicas takes.
 *
 *     npm run bench -- archive [--orders 5000000 --rounds 5]
 */
import { globSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Market } from "../lab/harness/market.ts";
import { bazaar } from "../lab/harness/processes.ts";
import { present } from "../src/lib/assert.ts";
import { waitUntilArchiveCaughtUp } from "../test/processes/archive.test-support.ts";
import { countOrders } from "../test/proof/large-market.ts";
import { requireWrk } from "./load.ts";
import { formatInteger, formatSignificant } from "./numbers.ts";
import { processorTime, processTree } from "./processes.ts";
import { formatMedianAndRange } from "./report.ts";
import { buildBatchRequests, itemCount, unitsPerItem } from "./workload.ts";
import { closedLoop, measureKeyedOrders, type Workload, waitUntilStored } from "./works.ts";

const { values } = parseArgs({
  options: { orders: { type: "string", default: "5000000" }, rounds: { type: "string", default: "5" } },
});
const roundSeconds = 4;
const batchWorkload = closedLoop({ requests: buildBatchRequests(500), connections: 4 });
const items = Array.from({ length: itemCount }, (_, i) => ({
  name: `item ${i}`,
  priceMinor: 100,
  quantity: unitsPerItem,
}));
const definition = { name: "stocks", resource: "stocks", items };

function processorSeconds(market: Market): number {
  const { userSeconds, systemSeconds } = processorTime(processTree(present(market.supervisor.pid, "a pid")));
  return userSeconds + systemSeconds;
}

/** Measures the processor time per order of all the market's processes, in microseconds. */
async function measureMicrosecondsPerOrder(market: Market, work: Workload["measure"]): Promise<number> {
  const [orders, seconds] = [await countOrders(market), processorSeconds(market)];
  await work({ url: market.url, parts: async () => new Map(), close: async () => {} }, roundSeconds);
  await waitUntilStored(market);
  return ((processorSeconds(market) - seconds) * 1e6) / ((await countOrders(market)) - orders);
}

async function printArchiveOverhead(
  name: string,
  work: Workload["measure"],
  plain: Market,
  archived: Market,
): Promise<void> {
  const rounds: (readonly [number, number])[] = [];
  for (let i = 0; i <= Number(values.rounds); i++)
    rounds.push([
      await measureMicrosecondsPerOrder(plain, work),
      await measureMicrosecondsPerOrder(archived, work),
    ]);
  // The first round is a warm-up, so its result is dropped.
  const of = (value: (without: number, kept: number) => number): number[] =>
    rounds.slice(1).map(([a, b]) => value(a, b));
  const [without, kept] = [
    formatMedianAndRange(
      of((a) => a),
      " µs",
    ),
    formatMedianAndRange(
      of((_, b) => b),
      " µs",
    ),
  ];
  console.log(
    `${name}: ${without} without, ${kept} with an archive: ${formatMedianAndRange(of((a, b) => b / a))} times`,
  );
}

async function printRestoreTime(name: string, market: Market, archive: string): Promise<void> {
  await waitUntilArchiveCaughtUp(market);
  const orders = await countOrders(market);
  await market.stop();
  const bytes = globSync(join(archive, "**/*")).reduce((sum, path) => sum + statSync(path).size, 0);
  const began = performance.now();
  const { code, stdout, stderr } = await bazaar("restore", archive, "--data", market.file("restored"));
  const seconds = (performance.now() - began) / 1_000;
  if (code !== 0 || !stdout.includes(` ${orders} orders`)) throw new Error(stdout + stderr);
  rmSync(market.file("restored"), { recursive: true });
  console.log(
    `restore of ${formatInteger(orders)} orders ${name}, ${formatInteger(bytes / 1e6)} MB: ${formatSignificant(seconds)} s`,
  );
}

await requireWrk();
const marketWithoutArchive = await Market.start({ definition });
try {
  const [first, second] = [marketWithoutArchive.file("archive-1"), marketWithoutArchive.file("archive-2")];
  const archived = await Market.start({ definition, words: ["--archive", first] });
  try {
    await waitUntilArchiveCaughtUp(archived);
    await printArchiveOverhead("orders with keys", measureKeyedOrders, marketWithoutArchive, archived);
    await printArchiveOverhead("orders in batches", batchWorkload, marketWithoutArchive, archived);
    await marketWithoutArchive.stop();
    while ((await countOrders(archived)) < Number(values.orders))
      await measureMicrosecondsPerOrder(archived, batchWorkload);
    await printRestoreTime("from the archived log", archived, first);
    await archived.up({ words: ["--archive", second] });
    await printRestoreTime("from a full copy", archived, second);
  } finally {
    await archived.close();
  }
} finally {
  await marketWithoutArchive.close();
}
