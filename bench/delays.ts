/**
 * Measures how long each route and subcommand, at its documented limit, delays the orders of a lone buyer in a market
 * of 100,000 items and 200,000 orders. After each case the buyer orders for as long again, up to two seconds, in the
 * idle market. That control shows what the machine itself adds.
 *
 *     npm run bench -- delays [--only REGEX --scale 0.01]
 *
 * `--scale` multiplies every large count. The exit code is 1 if a case failed, and 3 if one exceeded the bound.
 */
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { loadavg } from "node:os";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Market } from "../lab/harness/market.ts";
import { eventually } from "../lab/harness/wait.ts";
import { requireCurrentBundles } from "./current-bundles.ts";
import type { DelayCase } from "./delay-case.ts";
import { growingCases, routeCases } from "./delay-routes.ts";
import { loneItem, Shop, token } from "./delay-shop.ts";
import { subcommandCases } from "./delay-subcommands.ts";
import { TemporaryDirectory } from "./temporary-directory.ts";

const boundMs = 250;
const controlMsMax = 2_000;

const { values } = parseArgs({
  options: { only: { type: "string", default: "" }, scale: { type: "string", default: "1" } },
});
const nameOf = ({ covers, size }: DelayCase): string => `${covers} ${size}`.trim();
const cases = [...routeCases, ...subcommandCases, ...growingCases].filter((each) =>
  new RegExp(values.only).test(nameOf(each)),
);
assert.ok(cases.length > 0, `No case matches --only ${values.only}.`);
await requireCurrentBundles();

const receiver = createServer((request, response) => {
  const isRefused = request.url === "/picky" && /[02468]$/.test(`${request.headers["webhook-id"]}`);
  request.resume().on("end", () => response.writeHead(isRefused ? 500 : 200).end());
});
await once(receiver.listen(0, "127.0.0.1").unref(), "listening");
const archive = new TemporaryDirectory("delays");
const market = await Market.start({
  definition: {
    ...{ name: "shop", resource: "items", currency: "EUR" },
    items: [{ name: loneItem, priceMinor: 2_500, quantity: 100_000_000 }],
  },
  words: ["--allow-private-webhooks", "--archive", archive.path],
  environment: { BAZAAR_TOKEN: token },
});
const receiverUrl = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
const shop = new Shop(market, Number(values.scale), receiverUrl);
const buyer = fork(new URL("delay-buyer.ts", import.meta.url), [market.url, loneItem], {
  serialization: "advanced",
});
const buyerFailed = once(buyer, "exit").then(() => new Error("An order of the lone buyer failed."));
await once(buyer, "message");

/** Returns the milliseconds of the longest order that the buyer placed during `run`. */
async function longestOrderDuring(run: () => Promise<unknown>): Promise<number> {
  const reply = Promise.race([once(buyer, "message"), buyerFailed]);
  buyer.send("start");
  try {
    await run();
  } finally {
    if (buyer.connected) buyer.send("stop");
    await reply;
  }
  const message = await reply;
  if (message instanceof Error) throw message;
  return message[0] as number;
}

/** Waits until every replica has stored all that is applied now, while the buyer goes on ordering. */
async function waitUntilStored(): Promise<void> {
  const read = (page: string, name: string): number[] =>
    Array.from(page.matchAll(new RegExp(`^bazaar_${name}\\b.* (\\d+)$`, "gm")), ([, value]) => Number(value));
  const applied = Math.max(...read(await shop.text("GET /metrics"), "log_applied_index"));
  const isStored = async (): Promise<boolean> => {
    await setTimeout(100);
    const page = await shop.text("GET /metrics");
    const behind = read(page, "store_behind_entries");
    return read(page, "log_applied_index").every((index, i) => index - (behind[i] ?? index) >= applied);
  };
  await eventually("the replicas to store their entries", isStored, 120_000);
}

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(76) + cells.map((cell) => cell.padStart(10)).join(""));
}

/** Measures and prints one case, and returns whether it kept the bound. */
async function measure(each: DelayCase): Promise<boolean> {
  const run = await each.prepare(shop);
  await waitUntilStored();
  const startedMs = performance.now();
  // Replicas store a change after its reply, and that may delay orders too.
  const longestMs = await longestOrderDuring(() => run().then(waitUntilStored));
  const tookMs = performance.now() - startedMs;
  const idleMs = await longestOrderDuring(() => setTimeout(Math.min(tookMs, controlMsMax)));
  const cells = [tookMs, longestMs, idleMs].map((ms) => `${Math.round(ms)} ms`);
  printRow(nameOf(each), longestMs > boundMs ? [...cells, "too long"] : cells);
  return longestMs <= boundMs;
}

try {
  await shop.fill();
  await market.awaitPreferredLeader();
  await longestOrderDuring(() => setTimeout(controlMsMax));
  printRow("request, and the longest order beside it", ["took", "longest", "idle"]);
  let [slow, failed] = [0, 0];
  for (const each of cases) {
    try {
      if (!(await measure(each))) slow++;
    } catch (error) {
      failed++;
      console.log(`${nameOf(each)} FAILED: ${String(error).slice(0, 1_000)}`);
      if (!buyer.connected) break;
    }
  }
  const load = loadavg()[1]?.toFixed(1);
  console.log(`${cases.length} cases: ${slow} above ${boundMs} ms, ${failed} failed. Load average: ${load}.`);
  process.exitCode = failed > 0 ? 1 : slow > 0 ? 3 : 0;
} finally {
  buyer.kill();
  await market.close();
  archive.remove();
}
