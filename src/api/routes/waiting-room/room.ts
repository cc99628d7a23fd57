/**
 * One sale's waiting room in a front-end. It answers buyers from its copy of the sale, without any other process, and
 * remembers who is still there. Losing it loses no place, because places are in the tickets.
 */
import { randomInt } from "node:crypto";
import { arrivalAt, arrivalFrom, rankOf } from "../../../features/waiting-room/admission.ts";
import { type Census, takeCensus, waitingAhead } from "../../../features/waiting-room/census.ts";
import { longestPause } from "../../../features/waiting-room/pace.ts";
import { isIssued } from "../../../features/waiting-room/presale.ts";
import type { SaleView } from "../../../features/waiting-room/queries.ts";
import { statusOf } from "../../../features/waiting-room/replies.ts";
import { missedBelow, standingOf, thresholdOf } from "../../../features/waiting-room/tables.ts";
import { equalHash } from "../../../lib/hash128.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { issueTicket, lotsOf, seedOf, type Ticket } from "./ticket.ts";

/** A buyer asks a second less often for so many who are ahead. */
const placesPerSecond = 200;
/** Early buyers come back spread over a time, so many a second. */
const returnsPerSecond = 5_000;
/** A buyer counts as gone who is late by half of the pause and this. */
const graceSeconds = 3;
/** From so many returns the room estimates how late all buyers are. */
const returnsMeasured = 100;
/** Beyond this, only buyers are remembered who are near the front. */
const presentMax = 500_000;

/** The reply to a buyer. Times are in seconds. */
export interface Place {
  readonly ticket: string;
  readonly status: "waiting" | "admitted" | "missed" | "sold-out";
  readonly retryIn: number;
  readonly sale: ReturnType<typeof statusOf>;
  readonly available: number;
  readonly held: number;
  readonly opensIn?: number;
  readonly rank?: number;
  readonly place?: number;
  readonly expiresIn?: number;
}

interface Presence {
  rank: number;
  /** When a waiting buyer was told to ask again. */
  dueMs: number | undefined;
  untilMs: number;
}

export class Room {
  /** Tells the leader this room's reports from others, also from those of an earlier process. */
  readonly id = randomInt(2 ** 32);
  view: SaleView;
  /** When the view came, by the monotonic clock. */
  heardMs: number;
  readonly #keys: RouteContext["idempotencyKeys"];
  readonly #lotOf: (customer: string) => number;
  /** The market's time less the monotonic clock. A view's time is up to a tick old, so the highest is the best. */
  #offsetMs: number;
  /** By lot. */
  readonly #present = new Map<number, Presence>();
  /** Under overload every request is delayed. Buyers who are only as late as all others have not left. */
  #commonDelayMs = 0;
  #delaysMs: number[] = [];

  constructor(keys: RouteContext["idempotencyKeys"], view: SaleView, nowMs: number) {
    this.#keys = keys;
    this.#lotOf = lotsOf(seedOf(keys, view.sale.nonce));
    this.view = view;
    this.heardMs = nowMs;
    this.#offsetMs = view.time - nowMs;
  }

  get isEmpty(): boolean {
    return this.#present.size === 0;
  }

  update(view: SaleView, nowMs: number): void {
    const hasClockStepped = view.time < this.view.time;
    this.#offsetMs = Math.max(view.time - nowMs, hasClockStepped ? Number.NEGATIVE_INFINITY : this.#offsetMs);
    this.view = view;
    this.heardMs = nowMs;
  }

