/**
 * The interface of the Raft core. Inputs tell the core what happened, and effects tell its driver (the calling code)
 * what to do. The core itself uses no network, disk or clock. The driver carries out the effects in order, and reports
 * their results as new inputs.
 */
import type { FrontendId, LogIndex, ReplicaId, Term } from "../../lib/units.ts";
import type { LogBase } from "./log-view.ts";
import type { Membership, MembershipChange } from "./membership.ts";
import type { DiskSpace, Entry, Message } from "./message.ts";

export type Input =
  /** Time has passed. The driver sends this every few milliseconds, and after any pause. */
  | { readonly kind: "tick" }
  | { readonly kind: "message"; readonly message: Message }
  /**
   * Append a command. Ignored unless this replica is the leader and is not transferring leadership (see `mayAppend`).
   */
  | { readonly kind: "propose"; readonly payload: Uint8Array }
  /** Change the members. Ignored if `findChangeRefusal` gives a reason. Leaders promote learners without being asked. */
  | { readonly kind: "change-membership"; readonly change: MembershipChange }
  /**
   * For the next `forMs` milliseconds, stops the leader from handing over to a preferred replica, because somebody is
   * about to act on the current leader. Transfers for other reasons still happen.
   */
  | { readonly kind: "postpone-transfer"; readonly forMs: number }
  /**
   * Allows the leader to suspend its heartbeats the next time that the group is idle. The permission applies once, and
   * lapses if an entry is proposed first.
   */
  | { readonly kind: "quiesce" }
  /** A client is waiting, so quiescence ends: the leader's silence counts towards the election timeout from now on. */
  | { readonly kind: "wake" }
  /** All writes up to and including the one numbered `ticket` are durable. Writes complete in order. */
  | { readonly kind: "persisted"; readonly ticket: number }
  /** The result of a `fetch` effect: the entries that were read from disk, starting at the index `from`. */
  | {
      readonly kind: "fetched";
      readonly peer: ReplicaId;
      readonly from: LogIndex;
      readonly entries: readonly Entry[];
    }
  /** Request a linearizable read index. An `id` is never reused. */
  | { readonly kind: "read"; readonly id: number }
  /** A hint that the peer's process has ended: its connection has closed, or a new one was refused. It may be false. */
  | { readonly kind: "peer-gone"; readonly peer: ReplicaId }
  /**
   * A client outside the group requests a lease, or renews it. `fresh`: a new lease, whose holder number was never
   * used before.
   */
  | {
      readonly kind: "lease";
      readonly holder: number;
      readonly fresh: boolean;
      readonly frontend: FrontendId;
    }
  /** The front-end has no lease of a term before `term`, and will not accept one. */
  | { readonly kind: "lease-surrendered"; readonly frontend: FrontendId; readonly term: Term }
  /** All replicas understand rosters, so this one may send them from now on (lease-roster.ts). */
  | { readonly kind: "send-rosters" }
  | { readonly kind: "lease-acknowledged"; readonly holder: number; readonly through: LogIndex }
  | { readonly kind: "lease-ended"; readonly holder: number }
  /** The log up to `base` was removed from disk. `base` is never beyond the delivered entries. */
  | { readonly kind: "compacted"; readonly base: LogBase }
  /**
   * A snapshot that includes all entries up to `base` is installed durably. The group had committed those entries.
   */
  | { readonly kind: "restored"; readonly base: LogBase }
  /** The end of the recovery is recorded on disk, so this replica may vote and count towards majorities again. */
  | { readonly kind: "recovered" }
  /**
   * Whether the state machine is complete, so that entries can be applied. `InitialState` gives the value at startup.
   */
  | { readonly kind: "state-machine"; readonly ready: boolean }
  /** This process is about to stop. If it leads, it transfers its leadership now. */
  | { readonly kind: "stopping" }
  /** The state of the disk's free space has changed. It is initially `available`. */
  | { readonly kind: "disk-space"; readonly diskSpace: DiskSpace };

/** The persistent state besides the log: the current term, and who got this replica's vote in it (Raft, figure 2). */
export interface HardState {
  readonly term: Term;
  readonly votedFor: ReplicaId | undefined;
}

export type Effect =
  /**
   * Write the term, vote and entries durably, and then send a `persisted` input with this `ticket`. Existing entries on
   * disk are replaced, starting at the index of the first new entry.
   */
  | {
      readonly kind: "persist";
      readonly ticket: number;
      readonly hardState: HardState | undefined;
      readonly entries: readonly Entry[];
    }
  /**
   * The uncommitted entries in the range `from`..`to` were removed from this log. Callers that are waiting for them
   * must not expect a result.
   */
  | { readonly kind: "truncated"; readonly from: LogIndex; readonly to: LogIndex }
  | { readonly kind: "send"; readonly message: Message }
  /**
   * Replace the log on disk with an empty one that continues after `base`. Must be done in order with `persist`; then
   * report `persisted`.
   */
  | {
      readonly kind: "reset";
      readonly ticket: number;
      readonly base: LogBase;
      readonly hardState: HardState;
    }
  /**
   * This replica lacks entries up to `through`, and all other replicas have compacted them away. It needs a snapshot
   * that includes them.
   */
  | { readonly kind: "behind"; readonly through: LogIndex }
  /** The holder may use its lease for `remainingMs` from now. */
  | { readonly kind: "lease-granted"; readonly holder: number; readonly remainingMs: number }
  | { readonly kind: "lease-refused"; readonly holder: number }
  /** Leadership is about to be transferred: holders should release their leases. */
  | { readonly kind: "leases-recalled" }
  /**
   * Peers know a newer incarnation of this replica, and ignore all that it sends. It must restart with an incarnation
   * above `newestKnown`.
   */
  | { readonly kind: "stale-incarnation"; readonly newestKnown: number }
  /**
   * A recovering replica has caught up. Durably delete the marker that says it is recovering, and then send the input
   * `recovered`.
   */
  | { readonly kind: "recovered" }
  /** Entries up to `through` are committed and on this replica's disk: pass them to the state machine. */
  | { readonly kind: "deliver"; readonly through: LogIndex }
  /** Read entries from disk, then report `fetched`. */
  | { readonly kind: "fetch"; readonly peer: ReplicaId; readonly from: LogIndex }
  /** These reads may be served by any replica that has applied `index`. */
  | { readonly kind: "read-ready"; readonly ids: readonly number[]; readonly index: LogIndex }
  /** This replica is not, or is no longer, the leader: these reads were not confirmed. */
  | { readonly kind: "read-refused"; readonly ids: readonly number[] }
  /** The role, the term, the leader, or whether this replica may append has changed. */
  | { readonly kind: "leadership" }
  /** The members according to this replica's log have changed; `undefined` if its log does not contain them. */
  | { readonly kind: "membership"; readonly members: Membership | undefined }
  /** No acknowledged entry is missing any more, so the file that records a torn end of the log may be deleted. */
  | { readonly kind: "doubt-cleared" }
  | { readonly kind: "event"; readonly event: RaftEvent };

/** Notable Raft events, for logging and display only. The protocol does not depend on them. */
export type RaftEvent =
  | { readonly kind: "vote-granted"; readonly term: Term; readonly to: ReplicaId }
  | { readonly kind: "transfer-started"; readonly to: ReplicaId }
  | { readonly kind: "quorum-lost"; readonly term: Term }
  /** No write was completed for `diskHangsMs`, although some are pending. */
  | { readonly kind: "disk-hangs" }
  | { readonly kind: "disk-answers"; readonly afterMs: number };
