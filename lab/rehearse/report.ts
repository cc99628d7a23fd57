/**
 * Builds the report of `bazaar rehearse`, which simulates a sale. The report is what `--json` prints, and it determines
 * whether the rehearsal passed.
 */

import type { Order, Sale } from "../../src/client/types.ts";
import { type ExitCode, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import type { LatencySummary } from "../shopper/histogram.ts";
import type { Audit } from "./audit.ts";
import type { ConnectionCounts } from "./buyer-api.ts";
import type { RehearsalOptions } from "./options.ts";
import type { SaleRehearsalResult } from "./play.ts";
import { isRankConsistentWithSeed, matchesSeedHash } from "./published-rank.ts";
import { type BuyerKind, buyerKinds } from "./roles.ts";
import type { WaitingRoomLogCost } from "./room-cost.ts";
import { type BuyerOutcome, type BuyerRecord, buyerOutcomes, type Tally } from "./tally.ts";

export interface RankCheck {
  /** The number of buyers who were given a rank (a place in the queue). */
  readonly buyers: number;
  /** How many of the ranked buyers have a ticket from before the opening. */
  readonly early: number;
  /** The number of buyers who were given a place in the queue that does not match the published lottery seed. */
  readonly wrong: number;
}

export interface RehearsalReport {
  readonly seed: number;
  readonly buyers: number;
  readonly frontends: number;
  readonly items: readonly string[];
  readonly admissionSeconds: number;
  readonly unitsPerBuyer: number | null;
  /** The units that were available when the sale was created. */
  readonly units: number;
  /** The units in orders that are not cancelled. */
  readonly sold: number;
  readonly killedLeader: string | null;
  /**
   * Durations in seconds: from the sale's opening to the last order (`lastOrder`) and to the last answer
   * (`lastAnswer`), and from its creation to the end (`all`).
   */
  readonly seconds: { readonly lastOrder: number | null; readonly lastAnswer: number; readonly all: number };
  readonly outcomes: Readonly<Record<BuyerKind, Readonly<Record<BuyerOutcome, number>>>>;
  readonly times: Readonly<Record<"untilAdmitted" | "untilSoldOut" | "holds" | "polls", LatencySummary>>;
  /**
   * Waiting-room counts: buyers whom the market admitted (`admitted`), admitted buyers who found no units left
   * (`foundNothing`), and admissions that buyers missed (`missed`).
   */
  readonly room: { readonly admitted: number; readonly foundNothing: number; readonly missed: number };
  readonly ranks: Readonly<Record<"greedy" | "others", RankCheck>>;
  readonly cheats: Tally["cheats"];
  readonly waitingList: {
    readonly joined: number;
    readonly cancelledOrders: number;
    readonly offers: number;
  };
  readonly log: WaitingRoomLogCost & {
    readonly entriesPerSecond: number;
    readonly commandsPerSecond: number;
  };
  readonly requests: {
    readonly sent: number;
    readonly repeated: number;
    readonly refusals: Tally["refusals"];
  };
  readonly connections: ConnectionCounts;
  /**
   * Signs that the bottleneck was the load generator (the process that simulates the buyers) instead of the market. See
   * own-limits.ts.
   */
  readonly ownLimits: { readonly saturatedSeconds: number; readonly copyFilesMax: number | null };
  readonly accounts: Omit<Audit, "problems">;
  /** The orders, with the customer who placed each. */
  readonly orders: readonly {
    readonly number: number;
    readonly customer: string | undefined;
    readonly kind: BuyerKind | undefined;
    readonly item: string | undefined;
    readonly status: string;
  }[];
  /** One sentence for each violation that the rehearsal found. Empty if it passed. */
  readonly problems: readonly string[];
}

export interface RehearsalObservations extends Pick<RehearsalReport, "connections" | "ownLimits"> {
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

function checkRanks(seed: string, stories: readonly BuyerRecord[]): RankCheck {
  return {
    buyers: countMatching(stories, ({ ranks }) => ranks.length > 0),
    early: countMatching(stories, ({ ranks }) => ranks.some(({ isEarly }) => isEarly)),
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
  ranks: RehearsalReport["ranks"],
): string[] {
  const wrong = ranks.greedy.wrong + ranks.others.wrong;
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

export function buildRehearsalReport(seen: RehearsalObservations): RehearsalReport {
  const { options, items, units, sale, played, orders, cost } = seen;
  const { tally, seconds, lastOrderMs } = played;
  const { problems, ...accounts } = seen.audit;
  const storiesOf = Map.groupBy(tally.buyerRecords, ({ kind }) => kind);
  const outcomesOf = (kind: BuyerKind) =>
    Object.fromEntries(
      buyerOutcomes.map((name) => [
        name,
        countMatching(storiesOf.get(kind) ?? [], ({ outcome }) => outcome === name),
      ]),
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
    units,
    sold: orders
      .flatMap(({ status, lines }) => (status === "filled" ? lines : []))
      .reduce((sum, { quantity }) => sum + quantity, 0),
    killedLeader: played.killed ?? null,
    seconds: {
      lastOrder: lastOrderMs === undefined ? null : (lastOrderMs - Date.parse(sale.opensAt)) / 1_000,
      lastAnswer: played.queueSeconds,
      all: seconds,
    },
    outcomes: Object.fromEntries(
      buyerKinds.map((kind) => [kind, outcomesOf(kind)]),
    ) as RehearsalReport["outcomes"],
    times: {
      untilAdmitted: tally.waitsUntilAdmitted.summary(),
      untilSoldOut: tally.waitsUntilSoldOut.summary(),
      holds: tally.holdLatencies.summary(),
      polls: tally.pollLatencies.summary(),
    },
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
    orders: orders.map(({ number, customer, lines, status }) => {
      return { number, customer, kind: kindOf.get(customer), item: lines[0]?.name, status };
    }),
    problems: [...findWaitingRoomProblems(seen, ranks), ...problems, ...seen.marketProblems],
  };
}

export const rehearsalExitCode = ({ problems }: RehearsalReport): ExitCode =>
  problems.length === 0 ? exitCodes.ok : exitCodes.verification;
