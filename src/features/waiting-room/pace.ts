/**
 * The leader decides how many buyers to admit to a sale, from the free stock and from the front-ends' reports of who is
 * waiting. The reports are not in the log, so a new leader starts without them. Only the resulting admission threshold
 * is logged.
 */
import { boolean, type CodecValue, extendedRecord, record, varint } from "../../lib/codec.ts";
import { localDataOf, type Market, tableIndexOf } from "../../market/state/market.ts";
import { commandPosition } from "../../market/values/field-codecs.ts";
import { arrivalAt, clockLagMs, rankOf } from "./admission.ts";
import { lowestBlockedRank, maxPollSecondsWithoutBarrier, planBarriers } from "./barriers.ts";
import { type Census, countBelow, mergeCensuses } from "./census.ts";
import { countOpenPresaleAdmissions } from "./presale.ts";
import { promisedUnits } from "./promised-units.ts";
import { saleStockOf, unitsForAdmittedBuyers, type WaitingListDemand } from "./stock.ts";
import {
  admissionThresholdOf,
  barriersField,
  frontendIds,
  missedRankThreshold,
  type SaleRow,
  saleLimits,
  salesTable,
  toPublicSale,
  usedAdmissionsTable,
} from "./tables.ts";

/** Maximum number of "shoppers": admitted buyers who have not yet bought or held anything. */
const shoppersMax = 5_000;
/** Smooths the estimated conversion rate, by assuming this many additional admitted buyers who all bought. */
const conversionSmoothingBuyers = 5;
/** A front-end's report of waiting buyers counts as fresh for this many ticks. Front-ends report twice per tick. */
const reportFreshTicks = 2;

/**
 * How long the leader keeps a front-end's last report of waiting buyers. If the front-end dies, this gives its buyers
 * time to poll another one. Buyers who poll less often than this are not admitted before their next poll (barriers.ts).
 */
const reportLifetimeTicks = (sale: SaleRow): number => maxPollSecondsWithoutBarrier(sale) + 5;

export const admissionStep = extendedRecord(
  record("a step of a sale", {
    sale: commandPosition,
    /**
     * The new admission threshold: all buyers with a lower rank (place in the queue) are admitted. `count` is the
     * number of newly admitted buyers.
     */
    below: varint(),
    count: varint(),
    hasQueue: boolean,
    frontends: frontendIds,
  }),
  1,
  barriersField,
);
type AdmissionStep = CodecValue<typeof admissionStep>;

/** What the leader tracks about one sale in order to decide how many buyers to admit. Times are in ticks. */
interface AdmissionRateState {
  /** Each front-end's latest report of its waiting buyers, keyed by the front-end's id. */
  readonly reports: Map<number, { readonly tick: number; readonly census: Census }>;
  /**
   * The front-ends' reports of waiting buyers, merged. Anybody can request this result, so it is cached until the next
   * tick, or until a report arrives that lists all of a front-end's waiting buyers.
   */
  queue: Census | undefined;
  /**
   * `ledSince` is the tick at which this replica became the leader. From the tick `reportedSince` until now, it has
   * always had recent reports from front-ends.
   */
  ledSince: number;
  reportedSince: number;
  lastStep: number;
  /**
   * `idleSince` is the last tick at which admitted buyers were seen to take units, or at which the sale could admit
   * nobody. `taken` is how many units they had taken by then.
   */
  idleSince: number;
  taken: number;
}

/** Creates an empty map of the leader's admission state for each sale, keyed by sale id. */
const newAdmissionRateStates = (): Map<number, AdmissionRateState> => new Map();

function admissionRateStateOf(market: Market, sale: SaleRow): AdmissionRateState {
  const watches = localDataOf(market, newAdmissionRateStates);
  const { ticks } = market;
  const since = { ledSince: ticks, reportedSince: ticks, lastStep: ticks, idleSince: ticks };
  const watch: AdmissionRateState = watches.get(sale.id) ?? {
    reports: new Map(),
    queue: undefined,
    taken: 0,
    ...since,
  };
  if (sale.state !== "ended") watches.set(sale.id, watch);
  for (const [id, { tick }] of watch.reports)
    if (ticks - tick > reportLifetimeTicks(sale)) watch.reports.delete(id);
  return watch;
}

