/** The extra interface of a log that a replica's status, metrics and archive need, beyond `ReplicatedLog`. */
import type { DurationCounts } from "../../lib/duration-histogram.ts";
import type { LogIndex, ReplicaId } from "../../lib/units.ts";
import type { LogEntry, ReplicatedLog } from "./port.ts";

export interface OperatedLog extends ReplicatedLog {
  /** A number that is different at every start of this member. */
  readonly incarnation: number;
  readonly role: "leader" | "follower" | "pre-candidate" | "candidate";
  readonly lastIndex: LogIndex;
  /** If this member lost its log and is recovering, what it waits for. */
  readonly recovering: string | undefined;
  /** Whether the end of the log was cut off, and the member has not caught up since. */
  readonly inDoubt: boolean;
  /** The members of the group, or `undefined` if this member does not know them. */
  readonly members: readonly { readonly id: ReplicaId; readonly role: "voter" | "learner" }[] | undefined;
  readonly membersCommitted: boolean;
  /** Whether there is disk space for entries. */
  readonly hasRoom: boolean;
  /** The error message of an external engine, if some kind of request to it keeps failing. */
  readonly engineProblem?: string | undefined;
  /** How long the disk has completed no write although some are pending. */
  readonly writePendingMs: number;
  /** The size of the log, and how long its writes took. */
  readonly stats: { readonly bytes: number; readonly writes: DurationCounts };
  /**
   * Reads delivered entries again, from `from` on: about `maxBytes`, and at least one unless the engine has none now.
   * `undefined`: `from` was compacted. Rejects if the disk or the engine fails.
   */
  read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[] | undefined>;
}
