/**
 * One leader's *roster* in the log's control record: the front-ends that may hold a cache lease. The rules are those of
 * lease-roster.ts, and each write of the record is one round.
 *
 * A record's roster names every front-end that may hold a lease which is based on this record or an earlier one, of any
 * term. A successor replaces exactly one record, so it needs only that record's roster. It waits until each of those
 * front-ends has surrendered, or until the longest lease has passed since it *received* the record. The former leader
 * counts its leases from when it *sent* a write, which is earlier.
 */
import type { FrontendId, Term } from "../../lib/units.ts";
import {
  awaitsSurrender,
  enroll,
  type RosterKeeper,
  type RosterRounds,
  recordSurrender,
  startRoster,
} from "../raft/lease-roster.ts";
import { longestLeaseMs } from "../raft/lease-times.ts";
import { type Roster, unknownRoster } from "../raft/message.ts";
import type { LogRecord } from "./port/engine.ts";
import { engineTimes } from "./port/engine-times.ts";

export class RecordRoster {
  readonly #rounds: RosterRounds;
  readonly #keeper: RosterKeeper;
  readonly #formerLeasesExpireAt: number;

  /** `replaced` is the record that the leader of `term` replaces, and `receivedAt` is when this replica received it. */
  constructor(term: Term, replaced: LogRecord, receivedAt: number) {
    this.#formerLeasesExpireAt = receivedAt + longestLeaseMs(engineTimes.leaseMs);
    const holders = replaced.leasesEnded ? [] : (replaced.roster ?? unknownRoster);
    const formerHolders = new Map(holders.map((frontend) => [frontend, this.#formerLeasesExpireAt]));
    this.#rounds = { formerHolders, enrolled: new Map(), round: 0, confirmedRound: 0, roster: [] };
    this.#keeper = {
      get now(): number {
        return performance.now();
      },
      term,
      config: engineTimes,
      sendsRosters: true,
      possibleHolders: new Map(),
      leaderState: this.#rounds,
    };
  }

  /** The time from which no lease of a former leader is valid. It is in the past once all holders have surrendered. */
  get formerLeasesEndAt(): number {
    return this.#rounds.formerHolders.size === 0 ? 0 : this.#formerLeasesExpireAt;
  }

  /** Puts the front-end on the next rosters. Returns whether the newest confirmed write names it. */
  enroll(frontend: FrontendId): boolean {
    return enroll(this.#keeper, this.#rounds, frontend);
  }

  /** Returns the roster for the next write. Call `confirmRound` if that write succeeds, and before starting another. */
  startRound(): Roster {
    this.#rounds.round++;
    startRoster(this.#keeper, this.#rounds);
    return this.withFormerHolders(this.#rounds.roster);
  }

  confirmRound(): void {
    this.#rounds.confirmedRound = this.#rounds.round;
  }

  /** Adds the front-ends that may still hold a lease of a former leader. */
  withFormerHolders(holders: Roster): Roster {
    if (performance.now() >= this.formerLeasesEndAt) return holders;
    return [...new Set([...holders, ...this.#rounds.formerHolders.keys()])];
  }

  isAwaited(frontend: FrontendId): boolean {
    return awaitsSurrender(this.#keeper, frontend);
  }

  recordSurrender(frontend: FrontendId, term: Term): void {
    recordSurrender(this.#keeper, frontend, term);
  }
}
