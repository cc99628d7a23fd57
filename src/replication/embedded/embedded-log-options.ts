/** The options of an embedded log, and the events that it reports. */
import type { Random } from "../../lib/random.ts";
import type { LogIndex, ReplicaId, Term } from "../../lib/units.ts";
import type { RaftEvent } from "../raft/effect.ts";
import type { LogBase } from "../raft/log-view.ts";
import type { Membership } from "../raft/membership.ts";
import type { Raft } from "../raft/raft.ts";
import type { ReplicaAddress } from "./peers.ts";

export interface EmbeddedLogOptions {
  readonly cluster: string;
  readonly name: string;
  readonly id: ReplicaId;
  /**
   * The current addresses of all known replicas, including this one. Which of them are members of the Raft group is
   * decided by the membership entries in the log.
   */
  readonly members: readonly ReplicaAddress[];
  readonly directory: string;
  /**
   * The last log entry that this replica's store has durably applied. That entry is known to be committed, even if the
   * local log ends before it.
   */
  readonly applied: LogBase;
  /**
   * Whether the store holds a complete state. If not, this replica must finish copying a snapshot before it can lead
   * (see `behind`).
   */
  readonly stateMachineReady: boolean;
  /**
   * When compacting up to an index, `compact` still keeps at least this many bytes of the entries before that index.
   */
  readonly keptBytes: number;
  readonly segmentBytes: number;
  readonly random: Random;
  /** Whether all replicas are starting at the same time. If so, this replica delays its first election. */
  readonly isCommonStart?: boolean | undefined;
  /** Called when a write or sync has failed: this process must exit. */
  readonly onFatal: (error: unknown) => void;
  readonly onEvent: (event: EmbeddedEvent) => void;
}

export type EmbeddedEvent =
  | RaftEvent
  | { readonly kind: "suffix-truncated"; readonly from: LogIndex; readonly to: LogIndex }
  | { readonly kind: "tail-cut"; readonly bytes: number }
  /** This member was elected although no majority has an intact log, so committed entries may be lost. */
  | { readonly kind: "elected-in-doubt" }
  /**
   * The log was lost or damaged. Its remaining files were quarantined, and this member is not counted in any majority
   * until `recovered`.
   */
  | { readonly kind: "log-lost"; readonly reason: string; readonly setAside: string | undefined }
  | { readonly kind: "recovered" }
  /**
   * The peers have seen a higher incarnation number than this process has. It exits, and the next start uses a number
   * above theirs.
   */
  | { readonly kind: "life-outlived" }
  | { readonly kind: "compacted"; readonly through: LogIndex }
  /** The disk has become full, or has space for entries again. */
  | { readonly kind: "room"; readonly room: boolean }
  /** The newest membership in this replica's log has changed. It may not be committed yet. */
  | { readonly kind: "members-changed"; readonly members: Membership | undefined }
  | { readonly kind: "peer-connected"; readonly peer: ReplicaId }
  | { readonly kind: "peer-lost"; readonly peer: ReplicaId }
  | {
      readonly kind: "role-changed";
      readonly role: Raft["role"];
      readonly term: Term;
      readonly leader: ReplicaId | undefined;
    };

/** A membership change. A new member begins as a learner; the leader promotes it once it has caught up. */
export type MemberChange =
  ({ readonly kind: "add" } & ReplicaAddress) | { readonly kind: "remove"; readonly id: ReplicaId };
