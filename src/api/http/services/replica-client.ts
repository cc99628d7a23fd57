/** How routes send commands and queries to the replicas. Times are monotonic milliseconds. */

import type { FailureCode } from "../../../lib/failure.ts";
import type { ServiceAddress } from "../../../lib/net/address.ts";
import type { ItemReference } from "../../../market/items/item-reference.ts";
import type { Freshness, Query } from "../../../protocol/reads/read-request.ts";
import type { CommandObservers } from "../../../protocol/request-events.ts";
import type { AccessSettingsNotice, ReadReply, RulesNotice } from "../../../protocol/service.ts";

export type ListQuery = Extract<
  Query,
  { kind: "items" | "ranked-items" | "orders" | "changes" | "sales-report" }
>;

export type ReadResult =
  /** A successful read. `from` names the process that answered, and is set only while requests are being traced. */
  | (Extract<ReadReply, { kind: "rows" }> & { readonly from?: string })
  /** The deadline passed, or too many reads were in flight. */
  | { readonly kind: "failed"; readonly code: FailureCode };

/**
 * Which process may answer a query:
 * - `leader`: only the leader.
 * - `replica`: any replica.
 * - `catalog`: a catalog, or any replica if no catalog works.
 * - `list`: a catalog if the list is of items, then a follower. The leader comes last, because it has urgent work.
 * - a number: only the process on the connection with that number. The read fails as soon as that process cannot
 *   answer.
 */
export type Recipient = "leader" | "replica" | "catalog" | "list" | number;

/**
 * Receives the result of a query. It waited for catalogs until the monotonic time `catalogUntilMs`, and then for replicas.
 * That time is 0 if no catalog was asked, and infinite if a catalog answered or was the last to be asked.
 */
export type QueryCallback = (found: ReadResult, catalogUntilMs: number) => void;

export type Outcome =
  | { readonly kind: "reply"; readonly reply: Uint8Array }
  /** `unavailable`: certainly not executed. `outcome-unknown`: possibly executed. */
  | { readonly kind: "failed"; readonly code: "unavailable" | "outcome-unknown" };

/** Whether new orders are accepted. If `full` or `leaderless`, they are refused before anything is sent. */
export type Admission = "open" | "full" | "leaderless";

/** How the submission of a command ended. */
export interface SubmissionResult {
  readonly outcome: Outcome;
  /**
   * `maybeExecuted` is true if some attempt to submit the command ended without a known result, and so may have
   * executed it.
   */
  readonly pending: { readonly maybeExecuted: boolean };
}

export type SubmissionCallback = (result: SubmissionResult, nowMs: number) => void;

/** The front-end's client for the order replicas. It finds the leader, and resends requests after a failover. */
export interface ReplicaClient {
  /** The current leader, if one is known. */
  readonly leader:
    | { readonly replica: number; readonly term: number; readonly address: ServiceAddress }
    | undefined;
  /** Whether the leader has reported that it cannot commit at present. */
  readonly isLeaderStalled: boolean;
  /** The time since a leader was last known. 0 while one is known. */
  readonly leaderlessMs: number;
  /** The ids of the replicas that are connected and have sent a message. */
  readonly reached: readonly number[];
  /** The version of the market's rules, at least `oldestServedRules`. Undefined until a leader has reported it. */
  readonly rules: RulesNotice | undefined;
  /** Whether every replica that was reached has a market that is not founded yet, or must still adopt newer rules. */
  readonly isMarketStarting: boolean;
  /**
   * The market's access level, and when its access settings last changed, according to the newest report from any
   * replica.
   */
  readonly gate: AccessSettingsNotice;
  /**
   * Whether the market has bundles or locations, as the leader last reported. If so, one order line can take units from
   * several items or locations.
   */
  readonly hasParts: boolean;
  /**
   * Whether some feature needs front-ends to run background tasks, such as delivering webhooks, as the leader last
   * reported.
   */
  readonly hasWork: boolean;
  /**
   * Whether the front-end's background tasks can stop polling the change feed. This is true when the leader has seen no
   * change for some seconds. The leader then notifies the front-end of the next change.
   */
  readonly isWorkIdle: boolean;
  /**
   * Calls `then` once the market's rules version is known. It also stops waiting and calls `then` once orders are being
   * refused for lack of a leader.
   */
  whenRulesKnown(then: () => void): void;
  /** Whether `orders` more orders may be submitted now. */
  admission(nowMs: number, orders: number): Admission;
  /**
   * Sends an encoded command to the leader. The caller must have checked `admission`. `settled` is called exactly once,
   * at the latest when the order timeout expires.
   *
   * `toAnnounce` lists the items that the command changes, so that the cache can acknowledge their invalidation in
   * advance. Pass it only if all of those items are known.
   */
  submit(
    nowMs: number,
    command: Uint8Array,
    settled: SubmissionCallback,
    toAnnounce?: readonly ItemReference[],
    observers?: CommandObservers,
  ): void;
  /** Sends a query. `onAnswer` is called exactly once: with rows, or with a failure by the deadline. */
  ask(
    query: Query,
    freshness: Freshness,
    recipient: Recipient,
    deadlineMs: number,
    onAnswer: QueryCallback,
  ): void;
  /** Sends an expensive query, with the same contract as `ask`. Catalogs and followers are preferred to the leader. */
  askList(query: ListQuery, freshness: Freshness, deadlineMs: number, onAnswer: QueryCallback): void;
  /** Schedules the sending of queued messages. Several calls share one flush. */
  requestFlush(): void;
}