  /** Also forgets those who have left. */
  takeCensus(nowMs: number): Census {
    const { sale, ticks } = this.view;
    const missed = missedBelow(sale, ticks);
    const ranks: number[] = [];
    this.#present.forEach(({ rank, untilMs }, lot) => {
      if (untilMs + this.#commonDelayMs < nowMs || rank < missed) this.#present.delete(lot);
      else ranks.push(rank);
    });
    return takeCensus(ranks, thresholdOf(sale));
  }

  /** `customer`: from `customerKey`. `ticket`: theirs, if they have brought one. */
  visit(customer: string, ticket: Ticket | undefined, nowMs: number): Place {
    const { sale, ticks, available, held, waiting, census } = this.view;
    const time = nowMs + this.#offsetMs;
    const threshold = thresholdOf(sale);
    const lot = this.#lotOf(customer);
    // Before the opening everybody is in the draw, also with a ticket from a front-end that had not heard of a postponement.
    const isEarly = time < sale.opensAt && threshold === 0;
    const hasPlace = ticket !== undefined && !isEarly && !isIssued(sale, ticket);
    const had = hasPlace && equalHash(ticket.sale, sale.nonce) ? ticket.arrival : undefined;
    const hasMissed =
      had !== undefined && standingOf(sale, rankOf({ arrival: had, lot }), ticks) === "missed";
    const arrival =
      had === undefined || hasMissed ? Math.max(arrivalAt(time, sale.opensAt), arrivalFrom(threshold)) : had;
    const rank = rankOf({ arrival, lot });
    const common = { sale: statusOf(sale, time), available, held };
    const issued =
      hasPlace && arrival === had
        ? ticket.text
        : issueTicket(this.#keys, { sale: sale.nonce, arrival, customer });
    const longest = longestPause(sale);
    const isSoldOut = available + held === 0;
    const place = 1 + (census === undefined ? 0 : waitingAhead(census, threshold, rank));
    this.#noteReturn(lot, nowMs);
    const stay = (seconds: number, dueMs?: number): void =>
      this.#remember(lot, place, { rank, dueMs, untilMs: nowMs + 1_000 * seconds });
    const pause = (seconds: number): number => {
      const retryIn = Math.min(longest, Math.max(1, Math.round(10 * seconds) / 10));
      stay(1.5 * retryIn + graceSeconds, nowMs + 1_000 * retryIn);
      return retryIn;
    };
    if (sale.state === "ended")
      return { ticket: issued, status: isSoldOut ? "sold-out" : "admitted", retryIn: longest, ...common };
    if (time < sale.opensAt) {
      const opensIn = Math.ceil(sale.opensAt - time) / 1_000;
      const spread = ((waiting / returnsPerSecond) * randomInt(1_000)) / 1_000;
      return {
        ticket: issued,
        status: "waiting",
        retryIn: pause(opensIn + spread + 0.1),
        ...common,
        opensIn,
      };
    }
    const standing = standingOf(sale, rank, ticks);
    if (typeof standing !== "number") {
      const status = isSoldOut ? "sold-out" : hasMissed ? "missed" : "waiting";
      return { ticket: issued, status, retryIn: pause(place / placesPerSecond), ...common, rank, place };
    }
    // A shop may stop asking while its buyer chooses.
    const choosing = sale.unitsPerBuyer === undefined ? sale.admissionSeconds / 2 : sale.admissionSeconds;
    stay(isSoldOut ? 2 + graceSeconds : Math.max(2 + graceSeconds, choosing));
    const status = isSoldOut ? "sold-out" : "admitted";
    return { ticket: issued, status, retryIn: 2, ...common, rank, expiresIn: standing - 1 };
  }

  /** Takes the lower quartile, because a buyer who has asked another front-end meanwhile seems late here. */
  #noteReturn(lot: number, nowMs: number): void {
    const dueMs = this.#present.get(lot)?.dueMs;
    if (dueMs === undefined || nowMs < dueMs || this.#delaysMs.push(nowMs - dueMs) < returnsMeasured) return;
    const quartile = this.#delaysMs.sort((a, b) => a - b)[returnsMeasured / 4] as number;
    this.#commonDelayMs = Math.min(quartile, 2_000 * longestPause(this.view.sale));
    this.#delaysMs = [];
  }

  /** A customer with several tickets counts with the best that is in use. */
  #remember(lot: number, place: number, presence: Presence): void {
    const known = this.#present.get(lot);
    if (known === undefined) {
      if (this.#present.size < presentMax || place < presentMax / 10) this.#present.set(lot, presence);
    } else if (presence.rank <= known.rank || known.rank < thresholdOf(this.view.sale))
      Object.assign(known, presence);
  }
}
