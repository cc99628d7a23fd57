/**
 * Measures the processor time of placing many orders, of searching them, and of erasing one customer's data from them.
 * With `--against`, a market from another built checkout does the same work simultaneously, so that noise affects both
 * alike.
 *
 *     npm run bench -- search [--against DIRECTORY --orders 500000 --checkouts 5000 --keyed 100000 --standalone]
 *
 * The time is summed over all the market's processes, until every replica has stored the result.
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { Agent, request } from "node:http";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { Market } from "../lab/harness/market.ts";
import { processorTime, processTree } from "./processes.ts";
import { waitUntilStored } from "./works.ts";

const { values } = parseArgs({
  options: {
    against: { type: "string" },
    orders: { type: "string", default: "500000" },
    checkouts: { type: "string", default: "5000" },
    keyed: { type: "string", default: "100000" },
    standalone: { type: "boolean", default: false },
  },
});
const ordersPerBatch = 500;
const concurrentBuyerCount = 50;
const keyedOrderLoad = { connections: 64, perStep: 1_000, warmUp: 30_000 };
const agent = new Agent({ keepAlive: true });
/** Each search or erasure is repeated `count` times, or until it has used `processorMs` in total. */
const repetitionLimits = { count: 30, processorMs: 12_000 };
const albumOrderLine = { name: "Night Drive LP", quantity: 1 };
const ticketOrderLine = { name: "Ticket", quantity: 1 };
const priceAndStock = { priceMinor: 2_500, quantity: 100_000_000 };
const definition = {
  name: "label",
  resource: "items",
  currency: "EUR",
  items: [
    { ...albumOrderLine, ...priceAndStock, requiresShipping: true },
    { ...ticketOrderLine, ...priceAndStock },
  ],
};
const markets: Market[] = [];

interface Reply<Data> {
  readonly data: Data;
  readonly next?: number | string | null;
}

