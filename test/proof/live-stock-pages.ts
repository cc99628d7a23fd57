/**
 * Simulates the browser pages that watch the live stock stream in `npm run proof -- live-stock`. It runs in a worker
 * thread, so that it does not delay the proof's orders. The thread posts a message once every page has received its
 * first event. Each time it is then sent a duration, it measures for that long, and replies with a `PageMeasurement`.
 */
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { call, dataOf } from "../../lab/harness/http.ts";
import { poll } from "../../lab/harness/wait.ts";
import { type LatencyStats, summarizeLatencies } from "./steady-client.ts";

/** The worker's options. It assumes that the market has only this item, and that every order takes one unit. */
export interface PagesOptions {
  readonly port: number;
  readonly pages: number;
  readonly item: { readonly name: string; readonly quantity: number };
}

export interface PageMeasurement {
  /** The latency from sending an order until a page receives a stock update that includes it, over all pages. */
  readonly delays: LatencyStats;
  /**
   * The number of simulated pages that failed: their stream was closed, their stock count went up, or they missed the
   * last order.
   */
  readonly wrong: number;
}

interface SimulatedPage {
  readonly events: { readonly available: number; readonly atMs: number }[];
  isWrong: boolean;
}

const { port, pages: count, item } = workerData as PagesOptions;
const pagesOpenedAtOnce = 100;
/**
 * The time between test orders. It is not a multiple of the interval between the market's stock updates, so that orders
 * fall at varying points of that interval.
 */
const testOrderIntervalMs = 370;

function openPage(): Promise<SimulatedPage> {
  const { promise, resolve, reject } = Promise.withResolvers<SimulatedPage>();
  const page: SimulatedPage = { events: [], isWrong: false };
  const socket = connect(port, "127.0.0.1").setEncoding("latin1");
  let text = "";
  socket.write(`GET /live?name=${item.name} HTTP/1.1\r\nHost: a\r\n\r\n`);
  socket.on("data", (chunk: string) => {
    const blocks = (text + chunk).split("\n\n");
    text = blocks.pop() ?? "";
    for (const block of blocks) {
      const available = Number(/"available":(\d+)/.exec(block)?.[1]);
      if (Number.isNaN(available)) continue;
      page.isWrong ||= available > (page.events.at(-1)?.available ?? available);
      page.events.push({ available, atMs: performance.now() });
      resolve(page);
    }
  });
  socket.on("error", reject).on("close", () => {
    page.isWrong = true;
    reject(new Error(`a page got no event, but: ${text}`));
  });
  return promise;
}

const pages: SimulatedPage[] = [];

async function measureUpdateDelays(seconds: number): Promise<PageMeasurement> {
  const probes: { readonly left: number; readonly sentMs: number }[] = [];
  for (const untilMs = performance.now() + seconds * 1_000; performance.now() < untilMs;) {
    const sentMs = performance.now();
    const body = { name: item.name, quantity: 1 };
    const { number } = dataOf(await call(`http://127.0.0.1:${port}/orders`, { body }));
    probes.push({ left: item.quantity - Number(number) - 1, sentMs });
    await sleep(testOrderIntervalMs);
  }
  const least = probes.at(-1)?.left ?? 0;
  const hasHeard = ({ events }: SimulatedPage): boolean => events.some(({ available }) => available <= least);
  await poll(() => pages.every(hasHeard), 10_000);
  const delays = pages.flatMap(({ events }) =>
    probes.flatMap(({ left, sentMs }) => {
      const first = events.find(({ available }) => available <= left);
      return first === undefined ? [] : first.atMs - sentMs;
    }),
  );
  return {
    delays: summarizeLatencies(delays),
    wrong: pages.filter((page) => page.isWrong || !hasHeard(page)).length,
  };
}

while (pages.length < count)
  pages.push(
    ...(await Promise.all(
      Array.from({ length: Math.min(pagesOpenedAtOnce, count - pages.length) }, openPage),
    )),
  );
parentPort?.on("message", (seconds: number) => {
  void measureUpdateDelays(seconds).then((watched) => parentPort?.postMessage(watched));
});
parentPort?.postMessage("open");
