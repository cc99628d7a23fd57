/**
 * Measures deliveries to the slow receiver of `receiver.ts`: `npm run bench -- webhooks`. Each part has a new market.
 *
 *     --only rate   --seconds 15                          deliveries from a backlog, beside a bare HTTP client
 *     --only lag    --sale-seconds 60 --per-second 300    how far `order.placed` is behind after a sale
 *     --only memory --changes 1000000 --seconds 15        the front-end's memory while a backlog grows
 *     --concurrency 64                                    the requests in flight, in every part
 */
import assert from "node:assert/strict";
import { loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { call, metricByProcess } from "../../lab/harness/http.ts";
import { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import type { Webhook } from "../../src/client/types.ts";
import { present } from "../../src/lib/assert.ts";
import { Shop, sendRequest, times, token } from "../delay-shop.ts";
import { exitWithError } from "../exit-with-error.ts";
import { memoryMiB } from "../processes.ts";
import { startProgram } from "../program.ts";
import type { ReceivedEvent, ReceiverCounts } from "./receiver.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string", multiple: true },
    concurrency: { type: "string", default: "64" },
    seconds: { type: "string", default: "15" },
    "sale-seconds": { type: "string", default: "60" },
    "per-second": { type: "string", default: "300" },
    changes: { type: "string", default: "1000000" },
  },
});
const positive = (flag: Exclude<keyof typeof values, "only">): number =>
  /^[1-9]\d*$/.test(values[flag])
    ? Number(values[flag])
    : exitWithError(`--${flag} must be a positive integer.`);
const [concurrency, seconds, changes] = [positive("concurrency"), positive("seconds"), positive("changes")];
const [saleSeconds, perSecond] = [positive("sale-seconds"), positive("per-second")];

const warmUpSeconds = 3;
const ordersPerBatch = 2_000;
const buyersAtOnce = 128;
const lines = [{ id: 1, quantity: 1 }];
const basketOf = (buyer: number): object => ({ lines, customer: `buyer-${buyer}@shop.example` });

const readCounts = async ({ receiverUrl }: Shop): Promise<ReceiverCounts> =>
  JSON.parse((await call(receiverUrl)).body);

async function placeOrders(url: string, count: number, orderOf: (i: number) => object): Promise<void> {
  for (let placed = 0; placed < count; placed += ordersPerBatch) {
    const orders = times(Math.min(ordersPerBatch, count - placed), (i) => orderOf(placed + i));
    const { text } = await sendRequest(url, "POST /orders/batch", { orders });
    assert.equal(text.match(/"number":/g)?.length, orders.length, text.slice(0, 500));
  }
}

const addWebhookThatIsDown = async (shop: Shop): Promise<string> =>
  (await shop.data("POST /webhooks", { url: `${shop.receiverUrl}/down`, concurrency })).id;

async function startDeliveries(shop: Shop, id: string): Promise<void> {
  await shop.data(`PATCH /webhooks/${id}`, { url: shop.receiverUrl });
  await eventually("the first delivery", async () => (await readCounts(shop)).accepted > 0, 60_000);
}

async function acceptedPerSecond(shop: Shop): Promise<number> {
  await sleep(1_000 * warmUpSeconds);
  const before = await readCounts(shop);
  await sleep(1_000 * seconds);
  const after = await readCounts(shop);
  return (1_000 * (after.accepted - before.accepted)) / (after.atMs - before.atMs);
}

/** Sends copies of the last delivery, without signing or retrying them. */
async function bareClientRate(shop: Shop): Promise<number> {
  const event = JSON.parse((await readCounts(shop)).lastBody) as ReceivedEvent;
  let [number, isSending] = [0, true];
  const senders = times(concurrency, async () => {
    while (isSending) {
      const data = { ...event.data, id: `bare-${++number}`, order: { ...event.data.order, number } };
      await sendRequest(shop.receiverUrl, "POST /", { ...event, data });
    }
  });
  const rate = await acceptedPerSecond(shop);
  isSending = false;
  await Promise.all(senders);
  return rate;
}

async function measureRate(shop: Shop): Promise<void> {
  const id = await addWebhookThatIsDown(shop);
  // Twice what the receiver can take. Changes with customers cost the most, because they are read for each attempt.
  const backlog = 2 * 10 * concurrency * (warmUpSeconds + seconds);
  await placeOrders(shop.market.url, backlog, basketOf);
  await startDeliveries(shop, id);
  const rate = await acceptedPerSecond(shop);
  await shop.market.stop();
  const { refused } = await readCounts(shop);
  const bare = await bareClientRate(shop);
  console.log(`  backlog: ${backlog} orders with customers; ${refused} were refused`);
  console.log(
    `  deliveries a second: ${rate.toFixed(0)}; bare client: ${bare.toFixed(0)}; ratio: ${(rate / bare).toFixed(2)}`,
  );
}

