/**
 * Lets many browser pages watch one item's live stock on one front-end while orders are placed. Measures the pages'
 * cost to the front-end, how late their updates arrive, and their effect on order latency.
 */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { memoryMiB, processorTime } from "../../bench/processes.ts";
import { metricTotal } from "../../lab/harness/http.ts";
import type { Market, MarketOptions } from "../../lab/harness/market.ts";
import { present } from "../../src/lib/assert.ts";
import { type Findings, roundToTenths } from "./findings.ts";
import type { PageMeasurement, PagesOptions } from "./live-stock-pages.ts";
import { formatLatencies, runSteadyClient } from "./steady-client.ts";

const item = { name: "Rare", price: 1, quantity: 1_000_000 };
export const liveStockMarketOptions: MarketOptions = {
  definition: { name: "drop", resource: "items", items: [item] },
};

const orderPace = {
  rate: 200,
  cancelEvery: Number.POSITIVE_INFINITY,
  nextOld: () => 0,
  nextOrder: () => ({ name: item.name, quantity: 1 }),
};
const pageUpdateDelayMsMax = 2_000;
/** The maximum increase in p99 order latency while browser pages watch the live stock. */
const p99IncreaseMsMax = 100;

export async function proveLiveStock(
  market: Market,
  { pages, seconds }: { readonly pages: number; readonly seconds: number },
  findings: Findings,
): Promise<void> {
  const frontend = [present((await market.process("frontend-1")).pid ?? undefined, "a front-end")];
  const busyMs = (): number => {
    const { userSeconds, systemSeconds } = processorTime(frontend);
    return (userSeconds + systemSeconds) * 1_000;
  };
  const counters = (): Promise<number[]> =>
    Promise.all(["reads", "events"].map((name) => metricTotal(market.url, `bazaar_live_${name}_total`)));
  const phase = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
    const [before, startedMs, busyBeforeMs] = [await counters(), performance.now(), busyMs()];
    const result = await work();
    const tookMs = performance.now() - startedMs;
    const share = roundToTenths((100 * (busyMs() - busyBeforeMs)) / tookMs);
    const [reads, events] = (await counters()).map((n, i) =>
      roundToTenths(((n - (before[i] ?? 0)) * 1_000) / tookMs),
    );
    const memory = Math.round(memoryMiB(frontend));
    findings.addFigure(
      name,
      `${share} % of a core, ${memory} MiB; ${reads} reads and ${events} events a second`,
    );
    return result;
  };
  const order = async (name: string): Promise<number> => {
    const { orders, refusals } = await phase(name, () => runSteadyClient(market.port, orderPace, seconds));
    findings.addFigure(`${name}: their times`, formatLatencies(orders));
    for (const [refusal, count] of refusals) findings.faults.push(`${name}: ${count} × ${refusal}`);
    return orders.p99Ms;
  };

  const aloneMs = await order("orders without pages");
  const workerData: PagesOptions = { port: market.port, pages, item };
  const thread = new Worker(new URL("live-stock-pages.ts", import.meta.url), { workerData });
  try {
    await phase(`${pages} pages open`, () => once(thread, "message"));
    await phase("pages at rest", () => sleep(seconds * 1_000));
    thread.postMessage(seconds);
    const [[watched], besideMs] = await Promise.all([once(thread, "message"), order("orders with pages")]);
    const { delays, wrong } = watched as PageMeasurement;
    findings.addFigure("from an order to a page", formatLatencies(delays));
    findings.addFaultUnless(wrong === 0, `${wrong} pages were closed, went back in time, or missed an order`);
    findings.addMissedTimeLimitUnless(
      delays.p99Ms <= pageUpdateDelayMsMax,
      `pages were ${delays.p99Ms} ms late, ${pageUpdateDelayMsMax} ms are allowed`,
    );
    findings.addMissedTimeLimitUnless(
      besideMs <= aloneMs + p99IncreaseMsMax,
      `the p99 of orders rose from ${aloneMs} to ${besideMs} ms`,
    );
    for (const end of await market.findUnexpectedExits()) findings.faults.push(end);
    const stoppingMs = performance.now();
    await market.stop();
    findings.addFigure("stopping with open pages", `${Math.round(performance.now() - stoppingMs)} ms`);
  } finally {
    await thread.terminate();
  }
}
