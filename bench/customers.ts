/**
 * Measures what storing customer names and references costs in a market with a long order history. It compares three
 * separate markets: one with plain orders, one with orders of returning customers, and one with orders that have
 * references.
 *
 *     npm run bench -- customers [--orders 5000000 --seconds 20 --skip-references]
 *
 * To cancel out the machine's noise, the markets are measured in turn, and compared within each round.
 */
import { readFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { Market } from "../lab/harness/market.ts";
import { countOrders } from "../test/proof/large-market.ts";
import { buildCyclingScript, type Load, requireWrk, runWrk } from "./load.ts";
import { formatInteger, median } from "./numbers.ts";
import { formatMedianAndRange } from "./report.ts";
import { waitUntilStored } from "./works.ts";

const { values } = parseArgs({
  options: {
    orders: { type: "string", default: "5000000" },
    seconds: { type: "string", default: "20" },
    "skip-references": { type: "boolean", default: false },
  },
});
const initialOrders = Number(values.orders);
const seconds = Number(values.seconds);
const customerCount = 10_000;
/**
 * The batch size. It is small enough that a front-end submits a batch without splitting it, with or without customer
 * names.
 */
const ordersPerBatch = 500;
const fillSeconds = 5;
const rounds = 5;
const roundSeconds = Math.ceil(seconds / rounds);

interface OrderCost {
  readonly ordersPerSecond: number;
  /** The bytes per order that all three replicas together write to disk. */
  readonly bytesPerOrder: number;
}

async function readReplicaBytesWritten(market: Market): Promise<number> {
  const { processes } = await market.status();
  let bytes = 0;
  for (const { pid, role } of processes) {
    if (role !== "order" || pid === null) continue;
    bytes += Number(/^write_bytes: (\d+)$/m.exec(await readFile(`/proc/${pid}/io`, "utf8"))?.[1]);
  }
  return bytes;
}

/** The number of different request bodies that the load generator cycles through. */
const distinctBatchCount = 200;

/**
 * Builds a `wrk` script that posts batches of orders. `fields` is a Lua expression for each order's extra JSON fields,
 * and may use `n`, the order's running number.
 */
function buildBatchScript(orders: number, fields: string): string {
  return buildCyclingScript(`
  for batch = 1, ${distinctBatchCount} do
    local lines = {}
    for i = 1, ${orders} do
      local n = batch * 7919 + i * 31
      lines[i] = string.format('{"lines":[{"id":%d,"quantity":1}],"type":"%s"%s}',
        i % 10 + 1, i % 20 < 10 and "buy" or "sell", ${fields})
    end
    add("POST", "/orders/batch", '{"orders":[' .. table.concat(lines, ",") .. ']}')
  end`);
}

function buildBatchLoad({ url }: Market, fields: string, forSeconds: number): Load {
  return {
    url: `${url}/orders/batch`,
    connections: 4,
    script: buildBatchScript(ordersPerBatch, fields),
    seconds: forSeconds,
  };
}

async function measureOrderCost(market: Market, fields: string): Promise<OrderCost> {
  const [ordersBefore, bytesBefore] = [await countOrders(market), await readReplicaBytesWritten(market)];
  const { errors } = await runWrk(buildBatchLoad(market, fields, roundSeconds));
  // Wait for the replicas' background writes, so that they count for this market and do not slow down the next one.
  const storing = await waitUntilStored(market);
  const placed = (await countOrders(market)) - ordersBefore;
  if (errors > 0)
    console.error(
      `${errors} batches of orders were refused or got no reply, so this measurement may be inaccurate`,
    );
  return {
    ordersPerSecond: placed / (roundSeconds + storing.seconds),
    bytesPerOrder: ((await readReplicaBytesWritten(market)) - bytesBefore) / placed,
  };
}

await requireWrk();

const orderVariants = [
  { name: "without a name", fields: '""' },
  {
    name: `of ${formatInteger(customerCount)} returning customers`,
    fields: `',"customer":"customer ' .. n % ${customerCount} .. '"'`,
  },
  { name: "with references", fields: `',"reference":"reference ' .. n .. '"'` },
];
console.log(
  `batches of ${formatInteger(ordersPerBatch)} to a market of ${formatInteger(initialOrders)} orders, for ${seconds} s`,
);
const marketRuns: {
  readonly name: string;
  readonly fields: string;
  readonly market: Market;
  readonly costs: OrderCost[];
}[] = [];
try {
  for (const { name, fields } of values["skip-references"] ? orderVariants.slice(0, -1) : orderVariants) {
    const market = await Market.start();
    marketRuns.push({ name, fields, market, costs: [] });
    while ((await countOrders(market)) < initialOrders)
      await runWrk(buildBatchLoad(market, fields, fillSeconds));
    await waitUntilStored(market);
  }
  for (let i = 0; i < rounds; i++)
    for (const { market, fields, costs } of marketRuns) costs.push(await measureOrderCost(market, fields));
  for (const { name, costs } of marketRuns) {
    const rates = costs.map(({ ordersPerSecond }) => ordersPerSecond);
    const ratios = rates.map((rate, i) => rate / (marketRuns[0]?.costs[i]?.ordersPerSecond ?? Number.NaN));
    const bytes = median(costs.map(({ bytesPerOrder }) => bytesPerOrder));
    console.log(
      `orders ${name.padEnd(32)} ${formatInteger(median(rates))}/s  ${formatMedianAndRange(ratios)}  ${formatInteger(bytes)} bytes written for each`,
    );
  }
} finally {
  for (const { market } of marketRuns) await market.close();
}
