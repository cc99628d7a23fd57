/**
 * Checks the replies of a sale's queue against the sale's published lottery seed, and against the admissions that were
 * in the log at the time of each reply.
 *
 * Every buyer's rank must follow from the seed. Buyers are admitted in the order of their ranks, and a rank changes
 * only after a missed admission. No buyer may be admitted during a long polling pause that the queue told them to make.
 */
import { createHmac, hash } from "node:crypto";
import type { LowStockItemsModel, ReplayChecker, Sale } from "./model-market.ts";
import { assertRule, type CallOf, callsOfKind, type Recording } from "./model-recording.ts";
import {
  arrivalSecondAt,
  arrivalSecondOfRank,
  collectTickets,
  lotteryNumberCount,
  type Ticket,
} from "./model-tickets.ts";

export const queueSituations = [
  "a buyer drew a place before the opening",
  "a buyer came after the opening",
  "a buyer missed their admission",
  "a buyer's turn came after a long pause",
  "a buyer was told that a sale is sold out",
  "a ticket of another sale was brought to a queue",
] as const;
type ReportSituation = (situation: (typeof queueSituations)[number]) => void;
type QueueVisit = CallOf<"queue">;

/**
 * How many seconds of error are allowed in a buyer's recorded arrival time, because a front-end only estimates the
 * market's clock. The error can be larger if a fault hit the front-end just as it learned of the sale.
 */
const arrivalErrorSeconds = 2;
const lateBuyersMin = 5;

const lotteryNumber = (seed: string, customer: string): number =>
  Number.parseInt(createHmac("sha256", seed).update(customer).digest("hex").slice(0, 7), 16);

export function createQueueChecker(
  market: LowStockItemsModel,
  recording: Recording,
  reached: ReportSituation,
): ReplayChecker {
  return {
    end() {
      const tickets = collectTickets(recording);
      for (const [name, sale] of market.sales) {
        const visits = callsOfKind(recording.calls, "queue").filter(({ asked }) => asked.sale === name);
        const seed = verifyRevealedSeed(sale, recording);
        for (const visit of visits) {
          const brought = tickets.get(visit.asked.ticket);
          if (brought !== undefined && brought.sale !== name)
            reached("a ticket of another sale was brought to a queue");
          checkVisit(market, sale, visit, brought?.sale === name ? brought : undefined, reached);
          checkPollingPause(sale, visit, reached);
          const lot = lotteryNumber(seed, visit.asked.customer);
          assertRule(
            (visit.data?.rank ?? lot) % lotteryNumberCount === lot,
            "a rank does not follow from the seed",
            seed,
            visit,
          );
        }
        if (recording.hadTrueClocks) checkArrivals(sale, visits, recording, reached);
      }
    },
  };
}

/**
 * Returns the lottery seed that the sale revealed. Checks that the seed matches the hash published at the start, and
 * that it stayed secret until the opening.
 */
function verifyRevealedSeed({ shown, opensAt }: Sale, { calls, log }: Recording): string {
  const answers = callsOfKind(calls, "sale").filter(({ data }) => data?.name === shown.name);
  const seed = answers.findLast(({ data }) => data?.seed !== undefined)?.data?.seed;
  assertRule(seed !== undefined, "a sale's seed was never published", shown);
  for (const answer of answers) {
    const { data, end } = answer;
    assertRule(data?.seedHash === hash("sha256", seed), "a sale's seed does not have its hash", seed, answer);
    const wasOpen = data.status === "ended" || log.some(({ atMs, time }) => atMs <= end && time >= opensAt);
    assertRule(data.seed === undefined || wasOpen, "a sale's seed was published before its opening", answer);
  }
  return seed;
}

function checkVisit(
  market: LowStockItemsModel,
  sale: Sale,
  visit: QueueVisit,
  brought: Ticket | undefined,
  reached: ReportSituation,
): void {
  const { data, end } = visit;
  assertRule(data !== undefined, "a queue refused a buyer", visit);
  if (data.status === "sold-out") reached("a buyer was told that a sale is sold out");
  const { rank, status } = data;
  assertRule(rank === undefined || data.sale !== "scheduled", "a rank was shown before the opening", visit);
  if (rank === undefined) return;
  const waveOf = (of: number) => sale.waves.find(({ below, atMs }) => of < below && atMs <= end);
  assertRule(
    status !== "admitted" || waveOf(rank) !== undefined,
    "a buyer was admitted out of turn",
    visit,
    sale,
  );
  const had = brought?.rank ?? rank;
  if (had === rank) return;
  const { tick = Number.POSITIVE_INFINITY } = waveOf(had) ?? {};
  const missedMs = market.ticksMs[tick + sale.shown.admissionSeconds] ?? Number.POSITIVE_INFINITY;
  assertRule(missedMs <= end && rank > had, "a buyer lost their place", brought, visit, sale);
  reached("a buyer missed their admission");
}

/**
 * Checks that no buyer is admitted during a long pause between polls. The queue sets the pause with `retryIn`. A pause
 * is long if it exceeds a quarter of the admission period. A pause set before the sale opens must end before anybody is
 * admitted, or its length would reveal the buyer's place in the lottery.
 */
function checkPollingPause(sale: Sale, visit: QueueVisit, reached: ReportSituation): void {
  const { rank = 0, retryIn = 0 } = visit.data ?? {};
  const turn = sale.waves.find(({ below }) => rank < below);
  if (turn === undefined || retryIn <= sale.shown.admissionSeconds / 4) return;
  assertRule(
    visit.start + 1_000 * retryIn <= turn.atMs,
    "a buyer's turn came during a long pause",
    visit,
    turn,
  );
  reached("a buyer's turn came after a long pause");
}

/**
 * Checks that buyers who arrive before the opening are ranked by lottery, and that later buyers follow in the order of
 * their arrival.
 */
function checkArrivals(
  sale: Sale,
  visits: readonly QueueVisit[],
  recording: Recording,
  reached: ReportSituation,
): void {
  const tickets = collectTickets(recording);
  const secondAt = (ms: number): number =>
    arrivalSecondAt(recording.log.findLast(({ atMs }) => atMs <= ms)?.time ?? 0, sale.opensAt);
  const late: QueueVisit[] = [];
  const misplaced: QueueVisit[] = [];
  for (const visit of visits) {
    const { asked, data, start } = visit;
    const { rank } = tickets.get(data?.ticket) ?? {};
    if (rank === undefined || asked.ticket !== undefined) continue;
    if (data?.sale === "scheduled") {
      assertRule(arrivalSecondOfRank(rank) === 0, "an early buyer was not in the draw", rank, visit);
      reached("a buyer drew a place before the opening");
    } else if (secondAt(start) > arrivalErrorSeconds) {
      reached("a buyer came after the opening");
      late.push(visit);
      if (arrivalSecondOfRank(rank) < secondAt(start) - arrivalErrorSeconds) misplaced.push(visit);
    }
  }
  const isFair = late.length < lateBuyersMin || 2 * misplaced.length < late.length;
  assertRule(isFair, "most late buyers were placed ahead of their arrival", sale, ...misplaced);
}
