/**
 * Calculates how often a crowd polls, by running the leader's and the front-ends' own pacing on a queue that keeps its
 * length. The sizing table in docs/build/waiting-room.md#exact-rules comes from here.
 */
import { pauseBeforeOpening, pauseInQueue } from "../src/api/services/waiting-room/pauses.ts";
import { sales } from "../src/app/features.ts";
import { goods, openShop, requestIdInSession, tick } from "../src/app/fixture.test-support.ts";
import { apply, commandsProposedWithTick, schema } from "../src/app/schema.ts";
import { barrierRules, firstAdmissibleTick } from "../src/features/waiting-room/barriers.ts";
import { buildCensus, type Census } from "../src/features/waiting-room/census.ts";
import type { SaleView } from "../src/features/waiting-room/queries.ts";
import { present } from "../src/lib/assert.ts";
import { StoredRowCache } from "../src/market/state/stored-rows.ts";

const saleUnits = 300;
/** nginx's default `keepalive_timeout`. After a longer pause, a browser needs a new connection. */
const proxyIdleSeconds = 75;

/** Rates are in polls a second, for each front-end. */
export interface PollRates {
  readonly beforeOpening: number;
  readonly afterOpening: number;
  /** The part of `afterOpening` that follows a pause of more than `proxyIdleSeconds`. */
  readonly onNewConnections: number;
  /** How long the first admissions are delayed if all buyers join before the opening. */
  readonly delaySeconds: number;
}

const startMs = 1_700_000_000_000;
const hourMs = 3_600_000;
const jitters = [0.1, 0.3, 0.5, 0.7, 0.9];

const mean = (numbers: readonly number[]): number => numbers.reduce((sum, n) => sum + n, 0) / numbers.length;

/** Returns the state of a paused sale in each second of one period of the leader's planning. */
function saleViews(censuses: readonly Census[], opensAt: number): readonly SaleView[] {
  const { maxQuantity: _, restock: __, ...definition } = goods;
  const { market } = openShop({ ...definition, items: [{ name: "LP", priceMinor: 1, quantity: saleUnits }] });
  const [name, stored] = ["drop", new StoredRowCache(schema)];
  const run = (...commands: Parameters<typeof apply>[1]["commands"]): unknown =>
    apply(market, { at: startMs + 1_000 * market.ticks, commands }, stored);
  const ask = (more: object = {}): SaleView =>
    present(sales.queries[0].run(market, { kind: "sale", name, withCensus: true, ...more })[0], "the sale");
  const sale = { name, items: ["LP"], products: [], admissionSeconds: 120, opensAt, seedHash: "" };
  run({ kind: "create-sale", id: requestIdInSession(0), ...sale, nonce: [1, 2, 3, 4] });
  run({ kind: "change-sale", id: requestIdInSession(1), name, state: "paused" });
  const reports = censuses.map((census, frontend) => ({ sale: ask().sale.id, frontend, census }));
  // Begin between two plans, so that the next one knows how many front-ends there are.
  run(tick);
  const period = barrierRules.of(market).barrierEveryTicks;
  const views = Array.from({ length: 2 * period }, () => {
    for (const report of reports) ask({ report });
    run(...commandsProposedWithTick(market), tick);
    return ask();
  });
  return views.slice(-period);
}

export function calculatePollRates(buyers: number, frontends: number): PollRates {
  // A buyer's rank is the number of buyers ahead. A census then samples the queue evenly, without a random error.
  const censuses = Array.from({ length: frontends }, (_, frontend) => {
    const ranks: number[] = [];
    for (let ahead = frontend; ahead < buyers; ahead += frontends) ranks.push(ahead);
    return buildCensus(ranks, 0);
  });
  const meanPause = (views: readonly SaleView[], pause: (view: SaleView, jitter: number) => number): number =>
    mean(views.flatMap((view) => jitters.map((jitter) => pause(view, jitter))));
  const early = saleViews(censuses, startMs + hourMs);
  const open = saleViews(censuses, startMs);
  let [afterOpening, onNewConnections] = [0, 0];
  // One buyer stands for a group of neighbours, which is 1 % as long as the queue ahead of it.
  for (let ahead = 0, group = 1; ahead < buyers; ahead += group) {
    group = Math.min(buyers - ahead, 1 + Math.floor(ahead / 100));
    const pause = meanPause(open, (view, jitter) => pauseInQueue(view, 0, jitter, ahead, ahead + 1));
    afterOpening += group / pause / frontends;
    if (pause > proxyIdleSeconds) onNewConnections += group / pause / frontends;
  }
  const earlyPause = meanPause(early, (view, jitter) => pauseBeforeOpening(view, 0, jitter, hourMs / 1_000));
  return {
    beforeOpening: buyers / earlyPause / frontends,
    afterOpening,
    onNewConnections,
    delaySeconds: Math.max(0, ...early.map(({ sale, ticks }) => firstAdmissibleTick(sale, 0) - ticks)),
  };
}
