/**
 * `bazaar shop`: simulated clients that look up items, place orders, and verify the service's answers. Tests also use
 * it as a library: they start a run, inject faults, and read the report.
 */
import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { monotonicNs } from "../../src/client/clock.ts";
import { CheckedClient, type ShopRunContext } from "./checked-client.ts";
import { createRandomChoices } from "./choices.ts";
import { defaultIterations, defaultShopOptions, findShopOptionErrors, type ShopOptions } from "./options.ts";
import { Pacer } from "./pacer.ts";
import { restockPeriodically } from "./periodic-restock.ts";
import type { ShopService } from "./port/service.ts";
import { type ShopSnapshot, takeShopSnapshot } from "./progress.ts";
import { HistoryRecorder } from "./recorder.ts";
import { buildShopReport, type ShopReport } from "./report.ts";
import { openService, prepareShopRun, type ShopSetup } from "./setup.ts";
import { Shopper } from "./shopper.ts";
import { SilenceWatch } from "./silence-watch.ts";
import { ShopTally } from "./tally.ts";

const watchIntervalMs = 250;

/** A handle on a `bazaar shop` run in progress. */
export interface RunningShop {
  /** Resolves to the final report. It rejects only if the run could not start, or could not write its history file. */
  readonly done: Promise<ShopReport>;
  /** Returns the run's current counters, from which the progress line is computed. */
  snapshot(): ShopSnapshot;
  /**
   * Ends the run gracefully: the clients start no new iterations, finish their pending requests, and then verify their
   * orders. With the option `patience`, they do not wait for a server that has stopped answering.
   */
  stop(): void;
}

/** Start a run. Missing options are taken from `defaultShopOptions`; invalid options throw a `RangeError`. */
export function startShop(given: Partial<ShopOptions>): RunningShop {
  const options = { ...defaultShopOptions, ...given };
  const faults = findShopOptionErrors(options);
  if (faults.length > 0) throw new RangeError(faults.join("; "));
  const tally = new ShopTally();
  const stopping = new AbortController();
  // Lift the limit on listeners, because every client that waits for its turn listens to this signal.
  setMaxListeners(0, stopping.signal);
  const watch = options.patience && new SilenceWatch(options.patience);
  return {
    done: runShop(options, tally, stopping, watch),
    snapshot: () => takeShopSnapshot(tally, monotonicNs()),
    stop: () => {
      if (watch !== undefined) watch.isInterrupted = true;
      stopping.abort();
    },
  };
}

async function runShop(
  options: ShopOptions,
  tally: ShopTally,
  stopping: AbortController,
  watch: SilenceWatch | undefined,
): Promise<ShopReport> {
  const setup = await prepareShopRun(options);
  const service = openService(options);
  let busyReplies = 0;
  const checkSilence = (): void => {
    // Bazaar answers 503, 504 or 429 while it recovers. Another server may do so for ever, if its back end has died.
    const { retries503, retries504, retries429 } = service.counters;
    const before = busyReplies;
    if (options.dialect === undefined) busyReplies = retries503 + retries504 + retries429;
    tally.gaveUp ??= watch?.tick(watchIntervalMs, busyReplies > before);
    if (tally.gaveUp === undefined) return;
    stopping.abort();
    service.close();
  };
  const timer = watch && setInterval(checkSilence, watchIntervalMs);
  let recorder: HistoryRecorder | undefined;
  try {
    if (options.record !== undefined) recorder = await HistoryRecorder.create(options.record, setup.header);
    const report = await runClients(options, tally, stopping, service, recorder, setup, watch);
    await recorder?.close();
    recorder = undefined;
    return report;
  } finally {
    clearInterval(timer);
    service.close();
    await recorder?.close().catch(() => {
      // This error is ignored: it can only follow another failure, which is the one to report.
    });
  }
}

async function runClients(
  options: ShopOptions,
  tally: ShopTally,
  stopping: AbortController,
  service: ShopService,
  recorder: HistoryRecorder | undefined,
  { items }: ShopSetup,
  watch: SilenceWatch | undefined,
): Promise<ShopReport> {
  const clock = monotonicNs;
  const newKey = (): string => randomBytes(16).toString("hex");
  const [side, ...otherSides] = service.sides;
  const shop: ShopRunContext = {
    options,
    service,
    items: new Map(items.map((item) => [item.name, item])),
    tally,
    clock,
    recorder,
    watch,
    newKey,
    seen: new Map(),
    oneSide: otherSides.length === 0 ? side : undefined,
  };
  const firstClient = new CheckedClient(shop, 0);
  for (const { name, quantity } of items) firstClient.checkStock(name, quantity);
  const names = items.map(({ name }) => name);
  const choices = (number: number) =>
    createRandomChoices(options, number, names, {
      oneSide: () => shop.oneSide,
      quantityMax: service.quantityMax,
    });
  const shoppers = Array.from(
    { length: options.clients },
    (_, number) => new Shopper(shop, number, choices(number)),
  );
  const start = clock();
  tally.markOrderGap(start);
  const timer =
    options.seconds === undefined ? undefined : setTimeout(() => stopping.abort(), options.seconds * 1_000);
  const pacer = options.rate === undefined ? undefined : new Pacer(options.rate, clock);
  const restocking = restockPeriodically(options, names, tally, stopping.signal);
  let seconds: number;
  try {
    await settleAllOrThrow(shoppers.map((shopper) => runIterations(shopper, options, pacer, stopping)));
    seconds = (clock() - start) / 1e9;
  } finally {
    clearTimeout(timer);
    stopping.abort();
    await restocking;
  }
  // In query mode, the clients stop ordering on purpose.
  if (options.mode !== "query" || tally.gaveUp !== undefined) tally.markOrderGap(clock());
  tally.isShopping = false;
  if (options.verify === "all" && tally.gaveUp === undefined)
    await settleAllOrThrow(shoppers.map((shopper) => shopper.verifyAll()));
  return buildShopReport(tally, service, options, seconds);
}

/** Waits for all promises, even after one has failed, and then rethrows the failure. */
async function settleAllOrThrow(promises: readonly Promise<void>[]): Promise<void> {
  const ended = await Promise.allSettled(promises);
  const failed = ended.find((end) => end.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}

async function runIterations(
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
      if (pacer !== undefined) await pacer.waitForSlot(signal);
      await shopper.runIteration();
    }
  } catch (error) {
    // Ignore the abort error with which `Pacer.waitForSlot` rejects when the run is stopped. Any other error ends the
    // whole run.
    if (signal.aborted && error instanceof Error && error.name === "AbortError") return;
    stopping.abort();
    throw error;
  }
}
