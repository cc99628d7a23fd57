/**
 * Runs load against a market while a callback injects faults, queries every order once more at the end, and checks all
 * answers that the clients got. `bazaar torture` and the tests in test/proof share this, and differ only in their
 * faults.
 */
import { monotonicNs } from "../../src/client/clock.ts";
import { within } from "../../src/lib/waiting.ts";
import { formatVerdict, type VerifyOptions, verifyHistory } from "../check/main.ts";
import type { Market } from "../harness/market.ts";
import { type DirectReaderOptions, startDirectReaders } from "./direct-readers.ts";
import { createFaultInjector, type FaultInjector, type FaultTools } from "./fault-injector.ts";
import { type LoadGenerator, type LoadOptions, startLoad } from "./load-generator.ts";
import { OperationRecorder } from "./operation-recorder.ts";

/** The time limit for the market to become healthy. It allows for recoveries and state copies on a busy machine. */
const healthyTimeoutMs = 90_000;
const finalQueriesBaseTimeoutMs = 180_000;
const finalQueriesTimeoutPerOrderMs = 5;
/** The maximum length of a reported violation, in characters. */
const violationCharactersMax = 8_000;

export interface RecordedRunOptions extends LoadOptions {
  /** The path of the file in which the operations are recorded. */
  readonly history: string;
  readonly verify?: VerifyOptions;
  /** Where clients send their requests: at least one address. */
  readonly urls: readonly string[];
  /** Settings for readers that bypass the front-ends and ask the replicas directly. By default there are none. */
  readonly directReaders?: Pick<DirectReaderOptions, "items" | "readersPerReplica" | "askEveryMs">;
  readonly tools?: FaultTools;
  readonly print?: (line: string) => void;
}

/** The context that is passed to the function that injects faults. */
export interface RunContext {
  readonly load: LoadGenerator;
  readonly recorder: OperationRecorder;
  readonly injector: FaultInjector;
}

export type RecordedRun = Awaited<ReturnType<typeof runRecordedLoad>>;

/**
 * Runs recorded load on `market` while `breakMarket` injects faults, and then checks the history and the replicas. A
 * failure during the load is returned as an anomaly, not thrown.
 */
export async function runRecordedLoad(
  market: Market,
  options: RecordedRunOptions,
  breakMarket: (running: RunContext) => Promise<void>,
) {
  const { history, directReaders, tools, print = () => undefined } = options;
  /** A description of each violation that the run found. */
  const anomalies: string[] = [];
  const { processes, resource } = await market.untilHealthy();
  const timeline = await market.watch();
  const firstEvent = timeline.events.length;
  const recorder = await OperationRecorder.start({
    urls: options.urls,
    resource,
    file: history,
    nextNumber: Math.max(0, ...processes.map(({ orders = 0 }) => orders)),
  });
  const load = startLoad(recorder, options);
  const ports = processes.filter(({ role }) => role === "order").map(({ port }) => port);
  let directReads = 0;
  const direct =
    directReaders &&
    startDirectReaders({ cluster: market.clusterName, ports, ...directReaders }, (read) => {
      directReads++;
      if (read.value === undefined) anomalies.push(`P4 a replica does not know ${read.item}`);
      // Ignore the error here: if the history cannot be written, `recorder.end` reports that.
      recorder.add(read)?.catch(() => undefined);
    });
  const injector = createFaultInjector(market, tools);
  const began = monotonicNs();
  /** The time from the first order until the last fault was over. */
  let seconds = 0;
  try {
    await load.waitForOrders(1);
    await breakMarket({ load, recorder, injector });
    seconds = (monotonicNs() - began) / 1e9;
    await injector.repairAll();
    const why = await waitForHealthOrExplain(market);
    direct?.dispose();
    if (why === undefined) {
      print("no fault is active any more; querying every acknowledged order once more");
      if (!(await stopLoadWithinTimeout(load, recorder)))
        anomalies.push("P6 not every order could be queried in time");
    } else {
      // The market does not answer, so stop the clients without waiting, and check the history so far. P6 is the
      // promise of availability.
      anomalies.push(`P6 ${why}, with no fault active`);
      load.abandon();
    }
  } catch (error) {
    load.abandon();
    anomalies.push(`the run itself failed: ${error instanceof Error ? error.stack : String(error)}`);
  } finally {
    direct?.dispose();
    await recorder.end();
  }
  recorder.writeAnswerTimesNs.sort((a, b) => a - b);
  print("checking the recorded history and the replicas' states");
  const { errors, errorsTotal } = recorder;
  if (errorsTotal > 0) anomalies.push(`P6 ${errorsTotal} errors visible to clients: ${errors.join("; ")}`);
  /** The events that the market's processes reported during the run. */
  const events = timeline.events.slice(firstEvent);
  anomalies.push(...(await market.findUnexpectedExits(timeline.events)));
  const verdict = await verifyHistory(history, { smallest: true, ...options.verify });
  if (verdict.kind !== "ok") {
    anomalies.push(`P1–P4, the history: ${formatVerdict(verdict).slice(0, violationCharactersMax)}`);
  }
  const differences = await market.findReplicaDifferences("--deep");
  if (differences !== "") anomalies.push(`P5 ${differences}`);
  /** How many operations the checked history has, and how many of its orders have an unknown outcome. */
  const judged = verdict.kind === "unreadable" ? { operations: 0, unknown: 0 } : verdict;
  const items = (verdict.kind !== "unreadable" && verdict.linearizable?.items) || [];
  /**
   * The items that the linearizability checker could not decide within its search limit. Only the checker that compares
   * log positions has verified them.
   */
  const undecided = items.filter(({ kind }) => kind === "undecided").map(({ item }) => item);
  return { recorder, load, seconds, directReads, judged, undecided, events, anomalies };
}

/**
 * Waits for the market to become healthy. Resolves to `undefined` if it does in time, and otherwise to a description of
 * its processes' states.
 */
export async function waitForHealthOrExplain(market: Market): Promise<string | undefined> {
  return await market.untilHealthy(healthyTimeoutMs).then(
    () => undefined,
    (error: unknown) => (error instanceof Error ? error.message : String(error)),
  );
}

/** Stops all clients, and queries every order once more. Returns false if that takes too long. */
async function stopLoadWithinTimeout(
  load: LoadGenerator,
  { placedOrderNumbers: placed }: OperationRecorder,
): Promise<boolean> {
  const withinMs = finalQueriesBaseTimeoutMs + placed.length * finalQueriesTimeoutPerOrderMs;
  const isInTime = (await within(withinMs, load.stop())) !== "late";
  if (!isInTime) load.abandon();
  return isInTime;
}
