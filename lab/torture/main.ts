/**
 * `bazaar torture`: runs a market of real processes under load, injects every kind of fault that Bazaar promises to
 * survive, and checks every answer that the clients got.
 */
import { cpSync, mkdtempSync, readlinkSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Market } from "../harness/market.ts";
import { countEvents, distinctWarnings } from "./event-summary.ts";
import type { InjectedFault } from "./fault-injector.ts";
import type { FaultKind } from "./fault-kinds.ts";
import { createNemesis, type NemesisOptions } from "./nemesis.ts";
import { runRecordedLoad } from "./recorded-run.ts";
import { ResizableDisk, whyCannotMount } from "./resizable-disk.ts";
import { hasTarget } from "./schedule.ts";
import { whyCannotInjectSyncFaults } from "./sync-faults.ts";
import { hotItems, testMarket } from "./test-market.ts";
import { WallClock, whyCannotSetClock } from "./wall-clock.ts";
import { longestGapMs, quantile } from "./write-gaps.ts";

export interface TortureOptions extends NemesisOptions {
  /**
   * The total number of clients that send one request at a time. This does not count the readers that pipeline their
   * requests, or that query the replicas directly.
   */
  readonly clients: number;
  /** The total number of orders per second. About as many reads are sent. */
  readonly rate: number;
  /** Where to save the recorded history. If omitted, the history is kept only when the run finds anomalies. */
  readonly record?: string;
}

/** A pause in answered orders is attributed to a fault if it ends during the fault or within this time after it. */
const gapAttributionWindowNs = 5e9;
/** The size of each replica's in-memory disk (tmpfs). Only the data actually written takes memory. */
const diskMebibytes = 4_096;
const directReaderSettings = { items: hotItems, readersPerReplica: 2, askEveryMs: 40 } as const;
/**
 * Small limits that provoke rare code paths. A short log in small segments makes replicas catch up by snapshot, and
 * disks fill up quickly. A cache with fewer entries than there are items causes evictions.
 */
const tightLimits = { logKeep: 0, logSegment: 0.0625, cache: 64 } as const;

/** For each fault that needs an external tool or privilege: why it cannot run on this machine, or false if it can. */
const unavailableReasonByFault: Partial<Record<FaultKind, string | false>> = {
  "failed-sync": whyCannotInjectSyncFaults,
  "hung-disk": whyCannotInjectSyncFaults,
  "full-disk": whyCannotMount,
  "clock-jump": whyCannotSetClock,
};

function countByFaultKind(of: readonly { readonly kind: FaultKind }[]): Partial<Record<FaultKind, number>> {
  const counts: Partial<Record<FaultKind, number>> = {};
  for (const { kind } of of) counts[kind] = (counts[kind] ?? 0) + 1;
  return counts;
}

/** Distribution of write gaps in milliseconds: how long no client got an answer to an order. */
function writeGapsAfterFaults(faults: readonly InjectedFault[], answered: readonly number[]) {
  const gaps = faults.map(({ from, to }) => longestGapMs(answered, from, to + gapAttributionWindowNs));
  return {
    count: gaps.length,
    p50: quantile(gaps, 0.5),
    p99: quantile(gaps, 0.99),
    max: Math.max(0, ...gaps),
  };
}

/** Moves each replica to its own in-memory disk, which the `full-disk` fault can fill. This restarts the market. */
async function moveReplicasToOwnDisks(market: Market, disks: Map<string, ResizableDisk>): Promise<void> {
  const replicas = await market.processes("order");
  await market.stop();
  for (const { name } of replicas) {
    const disk = new ResizableDisk(diskMebibytes);
    disks.set(name, disk);
    market.moveReplica(name, disk.path);
  }
  await market.up();
}

/**
 * Replaces the symbolic link to a replica's in-memory disk by a copy of its files, so that they survive the unmount.
 */
function copyFromOwnDisk(directory: string): void {
  const copy = `${directory}.moved`;
  cpSync(readlinkSync(directory), copy, { recursive: true });
  rmSync(directory);
  renameSync(copy, directory);
}

/**
 * Returns how many clients of each kind run per front-end: writers, readers, and cross readers, which look for
 * disagreement between front-ends.
 */
function clientCountsPerFrontend({ clients, frontends }: TortureOptions) {
  const each = Math.max(1, Math.round(clients / frontends));
  const crossReaders = Math.max(1, Math.round(each / 6));
  const readers = Math.max(1, Math.round(each / 3));
  return { crossReaders, readers, writers: Math.max(1, each - crossReaders - readers) };
}

/**
 * Runs the torture test on a temporary market, and resolves to its report. The data directory and the history are kept
 * if there are anomalies. Rejects if none of the requested faults can be injected on this machine, or if the market
 * does not start.
 */