async function measureLag(shop: Shop): Promise<void> {
  await shop.data("POST /webhooks", { url: shop.receiverUrl, types: ["order.placed"], concurrency });
  const beganMs = performance.now();
  const elapsedSeconds = (): number => (performance.now() - beganMs) / 1_000;
  let checkouts = 0;
  const buy = async (): Promise<void> => {
    while (checkouts < saleSeconds * perSecond && elapsedSeconds() < saleSeconds) {
      const buyer = checkouts++;
      await sleep(1_000 * Math.max(0, buyer / perSecond - elapsedSeconds()));
      const { id } = await shop.data("POST /holds", basketOf(buyer));
      await shop.data(`POST /holds/${id}/confirm`, {});
    }
  };
  await Promise.all(times(buyersAtOnce, buy));
  const tookSeconds = elapsedSeconds();
  const [webhook] = await shop.data<readonly Webhook[]>("GET /webhooks");
  const countsIfComplete = async (): Promise<ReceiverCounts | false> => {
    const counts = await readCounts(shop);
    return counts.accepted + counts.refused === checkouts && counts;
  };
  const { refused, lagMsMax } = await eventually("all orders", countsIfComplete, 600_000);
  console.log(
    `  checkouts a second: ${(checkouts / tookSeconds).toFixed(0)} of ${perSecond}, for ${tookSeconds.toFixed(1)} s`,
  );
  console.log(
    `  behindSeconds at the end: ${webhook?.behindSeconds}; caught up after ${(elapsedSeconds() - tookSeconds).toFixed(1)} s`,
  );
  console.log(
    `  longest lag of an accepted order: ${(lagMsMax / 1_000).toFixed(1)} s; ${refused} were refused`,
  );
}

/** The batches go to a second front-end, so that their memory is not counted. */
async function measureMemory(shop: Shop): Promise<void> {
  const id = await addWebhookThatIsDown(shop);
  const findSender = async (): Promise<string> =>
    [...(await metricByProcess(shop.market.url, "bazaar_webhook_lag_seconds", 1)).keys()].join();
  const sender = await shop.market.process(await findSender());
  const other = present(
    (await shop.market.processes("frontend")).find(({ name }) => name !== sender.name),
    "a second front-end",
  );
  const printRow = (...cells: readonly (string | number)[]): void =>
    console.log(cells.map((cell) => `${cell}`.padStart(14)).join(""));
  let made = 0;
  const sample = async (): Promise<void> => {
    assert.equal(await findSender(), sender.name, "Another front-end has taken the webhook over.");
    const { accepted } = await readCounts(shop);
    printRow(
      accepted === 0 ? "down" : "up",
      made - accepted,
      accepted,
      memoryMiB([present(sender.pid ?? undefined, "a pid")]).toFixed(0),
    );
  };
  printRow("receiver", "backlog", "delivered", "front-end MiB");
  await sample();
  for (let tenth = 1; tenth <= 10; tenth++) {
    if (tenth === 6) await startDeliveries(shop, id);
    const count = Math.ceil((tenth * changes) / 10) - made + (await readCounts(shop)).accepted;
    await placeOrders(`http://${other.address}:${other.port}`, count, () => ({ lines }));
    made += count;
    await sample();
  }
  for (let third = 0; third < 3; third++) await sleep((1_000 * seconds) / 3).then(sample);
}

const parts = new Map(Object.entries({ rate: measureRate, lag: measureLag, memory: measureMemory }));
for (const name of values.only ?? parts.keys()) {
  const measure = parts.get(name) ?? exitWithError("--only must be rate, lag or memory.");
  console.log(`${name}, with ${concurrency} in flight (load average ${loadavg()[0]?.toFixed(1)})`);
  const market = await Market.start({
    definition: { name: "shop", resource: "items", items: [{ name: "Ticket", price: 25, quantity: 1e9 }] },
    ...(name === "memory" && { frontends: 2 }),
    words: ["--allow-private-webhooks"],
    environment: { BAZAAR_TOKEN: token },
  });
  const receiver = startProgram("webhooks/receiver.ts");
  try {
    const shop = new Shop(market, 1, String(await receiver.reply()));
    await market.awaitPreferredLeader();
    await measure(shop);
  } finally {
    await market.close();
    await receiver.close();
  }
}
