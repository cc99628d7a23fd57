/**
 * Runs the fault scenarios of `npm run proof`. Faults are injected one after another while clients order and read, and
 * the clients' history is recorded (lab/torture). No client may see an error, and the history must be linearizable.
 * Some faults also have a limit on how long they may delay orders. Optionally, violations are then inserted into copies
 * of the history, and the checker must detect each.
 */
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { Market } from "../../lab/harness/market.ts";
import { countEvents } from "../../lab/torture/event-summary.ts";
import type { InjectedFault } from "../../lab/torture/fault-injector.ts";
import type { FaultKind, FaultTarget } from "../../lab/torture/fault-kinds.ts";
import type { LoadOptions } from "../../lab/torture/load-generator.ts";
import {
  type RecordedRun,
  type RecordedRunOptions,
  runRecordedLoad,
} from "../../lab/torture/recorded-run.ts";
import { drawFault } from "../../lab/torture/schedule.ts";
import { testMarket } from "../../lab/torture/test-market.ts";
import { longestGapMs, quantile } from "../../lab/torture/write-gaps.ts";
import { monotonicNs } from "../../src/client/clock.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { requireFalsificationsRejected } from "./falsify.ts";
import { type Findings, roundToTenths } from "./findings.ts";

/**
 * The options of the market on which the load scenarios run. Its caches are deliberately too small to hold all items.
 */
export const scenarioMarketOptions = {
  definition: testMarket,
  frontends: 2,
  catalogs: 2,
  cache: 64,
} as const;

interface FaultStep {
  readonly kind: FaultKind;
  /** The process or processes to hit. By default they are chosen at random. */
  readonly target?: FaultTarget;
  readonly lastsMs?: number;
  /**
   * The longest pause in orders that this fault may cause. For a fault that does not kill the leader, the limit is
   * checked only if no election happened during the fault.
   */
  readonly delayMsMax?: number;
}

const leaseMs = 250;
/** An allowance for the scheduling delays of a shared machine with two cores. */
const schedulingNoiseMs = 250;
/**
 * The longest acceptable pause in orders when the leader dies. It is more lenient than promise P6 in GUARANTEES.md,
 * which says about a second.
 */
const failoverMsMax = 2_000;

/** The faults that a load scenario can inject, keyed by their names in the report. */
export const faultSteps = {
  "killed leader": { kind: "kill-leader", delayMsMax: failoverMsMax },
  // When the front-end resumes, it still has a cache lease from the killed leader, of which the new leader knows
  // nothing.
  "leader killed while a front-end was paused": { kind: "kill-unseen", delayMsMax: failoverMsMax },
  "killed follower": { kind: "kill-follower" },
  "killed front-end": { kind: "kill-front-end", delayMsMax: leaseMs + schedulingNoiseMs },
  "killed catalog": { kind: "kill-catalog", delayMsMax: schedulingNoiseMs },
  "market without catalogs": { kind: "kill-several", target: "all catalogs", delayMsMax: schedulingNoiseMs },
  "killed market": { kind: "kill-all" },
  // The pause is long enough for a new leader to be elected, so the old one resumes believing that it still leads.
  "deposed leader": { kind: "pause-leader", lastsMs: 3_000 },
  "disturbed transfer": { kind: "hand-over" },
  "paused leader": { kind: "pause-leader" },
  "paused front-end": { kind: "pause-front-end", delayMsMax: leaseMs + schedulingNoiseMs },
  "paused leader and front-end": { kind: "pause-several", target: "leader and front-end" },
  "paused catalog": { kind: "pause-catalog", delayMsMax: schedulingNoiseMs },
} as const satisfies Record<string, FaultStep>;

export type FaultStepName = keyof typeof faultSteps;

export interface LoadScenario extends LoadOptions, Pick<RecordedRunOptions, "directReaders"> {
  /** How many times to inject each fault. The different faults are interleaved. */
  readonly faults?: Partial<Record<FaultStepName, number>>;
  /** The mean wait before each fault, after the market has become healthy again. The default is 150 ms. */
  readonly restMs?: number;
  /** The scenario keeps running until at least this many orders are placed. */
  readonly orders?: number;
  /**
   * Where clients send requests: to each front-end's own port (the default), to the market's shared public port, or to
   * both.
   */
  readonly ports?: "own" | "public" | "all";
  /**
   * If set, the consistency checker itself is tested too: violations are inserted into copies of the recorded history,
   * and it must find them. The history must be long enough for that.
   */
  readonly falsifies?: true;
}

interface InjectedFaultStep extends InjectedFault {
  readonly name: FaultStepName;
  /**
   * Whether the leader and term were the same before and after the fault, so that no election added to the delay of
   * orders.
   */
  readonly isAlone: boolean;
}

const ordersBetweenFaults = 30;
/**
 * A pause in orders is attributed to a leadership transfer if it occurs within this many nanoseconds of the transfer.
 */
const transferWindowNs = 1e9;

/** Returns the sequence of faults to inject: each as often as `counts` says, and evenly interleaved. */
function interleaveFaults(counts: Partial<Record<FaultStepName, number>>): readonly FaultStepName[] {
  const places = Object.entries(counts).flatMap(([name, count]) =>
    Array.from({ length: count }, (_, i) => ({ name: name as FaultStepName, at: (i + 0.5) / count })),
  );
  return places.sort((a, b) => a.at - b.at).map(({ name }) => name);
}