async function requestJson<Data>({ url }: Market, path: string, body?: object): Promise<Reply<Data>> {
  const headers = { "content-type": "application/json" };
  const response = await fetch(url + path, body && { method: "POST", headers, body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok && !text.includes('"error"'), `${path}: ${text.slice(0, 500)}`);
  return JSON.parse(text) as Reply<Data>;
}

const buyerEmail = (n: number): string => `buyer.${n}@example.com`;

const orderWithAddress = (n: number): object => ({
  ...albumOrderLine,
  customer: buyerEmail(n),
  reference: `pi_${(n * 2_654_435_761).toString(36)}`,
  metadata: {
    name: `Buyer ${n}`,
    address: `${n % 997} Harbour Street, ${10_000 + (n % 89_989)} Springfield`,
  },
});

const createBatchOrderStep = (orderOf: (n: number) => object) => (market: Market, step: number) =>
  requestJson(market, "/orders/batch", {
    orders: Array.from({ length: ordersPerBatch }, (_, i) => orderOf(step * ordersPerBatch + i)),
  });

async function checkOut(market: Market, n: number): Promise<void> {
  const hold = await requestJson<{ id: string }>(market, "/holds", orderWithAddress(n));
  const order = await requestJson<{ number: number }>(market, `/holds/${hold.data.id}/confirm`, {});
  await requestJson(market, `/orders/${order.data.number}/fulfillments`, {
    tracking: `DHL 00340434${1e11 + n}`,
  });
}

/**
 * Places one order with an idempotency key. It uses `node:http`, because `fetch` is several times slower than the
 * market and would leave it idle.
 */
function placeKeyedOrder({ url }: Market): Promise<number | undefined> {
  const key = randomUUID();
  const headers = { "content-type": "application/json", "idempotency-key": key };
  return new Promise((answered, failed) => {
    request(`${url}/orders`, { method: "POST", headers, agent }, (response) =>
      response.on("end", () => answered(response.statusCode)).resume(),
    )
      .on("error", failed)
      .end(JSON.stringify({ ...ticketOrderLine, customer: `${key.slice(0, 8)}@example.com` }));
  });
}

async function placeKeyedOrders(market: Market, count: number): Promise<void> {
  let remaining = count;
  await Promise.all(
    Array.from({ length: keyedOrderLoad.connections }, async () => {
      while (remaining-- > 0) assert.equal(await placeKeyedOrder(market), 200);
    }),
  );
}

/** Searches for customer `n`'s orders. There are only two, so the search has to scan all other orders too. */
async function searchCustomerOrders(market: Market, n: number): Promise<void> {
  let found = 0;
  for (let before: Reply<unknown>["next"] = Number.MAX_SAFE_INTEGER; before;) {
    const page: Reply<unknown[]> = await requestJson(market, `/orders?q=${buyerEmail(n)}&before=${before}`);
    [found, before] = [found + page.data.length, page.next];
  }
  assert.equal(found, 2);
}

async function eraseCustomer(market: Market, n: number): Promise<void> {
  let erased = 0;
  for (let after: string | undefined = "0"; after !== undefined;) {
    const body: object = { customer: buyerEmail(n), after, force: true };
    const { data } = await requestJson<{ orders: number; next?: string }>(market, "/customers/forget", body);
    [erased, after] = [erased + data.orders, data.next];
  }
  assert.equal(erased, 2);
}

function marketProcessorMs(market: Market): number {
  const { userSeconds, systemSeconds } = processorTime(processTree(market.supervisor.pid ?? assert.fail()));
  return 1_000 * (userSeconds + systemSeconds);
}

type BenchmarkStep = (market: Market, step: number) => Promise<unknown>;

/**
 * Runs `count` operations on each market, `perStep` per call of `run`, and prints the processor time per operation. It
 * stops early once a market has used `maxMs` of processor time.
 */
async function measureAndPrint(
  name: string,
  count: number,
  perStep: number,
  run: BenchmarkStep,
  maxMs?: number,
): Promise<void> {
  const times = await Promise.all(
    markets.map(async (market) => {
      const before = marketProcessorMs(market);
      let steps = 0;
      while (steps * perStep < count && (maxMs === undefined || marketProcessorMs(market) - before < maxMs))
        await run(market, steps++);
      await waitUntilStored(market);
      return (marketProcessorMs(market) - before) / (steps * perStep);
    }),
  );
  const [own = 0, other] = times;
  const ratio = other && (other > 2 * own ? `1/${(other / own).toFixed(0)}` : (own / other).toFixed(3));
  printRow(name, [...times.map((ms) => `${Number(ms.toPrecision(3))} ms`), `${ratio ?? ""}`]);
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(40) + cells.map((cell) => cell.padStart(12)).join(""));
}

try {
  const harness = values.against && pathToFileURL(resolve(values.against, "lab/harness/market.ts")).href;
  const others = harness ? [((await import(harness)) as { Market: typeof Market }).Market] : [];
  for (const program of [Market, ...others]) {
    markets.push(await program.start({ words: values.standalone ? ["--standalone"] : [], definition }));
  }
  printRow("processor time of one", harness ? ["this", "other", "ratio"] : []);
  await measureAndPrint(
    "order with an address, in batches",
    Number(values.orders),
    ordersPerBatch,
    createBatchOrderStep(orderWithAddress),
  );
  await measureAndPrint(
    "hold, confirmation and tracking",
    Number(values.checkouts),
    concurrentBuyerCount,
    (market, step) =>
      Promise.all(
        Array.from({ length: concurrentBuyerCount }, (_, i) =>
          checkOut(market, step * concurrentBuyerCount + i),
        ),
      ),
  );
  await measureAndPrint(
    "search",
    repetitionLimits.count,
    1,
    searchCustomerOrders,
    repetitionLimits.processorMs,
  );
  await measureAndPrint("erasure", repetitionLimits.count, 1, eraseCustomer, repetitionLimits.processorMs);
  await measureAndPrint(
    "order without texts, in batches",
    Number(values.orders),
    ordersPerBatch,
    createBatchOrderStep(() => ticketOrderLine),
  );
  await Promise.all(
    markets.map((market) =>
      placeKeyedOrders(market, keyedOrderLoad.warmUp).then(() => waitUntilStored(market)),
    ),
  );
  await measureAndPrint(
    "single order with a key and a customer",
    Number(values.keyed),
    keyedOrderLoad.perStep,
    (market) => placeKeyedOrders(market, keyedOrderLoad.perStep),
  );
} finally {
  for (const market of markets) await market.close();
}
