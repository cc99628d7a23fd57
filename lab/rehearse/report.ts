/**
 * Builds the report of `bazaar rehearse`, which simulates a sale. The report is what `--json` prints, and it determines
 * whether the rehearsal passed.
 */

import type { Order, Sale } from "../../src/client/types.ts";
import { type ExitCode, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { recordOf } from "../shopper/tally.ts";
import type { Audit } from "./audit.ts";
import type { ConnectionCounts } from "./buyer-api.ts";
import type { RehearsalOptions } from "./options.ts";
import type { SaleRehearsalResult } from "./play.ts";
import { isRankConsistentWithSeed, matchesSeedHash } from "./published-rank.ts";
import { type BuyerKind, buyerKinds } from "./roles.ts";
import type { WaitingRoomLogCost } from "./room-cost.ts";
import { type BuyerRecord, buyerOutcomes, type Tally } from "./tally.ts";

export type RehearsalReport = ReturnType<typeof buildRehearsalReport>;

export interface RehearsalObservations {
  readonly connections: ConnectionCounts;
  /**
   * Signs that the bottleneck was the load generator (the process that simulates the buyers) instead of the market. See
   * own-limits.ts.
   */
  readonly ownLimits: { readonly saturatedSeconds: number; readonly copyFilesMax: number | null };
  readonly options: RehearsalOptions;
  readonly items: readonly string[];
  readonly units: number;
  /** The sale's final state. */
  readonly sale: Sale;
  /** The hash of the sale's lottery seed, as published before the opening. */
  readonly seedHash: string;
  readonly played: SaleRehearsalResult;
  readonly orders: readonly Order[];
  readonly audit: Audit;
  readonly requests: { readonly requests: number; readonly repeated: number };
  readonly cost: WaitingRoomLogCost;
  readonly marketProblems: readonly string[];
}

const countMatching = <Row>(rows: readonly Row[], matches: (row: Row) => boolean): number =>
  rows.filter(matches).length;

function checkRanks(seed: string, stories: readonly BuyerRecord[]) {
  return {
    /** The number of buyers who were given a rank (a place in the queue). */
    buyers: countMatching(stories, ({ ranks }) => ranks.length > 0),
    /** How many of the ranked buyers have a ticket from before the opening. */
    early: countMatching(stories, ({ ranks }) => ranks.some(({ isEarly }) => isEarly)),
    /** The number of buyers who were given a place in the queue that does not match the published lottery seed. */
    wrong: countMatching(
      stories,
      ({ ranks }) => !ranks.every((told) => isRankConsistentWithSeed(seed, told)),
    ),
  };
}

/**
 * Counts the buyers who were admitted but got no units: their hold was refused for lack of stock, or their turn had
 * come but the sale was sold out by their next poll.
 */
function countAdmittedWithoutUnits({ buyerRecords: stories, admittedRank }: Tally): number {
  return countMatching(
    stories,
    ({ foundNothing: wasRefused, outcome, rank = Number.POSITIVE_INFINITY }) =>
      wasRefused || ((outcome === "sold-out" || outcome === "waiting-list") && rank <= admittedRank),
  );
}

function findWaitingRoomProblems(
  { sale, seedHash, played, cost, connections }: RehearsalObservations,
  wrong: number,
): string[] {
  return [
    played.stall,
    connections.refused > 0 &&
      `${connections.refused} requests got 503 because a front-end had too many connections`,
    !matchesSeedHash(sale.seed ?? "", seedHash) &&
      "the published seed does not have the hash that was published before",
    wrong > 0 && `${wrong} buyers had another rank than the published seed gives them`,
    ...Object.entries(played.tally.cheats).map(
      ([cheat, { succeeded }]) => succeeded > 0 && `the attempt "${cheat}" succeeded ${succeeded} times`,
    ),
    cost.commandsPerTickMax > 1 && `the room logged ${cost.commandsPerTickMax} commands within one second`,
  ].filter((problem) => typeof problem === "string");
}

export function buildRehearsalReport(seen: RehearsalObservations) {
  const { options, items, units, sale, played, orders, cost } = seen;
  const { tally, seconds, lastOrderMs } = played;
  const { problems, ...accounts } = seen.audit;
  const storiesOf = Map.groupBy(tally.buyerRecords, ({ kind }) => kind);
  const outcomesOf = (kind: BuyerKind) =>
    recordOf(buyerOutcomes, (name) =>
      countMatching(storiesOf.get(kind) ?? [], ({ outcome }) => outcome === name),
    );
  const ranks = {
    greedy: checkRanks(sale.seed ?? "", storiesOf.get("greedy") ?? []),
    others: checkRanks(
      sale.seed ?? "",
      tally.buyerRecords.filter(({ kind }) => kind !== "greedy"),
    ),
  };
  const kindOf = new Map<string | undefined, BuyerKind>(
    tally.buyerRecords.map(({ customer, kind }) => [customer, kind]),
  );
  return {
    seed: options.seed,
    buyers: options.buyers,
    frontends: options.frontends,
    items,
    admissionSeconds: sale.admissionSeconds,
    unitsPerBuyer: sale.unitsPerBuyer ?? null,
    /** The units that were available when the sale was created. */
    units,
    /** The units in orders that are not cancelled. */
    sold: orders
      .flatMap(({ status, lines }) => (status === "filled" ? lines : []))
      .reduce((sum, { quantity }) => sum + quantity, 0),
    killedLeader: played.killed ?? null,
    /**
     * Durations in seconds: from the sale's opening to the last order (`lastOrder`) and to the last answer
     * (`lastAnswer`), and from its creation to the end (`all`).
     */
    seconds: {
      lastOrder: lastOrderMs === undefined ? null : (lastOrderMs - Date.parse(sale.opensAt)) / 1_000,
      lastAnswer: played.queueSeconds,
      all: seconds,
    },
    outcomes: recordOf(buyerKinds, outcomesOf),
    times: {
      untilAdmitted: tally.waitsUntilAdmitted.summary(),
      untilSoldOut: tally.waitsUntilSoldOut.summary(),
      holds: tally.holdLatencies.summary(),
      polls: tally.pollLatencies.summary(),
    },
    /**
     * Waiting-room counts: buyers whom the market admitted (`admitted`), admitted buyers who found no units left
     * (`foundNothing`), and admissions that buyers missed (`missed`).
     */
    room: {
      admitted: sale.admitted,
      foundNothing: countAdmittedWithoutUnits(tally),
      missed: tally.missedAdmissionCount,
    },
    ranks,
    cheats: tally.cheats,
    waitingList: {
      joined: tally.waitingListJoinCount,
      cancelledOrders: played.cancelled,
      offers: tally.offerCount,
    },
    log: { ...cost, entriesPerSecond: cost.entries / seconds, commandsPerSecond: cost.commands / seconds },
    requests: { sent: seen.requests.requests, repeated: seen.requests.repeated, refusals: tally.refusals },
    connections: seen.connections,
    ownLimits: seen.ownLimits,
    accounts,
    /** The orders, with the customer who placed each. */
    orders: orders.map(({ number, customer, lines, status }) => {
      return { number, customer, kind: kindOf.get(customer), item: lines[0]?.name, status };
    }),
    /** One sentence for each violation that the rehearsal found. Empty if it passed. */
    problems: [
      ...findWaitingRoomProblems(seen, ranks.greedy.wrong + ranks.others.wrong),
      ...problems,
      ...seen.marketProblems,
    ],
  };
}

export const rehearsalExitCode = ({ problems }: RehearsalReport): ExitCode =>
  problems.length === 0 ? exitCodes.ok : exitCodes.verification;
