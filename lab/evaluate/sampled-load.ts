/** The load under which both fault experiments kill a process, and the plot of its rate of orders. */
import { type RunningShop, startShop } from "../shopper/main.ts";
import type { ShopOptions } from "../shopper/options.ts";
import type { LineChart } from "./charts.ts";

/** Confirmed orders per second. `at` counts the seconds since the clients started. */
export type OrderRates = readonly { readonly at: number; readonly perSecond: number }[];

const sampleIntervalMs = 250;

/** Lets clients look up and order items while `disturb` runs. `now` gives it the seconds since they started. */
export async function sampleLoad<Result>(
  options: Partial<ShopOptions>,
  disturb: (shop: RunningShop, now: () => number) => Promise<Result>,
) {
  const shop = startShop({ ...options, p: 1, seconds: 600 });
  const startNs = shop.snapshot().atNs;
  const now = (): number => (shop.snapshot().atNs - startNs) / 1e9;
  const rates: OrderRates[number][] = [];
  let before = { at: 0, placed: 0 };
  const timer = setInterval(() => {
    const [at, { placed }] = [now(), shop.snapshot()];
    rates.push({ at: (at + before.at) / 2, perSecond: (placed - before.placed) / (at - before.at) });
    before = { at, placed };
  }, sampleIntervalMs);
  const disturbed = disturb(shop, now).finally(() => {
    clearInterval(timer);
    shop.stop();
  });
  // The clients must finish before a failure closes the market.
  await Promise.allSettled([disturbed, shop.done]);
  return { ...(await disturbed), report: await shop.done, rates };
}

export const orderRateLegend = { name: "confirmed orders per second", tone: "first" } as const;

export function orderRateChart(
  title: string,
  rates: OrderRates,
  rate: number,
  marks: Required<LineChart>["marks"],
): LineChart {
  const axes = {
    xTicks: "scale",
    xLabel: "seconds",
    yLabel: "orders per second",
    yMax: rate * 1.25,
  } as const;
  const series = [{ ...orderRateLegend, values: rates.map(({ perSecond }) => perSecond) }];
  return { kind: "lines", title, x: rates.map(({ at }) => at), ...axes, series, marks };
}
