/**
 * One sale's waiting room in a front-end. It answers buyers' polls from its own copy of the sale, without asking
 * another process, and tracks which buyers are still present. If it is lost, no buyer loses their place, because places
 * are stored in the buyers' signed tickets.
 */
import { randomInt } from "node:crypto";
import { arrivalAt, firstArrivalFromRank, rankOf } from "../../../features/waiting-room/admission.ts";
import { maxPollSecondsWithoutBarrier } from "../../../features/waiting-room/barriers.ts";
import { type Census, countWaitingAhead } from "../../../features/waiting-room/census.ts";
import { isPresaleAdmission } from "../../../features/waiting-room/presale.ts";
import type { SaleView } from "../../../features/waiting-room/queries.ts";
import { saleStatusAt } from "../../../features/waiting-room/replies.ts";
import {
  admissionStatusOf,
  admissionThresholdOf,
  missedRankThreshold,
} from "../../../features/waiting-room/tables.ts";
import { equalHash } from "../../../lib/hash128.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { pauseBeforeOpening, pauseInQueue } from "./pauses.ts";
import { type Presence, PresenceTable } from "./presence-table.ts";
import { deriveSaleSeed, drawLot, issueTicket, type Ticket } from "./ticket.ts";

/**
 * A buyer counts as having left the queue once their poll is late by this many seconds plus half their polling
 * interval. In that sum, the interval is capped at `maxPollSecondsWithoutBarrier`.
 */
const graceSeconds = 3;
/** The number of polls sampled for each estimate of the delay that affects all buyers (`#commonDelayMs`). */
const delaySampleSize = 100;
/**
 * Once the waiting room tracks the presence of this many buyers, it adds only buyers near the front of the queue (up to
 * place `priorityTrackingPlaceMax`). The presence table has spare rows for them.
 */
const trackedBuyersMax = 1_000_000;
const priorityTrackingPlaceMax = 40_000;

/** The reply to a buyer's poll of the queue. Times are in seconds. */
export interface QueuePlace {
  readonly ticket: string;
  readonly status: "waiting" | "admitted" | "missed" | "sold-out";
  readonly retryIn: number;
  readonly sale: ReturnType<typeof saleStatusAt>;
  readonly available: number;
  readonly held: number;
  readonly opensIn?: number;
  readonly rank?: number;
  readonly place?: number;
  readonly expiresIn?: number;
}

export class WaitingRoom {
  /**
   * A random id for this instance, sent with its reports of waiting buyers. The leader uses it to distinguish reports
   * from different front-ends, and from before and after a restart.
   */
  readonly id = randomInt(2 ** 32);
  view: SaleView;
  /** When the leader last sent the sale's state, by the monotonic clock. */
  leaderHeardAtMs: number;
  /** When `view` was requested from the leader. Its data is no older than that. */
  #viewRequestedAtMs: number;
  readonly #signingKeys: RouteContext["idempotencyKeys"];
  readonly #seed: string;
  /**
   * The market's time minus this process's monotonic clock. The market's time, as the leader reports it, lags by up to
   * a tick (about a second). So the highest offset seen is the most accurate.
   */
  #clockOffsetMs: number;
  readonly #presentBuyers = new PresenceTable(this.id);
  /**
   * An estimate of the delay that currently affects all buyers' polls, for example under overload. A buyer gets this
   * much extra time before being considered gone.
   */
  #commonDelayMs = 0;
  #sampledDelaysMs: number[] = [];

  constructor(keys: RouteContext["idempotencyKeys"], view: SaleView, nowMs: number) {
    this.#signingKeys = keys;
    this.#seed = deriveSaleSeed(keys, view.sale.nonce);
    this.view = view;
    this.leaderHeardAtMs = nowMs;
    this.#viewRequestedAtMs = nowMs;
    this.#clockOffsetMs = view.time - nowMs;
  }

  get isEmpty(): boolean {
    return this.#presentBuyers.size === 0;
  }