export async function proveUnderLoad(
  market: Market,
  scenario: LoadScenario,
  findings: Findings,
): Promise<void> {
  const { faults = {}, restMs = 150, orders = 0, ports = "own", falsifies } = scenario;
  const history = market.file("history.jsonl");
  const random = seededRandom(scenario.seed ?? 1);
  const rows = (await market.untilHealthy()).processes;
  const count = (role: string): number => rows.filter((row) => row.role === role).length;
  const shape = { orders: count("order"), frontends: count("frontend"), catalogs: count("catalog") };
  const struck: InjectedFaultStep[] = [];
  const own = ports === "public" ? [] : await market.frontendUrls();
  const urls = ports === "own" ? own : [market.url, ...own];
  const run = await runRecordedLoad(
    market,
    { ...scenario, history, urls },
    async ({ load, recorder, injector }) => {
      for (const name of interleaveFaults(faults)) {
        const before = await market.untilHealthy();
        await load.waitForOrders(ordersBetweenFaults);
        await sleep(random() * 2 * restMs);
        const { kind, ...given }: FaultStep = faultSteps[name];
        const injected = await injector.inject({ ...drawFault(random, kind, 0, shape), ...given });
        if ("why" in injected) throw new Error(`${name}: ${injected.why}`);
        await load.waitForOrders(ordersBetweenFaults);
        const to = monotonicNs();
        const { leader, term } = await market.status();
        struck.push({ ...injected, name, to, isAlone: leader === before.leader && term === before.term });
      }
      while (recorder.placedOrderNumbers.length < orders) await load.waitForOrders(ordersBetweenFaults);
    },
  );
  findings.faults.push(...run.anomalies);
  reportLoad(run, findings);
  reportDelays(struck, run.recorder.writeAnswerTimesNs, findings);
  if ("disturbed transfer" in faults) reportTransfers(run, findings);
  if (falsifies) requireFalsificationsRejected(await readFile(history, "utf8"), findings);
}

function reportLoad(
  { recorder, load, seconds, directReads, judged, events }: RecordedRun,
  findings: Findings,
): void {
  const {
    placedOrderNumbers: placed,
    refused,
    readCounts: counts,
    resent,
    replayed,
    writeAnswerTimesNs: answered,
    endpoints,
  } = recorder;
  findings.addFigure("seconds", Math.round(seconds));
  findings.addFigure("orders placed", placed.length);
  findings.addFigure("orders refused", refused);
  findings.addFigure("orders a second", Math.round((placed.length + refused) / seconds));
  findings.addFigure("orders resent by clients", resent);
  findings.addFigure(
    "orders resent by front-ends",
    countEvents(events)["orders that front-ends sent again"] ?? 0,
  );
  findings.addFigure("orders answered from memory", replayed);
  findings.addFigure("reads of an item", counts.read);
  findings.addFigure("of them without waiting", load.counts.pipelinedReads);
  findings.addFigure("reads of a replica itself", directReads);
  findings.addFigure("lists", counts.list);
  findings.addFigure("order queries", counts.query);
  findings.addFigure("deliveries between front-ends", load.counts.crossReads);
  endpoints.forEach(({ readCountsByCacheResult: caches }, i) => {
    const total = [...caches.values()].reduce((sum, count) => sum + count, 0);
    const shares = ["hit", "miss", "bypass"].map(
      (word) => `${word} ${roundToTenths((100 * (caches.get(word) ?? 0)) / total)} %`,
    );
    findings.addFigure(`cache of front-end ${i + 1}`, shares.join(", "));
  });
  findings.addFigure("operations judged", judged.operations);
  findings.addFigure("longest write gap, ms", roundToTenths(longestGapMs(answered)));
}

function reportDelays(
  struck: readonly InjectedFaultStep[],
  answered: readonly number[],
  findings: Findings,
): void {
  for (const [name, all] of Map.groupBy(struck, (fault) => fault.name)) {
    const { delayMsMax, kind }: FaultStep = faultSteps[name];
    const electsLeader = kind === "kill-leader" || kind === "kill-unseen";
    const alone = delayMsMax === undefined || electsLeader ? all : all.filter(({ isAlone }) => isAlone);
    const gaps = alone.map(({ from, to }) => longestGapMs(answered, from, to));
    const max = Math.max(0, ...gaps);
    const p50 = roundToTenths(quantile(gaps, 0.5));
    const p99 = roundToTenths(quantile(gaps, 0.99));
    const times = `${all.length} times${alone.length < all.length ? `, ${alone.length} without an election` : ""}`;
    findings.addFigure(
      `write gap by a ${name}, ms`,
      `p50 ${p50}, p99 ${p99}, max ${roundToTenths(max)} (${times})`,
    );
    findings.addMissedTimeLimitUnless(
      max <= (delayMsMax ?? Infinity),
      `a ${name} delayed orders by ${roundToTenths(max)} ms, ${delayMsMax} ms are allowed`,
    );
  }
}

function reportTransfers(
  { events, recorder: { writeAnswerTimesNs: answered } }: RecordedRun,
  findings: Findings,
): void {
  const clockNs = monotonicNs() - Date.now() * 1e6;
  const transfers = events.filter(({ event }) => event.kind === "leadership-transferred");
  const gaps = transfers.map(({ at }) => {
    const atNs = clockNs + at * 1e6;
    return longestGapMs(answered, atNs - transferWindowNs, atNs + transferWindowNs);
  });
  findings.addFigure("transfers seen", transfers.length);
  findings.addFigure(
    "write gap around a transfer, ms",
    `p50 ${roundToTenths(quantile(gaps, 0.5))}, max ${roundToTenths(Math.max(0, ...gaps))}`,
  );
  findings.addFaultUnless(transfers.length > 0, "no transfer of leadership was seen");
}
