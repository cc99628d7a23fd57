/**
 * `bazaar shop`: simulated clients that look up items, place orders, and verify the service's answers. Tests also use
 * it as a library: they start a run, inject faults, and read the report.
 */
import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { monotonicNs } from "../../src/client/clock.ts";
import type { Shop } from "./checked-client.ts";
import { choicesOf } from "./choices.ts";
import { defaultIterations, defaultShopOptions, type ShopOptions, shopOptionFaults } from "./options.ts";
import { Pacer } from "./pacer.ts";
import type { Service } from "./port/service.ts";
import { type ShopSnapshot, snapshotOf } from "./progress.ts";
import { Recorder } from "./recorder.ts";
import { reportOf, type ShopReport } from "./report.ts";
import { openService, type Setup, setUp } from "./setup.ts";
import { Shopper } from "./shopper.ts";
import { Tally } from "./tally.ts";

/** A handle on a `bazaar shop` run in progress. */
export interface RunningShop {
  /** Resolves to the final report. It rejects only if the run could not start, or could not write its history file. */
  readonly done: Promise<ShopReport>;
  /** Returns the run's current counters, from which the progress line is computed. */
  snapshot(): ShopSnapshot;
  /**
   * Ends the run gracefully: the clients start no new iterations, finish their pending requests, and then verify their
   * orders.
   */
  stop(): void;
}

/** Start a run. Missing options are taken from `defaultShopOptions`; invalid options throw a `RangeError`. */
export function startShop(given: Partial<ShopOptions>): RunningShop {
  const options = { ...defaultShopOptions, ...given };
  const faults = shopOptionFaults(options);
  if (faults.length > 0) throw new RangeError(faults.join("; "));
  const tally = new Tally();
  const stopping = new AbortController();
  // Lift the limit on listeners, because every client that waits for its turn listens to this signal.
  setMaxListeners(0, stopping.signal);
  return {
    done: run(options, tally, stopping),
    snapshot: () => snapshotOf(tally, monotonicNs()),
    stop: () => stopping.abort(),
  };
}

async function run(options: ShopOptions, tally: Tally, stopping: AbortController): Promise<ShopReport> {
  const setup = await setUp(options);
  const service = openService(options);
  let recorder: Recorder | undefined;
  try {
    if (options.record !== undefined) recorder = await Recorder.create(options.record, setup.header);
    const report = await runClients(options, tally, stopping, service, recorder, setup);
    await recorder?.close();
    recorder = undefined;
    return report;
  } finally {
    service.close();
    await recorder?.close().catch(() => {
      // This error is ignored: it can only follow another failure, which is the one to report.
    });
  }
}

async function runClients(
  options: ShopOptions,
  tally: Tally,
  stopping: AbortController,
  service: Service,
  recorder: Recorder | undefined,
  { items }: Setup,
): Promise<ShopReport> {
  const clock = monotonicNs;
  const newKey = (): string => randomBytes(16).toString("hex");
  const [side, ...otherSides] = service.sides;
  const shop: Shop = {
    options,
    service,
    items: new Map(items.map((item) => [item.name, item])),
    tally,
    clock,
    recorder,
    newKey,
    seen: new Map(),
    oneSide: otherSides.length === 0 ? side : undefined,
  };
  const names = items.map(({ name }) => name);
  const choices = (number: number) =>
    choicesOf(options, number, names, { oneSide: () => shop.oneSide, quantityMax: service.quantityMax });
  const shoppers = Array.from(
    { length: options.clients },
    (_, number) => new Shopper(shop, number, choices(number)),
  );
  const start = clock();
  const timer =
    options.seconds === undefined ? undefined : setTimeout(() => stopping.abort(), options.seconds * 1_000);
  const pacer = options.rate === undefined ? undefined : new Pacer(options.rate, clock);
  let seconds: number;
  try {
    await settleAllOrThrow(shoppers.map((shopper) => runRounds(shopper, options, pacer, stopping)));
    seconds = (clock() - start) / 1e9;
  } finally {
    clearTimeout(timer);
  }
  tally.shopping = false;
  if (options.verify === "all") await settleAllOrThrow(shoppers.map((shopper) => shopper.verifyAll()));
  return reportOf(tally, service, options, seconds);
}

/** Waits for all promises, even after one has failed, and then rethrows the failure. */
async function settleAllOrThrow(promises: readonly Promise<void>[]): Promise<void> {
  const ended = await Promise.allSettled(promises);
  const failed = ended.find((end) => end.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}

async function runRounds(
  shopper: Shopper,
  options: ShopOptions,
  pacer: Pacer | undefined,
  stopping: AbortController,
): Promise<void> {
  const { signal } = stopping;
  const most =
    options.iterations ?? (options.seconds === undefined ? defaultIterations : Number.POSITIVE_INFINITY);
  try {
    await shopper.prepare();
    for (let round = 0; round < most && !signal.aborted; round++) {
      if (pacer !== undefined) await pacer.take(signal);
      await shopper.round();
    }
  } catch (error) {
    // `Pacer.take` rejects when the run is stopped. Any other error ends the whole run.
    if (signal.aborted && error instanceof Error && error.name === "AbortError") return;
    stopping.abort();
    throw error;
  }
}