  update(view: SaleView, askedMs: number, nowMs: number): void {
    const hasClockStepped = view.time < this.view.time;
    this.#clockOffsetMs = Math.max(
      view.time - nowMs,
      hasClockStepped ? Number.NEGATIVE_INFINITY : this.#clockOffsetMs,
    );
    this.view = view;
    this.leaderHeardAtMs = nowMs;
    this.#viewRequestedAtMs = askedMs;
  }

  /** Counts the buyers who are present, and forgets those who have left. */
  takeCensus(nowMs: number): Census {
    const { sale, ticks } = this.view;
    return this.#presentBuyers.takeCensus(
      nowMs - this.#commonDelayMs,
      missedRankThreshold(sale, ticks),
      admissionThresholdOf(sale),
    );
  }

  /**
   * Handles one poll by a buyer, and returns their place in the queue. `customer` must be normalised with
   * `customerKey`. `ticket` is the signed proof of their place from an earlier poll, if they sent one.
   */
  visit(customer: string, ticket: Ticket | undefined, nowMs: number): QueuePlace {
    const { sale, ticks, available, held, census } = this.view;
    const time = nowMs + this.#clockOffsetMs;
    const threshold = admissionThresholdOf(sale);
    const lot = drawLot(this.#seed, customer);
    // Until the sale opens, every buyer enters the lottery for places, even one whose ticket is dated after the
    // opening. Such a ticket was issued by a front-end that did not yet know that the opening had been postponed.
    const isEarly = time < sale.opensAt && threshold === 0;
    const hasPlace = ticket !== undefined && !isEarly && !isPresaleAdmission(sale, ticket);
    const had = hasPlace && equalHash(ticket.sale, sale.nonce) ? ticket.arrival : undefined;
    const hasMissed =
      had !== undefined && admissionStatusOf(sale, rankOf({ arrival: had, lot }), ticks) === "missed";
    const arrival =
      had === undefined || hasMissed
        ? Math.max(arrivalAt(time, sale.opensAt), firstArrivalFromRank(threshold))
        : had;
    const rank = rankOf({ arrival, lot });
    const state = saleStatusAt(sale, time);
    const issued =
      hasPlace && arrival === had
        ? ticket.text
        : issueTicket(this.#signingKeys, { sale: sale.nonce, arrival, customer });
    const isSoldOut = available + held === 0;
    if (sale.state === "ended") {
      const status = isSoldOut ? "sold-out" : "admitted";
      return {
        ticket: issued,
        status,
        retryIn: maxPollSecondsWithoutBarrier(sale),
        sale: state,
        available,
        held,
      };
    }
    const place = 1 + (census === undefined ? 0 : countWaitingAhead(census, threshold, rank));
    const ageMs = nowMs - this.#viewRequestedAtMs;
    const jitter = randomInt(10_000) / 10_000;
    if (time < sale.opensAt) {
      const opensIn = Math.ceil(sale.opensAt - time) / 1_000;
      const retryIn = pauseBeforeOpening(this.view, ageMs, jitter, opensIn);
      this.#markPresent(lot, place, this.#presenceUntilNextPoll(rank, retryIn, nowMs), nowMs);
      return { ticket: issued, status: "waiting", retryIn, sale: state, available, held, opensIn };
    }
    const standing = admissionStatusOf(sale, rank, ticks);
    if (typeof standing !== "number") {
      const status = isSoldOut ? "sold-out" : hasMissed ? "missed" : "waiting";
      const retryIn = pauseInQueue(this.view, ageMs, jitter, rank, place);
      this.#markPresent(lot, place, this.#presenceUntilNextPoll(rank, retryIn, nowMs), nowMs);
      return { ticket: issued, status, retryIn, sale: state, available, held, rank, place };
    }
    // An admitted buyer may stop polling while choosing items. Count them as present for as long as choosing is
    // expected to take.
    const choosing = sale.unitsPerBuyer === undefined ? sale.admissionSeconds / 2 : sale.admissionSeconds;
    const untilMs = nowMs + 1_000 * Math.max(2 + graceSeconds, isSoldOut ? 0 : choosing);
    this.#markPresent(lot, place, { rank, dueMs: Number.POSITIVE_INFINITY, untilMs }, nowMs);
    const status = isSoldOut ? "sold-out" : "admitted";
    return {
      ticket: issued,
      status,
      retryIn: 2,
      sale: state,
      available,
      held,
      rank,
      expiresIn: standing - 1,
    };
  }

  #presenceUntilNextPoll(rank: number, retryIn: number, nowMs: number): Presence {
    const dueMs = nowMs + 1_000 * retryIn;
    const lateSeconds = Math.min(retryIn, maxPollSecondsWithoutBarrier(this.view.sale)) / 2 + graceSeconds;
    return { rank, dueMs, untilMs: dueMs + 1_000 * lateSeconds };
  }

  /**
   * Records how late a buyer polled, and updates the estimate of the delay that affects all buyers. The estimate is the
   * lower quartile of the samples, because some are too high: a buyer looks late if their previous poll went to another
   * front-end.
   */
  #recordPollDelay(delayMs: number): void {
    if (delayMs < 0 || this.#sampledDelaysMs.push(delayMs) < delaySampleSize) return;
    const quartile = this.#sampledDelaysMs.sort((a, b) => a - b)[delaySampleSize / 4] as number;
    this.#commonDelayMs = Math.min(quartile, 2_000 * maxPollSecondsWithoutBarrier(this.view.sale));
    this.#sampledDelaysMs = [];
  }

  /**
   * Records that a buyer is still in the queue. A customer who polls with several tickets (places in the queue) is
   * counted once, at the best of those places.
   */
  #markPresent(lot: number, place: number, presence: Presence, nowMs: number): void {
    const known = this.#presentBuyers.get(lot);
    if (known !== undefined) this.#recordPollDelay(nowMs - known.dueMs);
    const counts =
      known === undefined
        ? this.#presentBuyers.size < trackedBuyersMax || place <= priorityTrackingPlaceMax
        : presence.rank <= known.rank ||
          known.rank < admissionThresholdOf(this.view.sale) ||
          known.untilMs + this.#commonDelayMs < nowMs;
    if (counts) this.#presentBuyers.set(lot, presence);
  }
}