export function recordCensusReport(market: Market, sale: SaleRow, frontend: number, census: Census): void {
  const watch = admissionRateStateOf(market, sale);
  if (watch.reports.size >= saleLimits.frontends && !watch.reports.has(frontend)) return;
  watch.reports.set(frontend, { tick: market.ticks, census });
  if (!census.isCut) watch.queue = undefined;
}

/**
 * Merges the front-ends' latest reports of polling buyers into one list (a census), leaving out places in the queue
 * before `from`.
 */
function mergedCensusOf({ reports }: AdmissionRateState, sale: SaleRow, from: number): Census {
  return mergeCensuses(
    Array.from(reports.values(), ({ census }) => census),
    from,
    admissionThresholdOf(sale),
  );
}

export function waitingCensusOf(market: Market, sale: SaleRow): Census {
  const watch = admissionRateStateOf(market, sale);
  watch.queue ??= mergedCensusOf(watch, sale, admissionThresholdOf(sale));
  return watch.queue;
}

/**
 * Returns how many admitted buyers should be shopping at once, so that the free units sell. The number is raised in two
 * cases:
 * - Few of the admitted buyers have bought so far. Early in the sale this increase is capped, because buyers who are
 *   still choosing cannot be told from buyers who left.
 * - Nobody has taken a unit for a whole admission period, as when only a rare size is left. The number then keeps
 *   doubling.
 */
function targetShopperCount(
  market: Market,
  sale: SaleRow,
  watch: AdmissionRateState,
  shoppers: number,
): number {
  const { buyers, admitted, opensAt, admissionSeconds } = toPublicSale(market, sale);
  const available = unitsForAdmittedBuyers(market, sale);
  const taken = tableIndexOf(market, usedAdmissionsTable).bySale.get(sale.id)?.units ?? 0;
  if (available === 0 || taken !== watch.taken) Object.assign(watch, { idleSince: market.ticks, taken });
  if (available === 0) return 0;
  const perBasket = (admitted - shoppers + conversionSmoothingBuyers) / (buyers + conversionSmoothingBuyers);
  const learned = Math.min(perBasket, 1 + (market.time - opensAt) / 1_000 / admissionSeconds);
  const idle = 2 ** Math.floor((2 * (market.ticks - watch.idleSince)) / admissionSeconds - 1);
  const fitting = Math.max(1, buyers === 0 ? available : (available * buyers) / taken);
  return Math.min(shoppersMax, Math.round(fitting * Math.max(1, learned, idle)));
}

/**
 * Returns how many more buyers can be admitted so that each can get `unitsPerBuyer` units. `free` includes the
 * `promised` units, which are set aside for buyers already admitted. If some units are free and none are promised, the
 * result is at least 1.
 */
function countServableBuyers(free: number, promised: number, unitsPerBuyer: number): number {
  const fitting = Math.floor((Math.min(free, shoppersMax * unitsPerBuyer) - promised) / unitsPerBuyer);
  return Math.max(fitting, free > 0 && promised === 0 ? 1 : 0);
}

/**
 * Counts how many of the waiting buyers, given by their `ranks`, may be admitted now. Those who joined in the last few
 * seconds must wait: others may still get the same join time, and would be admitted along with them without being
 * counted. A join time far in the future comes from a wrong clock, and does not make a buyer wait.
 */
function countAdmissibleRanks({ time }: Market, { opensAt }: SaleRow, ranks: readonly number[]): number {
  const countBefore = (ms: number): number =>
    countBelow(ranks, rankOf({ arrival: arrivalAt(ms, opensAt), lot: 0 }));
  const settled = countBefore(time - clockLagMs);
  return countBefore(time + 2 * clockLagMs) > settled ? settled : ranks.length;
}

