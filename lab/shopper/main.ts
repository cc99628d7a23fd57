/**
 * `bazaar shop`: simulated clients that look up items, place orders, and verify the service's answers. Tests also use
 * it as a library: they start a run, inject faults, and read the report.
 */
import { randomBytes } from "node:crypto";
import { monotonicNs } from "../../src/client/clock.ts";
import { createCheckedClient, type ShopRunContext } from "./checked-client.ts";
import { createRandomChoices } from "./choices.ts";
import { ClientGroup } from "./client-group.ts";
import { defaultIterations, defaultShopOptions, findShopOptionErrors, type ShopOptions } from "./options.ts";
import { createPacer } from "./pacer.ts";
import { restockPeriodically } from "./periodic-restock.ts";
import { type ShopSnapshot, takeShopSnapshot } from "./progress.ts";
import { type HistoryRecorder, openHistoryRecorder } from "./recorder.ts";
import { buildShopReport, type ShopReport } from "./report.ts";
import { openService, prepareShopRun, type ShopSetup } from "./setup.ts";
import { createShopper } from "./shopper.ts";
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
  const group = new ClientGroup();
  const watch = options.patience && new SilenceWatch(options.patience);
  return {
    done: runShop(options, tally, group, watch),
    snapshot: () => takeShopSnapshot(tally, monotonicNs()),
    stop: () => {
      if (watch !== undefined) watch.isInterrupted = true;
      group.stop();
    },
  };
}

async function runShop(
  options: ShopOptions,
  tally: ShopTally,
  group: ClientGroup,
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
    tally.counts.gaveUp ??= watch?.tick(watchIntervalMs, busyReplies > before);
    if (tally.counts.gaveUp === undefined) return;
    group.stop();
    service.close();
  };
  const timer = watch && setInterval(checkSilence, watchIntervalMs);
  let recorder: HistoryRecorder | undefined;
  try {
    if (options.record !== undefined) recorder = await openHistoryRecorder(options.record, setup.header);
    const report = await runClients({ options, tally, service, recorder, watch }, setup, group);
    await recorder?.close();
    return report;
  } finally {
    clearInterval(timer);
    service.close();
    // This close can only fail after another failure, which is the one to report.
    await recorder?.close().catch(() => undefined);
  }
}

async function runClients(
  run: Pick<ShopRunContext, "options" | "tally" | "service" | "recorder" | "watch">,
  { items }: ShopSetup,
  group: ClientGroup,
): Promise<ShopReport> {
  const { options, tally, service } = run;
  const clock = monotonicNs;
  const shop: ShopRunContext = {
    ...run,
    items: new Map(items.map((item) => [item.name, item])),
    clock,
    newKey: () => randomBytes(16).toString("hex"),
    seen: new Map(),
    oneSide: service.sides.length === 1 ? service.sides[0] : undefined,
  };
  const firstClient = createCheckedClient(shop, 0);
  for (const { name, quantity } of items) firstClient.checkStock(name, quantity);
  const names = items.map(({ name }) => name);
  const limits = { oneSide: () => shop.oneSide, quantityMax: service.quantityMax };
  const shoppers = Array.from({ length: options.clients }, (_, number) =>
    createShopper(shop, number, createRandomChoices(options, number, names, limits)),
  );
  const start = clock();
  tally.markOrderGap(start);
  const timer =
    options.seconds === undefined ? undefined : setTimeout(() => group.stop(), options.seconds * 1_000);
  const pacer = options.rate === undefined ? undefined : createPacer(options.rate, clock);
  const rounds = options.iterations ?? (options.seconds === undefined ? defaultIterations : Infinity);
  const restocking = restockPeriodically(options, names, tally, group.signal);
  for (const shopper of shoppers)
    group.start(shopper.prepare().then(() => group.repeat(() => shopper.runIteration(), pacer, rounds)));
  let seconds: number;
  try {
    await group.finish();
    seconds = (clock() - start) / 1e9;
  } finally {
    clearTimeout(timer);
    group.stop();
    await restocking;
  }
  // In query mode, the clients stop ordering on purpose.
  if (options.mode !== "query" || tally.counts.gaveUp !== undefined) tally.markOrderGap(clock());
  tally.isShopping = false;
  if (options.verify === "all" && tally.counts.gaveUp === undefined)
    for (const shopper of shoppers) group.start(shopper.verifyAll());
  await group.finish();
  return buildShopReport(tally, service, options, seconds);
}