export async function torture(options: TortureOptions, print: (line: string) => void, signal: AbortSignal) {
  const whyNot = (kind: FaultKind): string | false =>
    hasTarget(kind, options)
      ? (unavailableReasonByFault[kind] ?? false)
      : "has no target in a market of this size";
  const notRun = options.kinds.flatMap((kind) => {
    const why = whyNot(kind);
    return why === false ? [] : [{ kind, why }];
  });
  const kinds = options.kinds.filter((kind) => whyNot(kind) === false);
  for (const { kind, why } of notRun) print(`not run: ${kind}, because it ${why}`);
  if (kinds.length === 0)
    throw new RangeError(
      "none of the selected faults can be injected, for the reasons printed above; select other faults",
    );

  const directory = mkdtempSync(join(tmpdir(), "bazaar-torture-"));
  const disks = new Map<string, ResizableDisk>();
  let market: Market | undefined;
  // Whether to keep the market's files for debugging. It is set when the load begins, and cleared if the report has no
  // anomalies.
  let keep = false;
  try {
    const clock = kinds.includes("clock-jump") ? new WallClock(join(directory, "clock")) : undefined;
    const { orders, frontends, catalogs, seed, rate, record } = options;
    const shape = { orders, frontends, catalogs };
    const environment = clock?.environment ?? {};
    const tortured = await Market.start({
      ...shape,
      ...tightLimits,
      definition: testMarket,
      directory,
      environment,
    });
    market = tortured;
    if (kinds.includes("full-disk")) await moveReplicasToOwnDisks(tortured, disks);
    print(`seed ${seed}, market at ${tortured.url}, data in ${tortured.data}`);
    const nemesis = createNemesis({ ...options, kinds }, print);
    const history = record === undefined ? tortured.file("history.jsonl") : resolve(record);
    keep = true;
    const run = await runRecordedLoad(
      tortured,
      {
        ...clientCountsPerFrontend(options),
        rate,
        readRate: rate / 2,
        pipelinedEveryMs: 25,
        seed,
        history,
        urls: await tortured.frontendUrls(),
        verify: { linearizable: true },
        directReaders: directReaderSettings,
        tools: { disks, clock },
        print,
      },
      async (running) => await nemesis.run(tortured, running, signal),
    );
    const { recorder, judged, events } = run;
    const answered = recorder.writeAnswerTimesNs;
    const none: Partial<Record<FaultKind, number>> = Object.fromEntries(kinds.map((kind) => [kind, 0]));
    const anomalies = [...nemesis.anomalies, ...run.anomalies];
    keep = anomalies.length > 0;
    return {
      /** The time from the first fault to the end of the last one. */
      seconds: Math.round(run.seconds * 10) / 10,
      rounds: nemesis.rounds,
      /** How many faults of each kind were skipped because no suitable process was available when they were due. */
      passedOver: countByFaultKind(nemesis.skipped),
      /**
       * How often each notable event occurred, such as an election or a snapshot transfer, keyed by its label in the
       * report.
       */
      happened: countEvents(events),
      operations: {
        judged: judged.operations,
        /** Items for which the linearizability search reached its limit. The position-based checker still verified them. */
        undecidedItems: run.undecided,
        ordersPlaced: recorder.placedOrderNumbers.length,
        ordersRefused: recorder.refused,
        ordersCancelled: recorder.cancelled,
        ordersUnknown: judged.unknown,
        reads: recorder.readCounts.read,
        directReads: run.directReads,
        lists: recorder.readCounts.list,
        queries: recorder.readCounts.query,
        deliveries: run.load.counts.crossReads,
        ordersResent: recorder.resent,
      },
      /** The distribution of the longest pause in answered orders after each fault that hit the leader. */
      leaderGaps: writeGapsAfterFaults(
        nemesis.injected.filter(({ leader }) => leader),
        answered,
      ),
      longestGapMs: longestGapMs(answered),
      warnings: distinctWarnings(events),
      seed,
      shape,
      /** Where the replicas' files were stored. */
      disks: disks.size > 0 ? "in memory, one for each replica" : "the machine's",
      /** How often each kind of fault was injected; 0 for requested kinds that found no target. */
      faults: { ...none, ...countByFaultKind(nemesis.injected) },
      /** The requested faults that cannot be injected on this machine or market, with the reason. */
      notRun,
      /** A description of each violation that the run found. */
      anomalies,
      /** Path of the history, if it was kept. */
      ...(keep || record !== undefined ? { history } : {}),
      /** Path of the data directory, if it was kept. */
      ...(keep ? { data: tortured.data } : {}),
    };
  } finally {
    await market?.close();
    if (keep) for (const name of disks.keys()) copyFromOwnDisk(join(directory, "data", name));
    for (const disk of disks.values()) await disk.unmount();
    if (!keep) rmSync(directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
  }
}

export type TortureReport = Awaited<ReturnType<typeof torture>>;