function nextAdmissionStep(
  market: Market,
  sale: SaleRow,
  unitsAwaited: WaitingListDemand,
): AdmissionStep | undefined {
  const { ticks, time } = market;
  const watch = admissionRateStateOf(market, sale);
  const reports = [...watch.reports];
  const hasFreshReport = reports.some(([, { tick }]) => ticks - tick <= reportFreshTicks);
  if (ticks - watch.lastStep > reportFreshTicks)
    Object.assign(watch, { ledSince: ticks, reportedSince: ticks });
  if (!hasFreshReport) watch.reportedSince = ticks;
  Object.assign(watch, { lastStep: ticks, queue: undefined });
  // If a front-end's report is missing, admit nobody until its buyers have had time to poll another front-end.
  // Otherwise they would be admitted uncounted, on top of the planned number.
  const isIncomplete =
    ticks - watch.reportedSince <= reportLifetimeTicks(sale) &&
    sale.frontends.some((id) => !watch.reports.has(id));
  const isDeserted = reports.length === 0 && ticks - watch.ledSince > reportLifetimeTicks(sale);
  const threshold = admissionThresholdOf(sale);
  const census = mergedCensusOf(watch, sale, missedRankThreshold(sale, ticks));
  const { near } = census;
  const first = countBelow(near, threshold);
  const used = tableIndexOf(market, usedAdmissionsTable).bySale.get(sale.id)?.ranks;
  const shoppers = near.slice(0, first).filter((rank) => used?.has(rank) !== true).length;
  const barred = lowestBlockedRank(sale, ticks);
  const waiting = near.slice(first, countBelow(near, barred));
  const isOpen = time >= sale.opensAt;
  const admits = isOpen && sale.state === "running" && hasFreshReport && !isIncomplete && waiting.length > 0;
  if (!admits) watch.idleSince = ticks;
  const { unitsPerBuyer } = sale;
  // Estimate how many units the admitted buyers will still take. If the sale does not set `unitsPerBuyer`, assume one
  // unit each.
  const expected =
    unitsPerBuyer === undefined
      ? shoppers + countOpenPresaleAdmissions(market, sale)
      : promisedUnits(market, sale, unitsPerBuyer, shoppers);
  let wanted = 0;
  if (admits)
    wanted =
      unitsPerBuyer === undefined
        ? targetShopperCount(market, sale, watch, shoppers) - expected
        : countServableBuyers(unitsForAdmittedBuyers(market, sale), expected, unitsPerBuyer);
  const count = Math.max(
    0,
    Math.min(wanted, countAdmissibleRanks(market, sale, waiting), saleLimits.admittedPerTick),
  );
  const { available, held } = saleStockOf(market, sale);
  const isShort =
    (isIncomplete && !isDeserted && sale.hasQueue) ||
    waiting.length > 0 ||
    // Some buyers were told that they need not poll for a while. They are still waiting, but no report lists them if
    // their front-end has died.
    Number.isFinite(barred) ||
    (expected > 0 && available - unitsAwaited(market, sale) < expected);
  const hasQueue = !isOpen || (isShort && available + held > 0);
  const reporting = reports
    .flatMap(([id, { census }]) => (census.near.length > 0 ? [id] : []))
    .sort((a, b) => a - b);
  const frontends = isIncomplete ? sale.frontends : reporting;
  const below = count === 0 ? threshold : (waiting[count - 1] as number) + 1;
  const next = { sale: sale.id, below, count, hasQueue, frontends };
  const barriers = planBarriers(market, sale, census, below);
  if (barriers.length > 0) return { ...next, barriers };
  const isUnchanged = count === 0 && hasQueue === sale.hasQueue && frontends.join() === sale.frontends.join();
  return isUnchanged ? undefined : next;
}

/**
 * Decides, for every running sale, which further buyers to admit from its queue. The leader calls this at every tick.
 */
export function nextAdmissionSteps(
  market: Market,
  unitsAwaited: WaitingListDemand,
): readonly AdmissionStep[] {
  const watches = localDataOf(market, newAdmissionRateStates);
  const running = [...tableIndexOf(market, salesTable).byName.values()];
  for (const id of watches.keys()) if (!running.some((sale) => sale.id === id)) watches.delete(id);
  return running.flatMap((sale) => nextAdmissionStep(market, sale, unitsAwaited) ?? []);
}
