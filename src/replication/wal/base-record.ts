/**
 * The base record (`base.json`) says where the write-ahead log begins, that is, which entries are no longer in it.
 *
 * A compaction or a reset takes effect by atomically replacing this file. So after a crash, the log is either entirely
 * in its old state or entirely in its new one. Older segments are then obsolete, and are deleted right away or at the
 * next start.
 */
import { logIndex, replicaId, term } from "../../lib/units.ts";
import { type LogBase, zeroBase } from "../raft/log-view.ts";
import type { Membership } from "../raft/membership.ts";
import { readRecord, writeRecord } from "./checked-record.ts";
import { WalDamaged } from "./damage.ts";
import type { LogDirectory } from "./log-directory.ts";

export const baseFileName = "base.json";

/** The log continues after the entry with this index and term. */
export interface BaseRecord extends LogBase {
  /** The number of the log's first segment file. */
  readonly segment: number;
  /**
   * The sequence number of the first group (batch of records) whose entries belong to the log. The segment may have
   * earlier groups, from before the log was reset. Their entries are ignored, but their term and vote still count. They
   * were all durable when this record was written.
   */
  readonly sequence: number;
  /** The Raft membership at the last removed entry, or `undefined` if it is unknown. */
  readonly members: Membership | undefined;
}

/**
 * The last entry that a snapshot includes. When the log is reset to that snapshot, it continues after this entry. If
 * `members` is absent, the replica learns the membership from its leader.
 */
export type ResetBase = LogBase & Partial<Pick<BaseRecord, "members">>;

/** The base record of a log that still begins at its first entry, because nothing was ever compacted. */
const uncompactedBase: BaseRecord = { ...zeroBase, segment: 1, sequence: 0, members: undefined };

/**
 * Builds the base record, which says where a log begins, for a new log whose first entry will follow `base`. `members`
 * is the initial membership, if the Raft group is new.
 */
export function initialBaseRecord(base: LogBase, members: Membership | undefined): BaseRecord {
  return { ...uncompactedBase, index: base.index, term: base.term, members };
}

/** Writes the base record, and resolves when it is durable. After a failure, either the old or the new record is in force. */
export function writeBase(directory: LogDirectory, base: BaseRecord): Promise<void> {
  const { index, term, segment, sequence, members } = base;
  const said = members === undefined ? {} : { members };
  return writeRecord(directory, baseFileName, { index, term, segment, sequence, ...said });
}

/** Reads the base record. Throws `WalDamaged` if it is invalid. */
export async function readBase(directory: LogDirectory): Promise<BaseRecord> {
  const record = await readRecord(directory, baseFileName);
  if (record === undefined) return uncompactedBase;
  const { index, term: ofTerm, segment, sequence, members } = record as Record<string, unknown>;
  return {
    index: logIndex(parseNonNegativeInteger(index)),
    term: term(parseNonNegativeInteger(ofTerm)),
    segment: parseNonNegativeInteger(segment),
    sequence: parseNonNegativeInteger(sequence),
    members: members === undefined ? undefined : parseMembers(members),
  };
}

function parseMembers(value: unknown): Membership {
  const wrong = new WalDamaged(baseFileName, 0, "it does not contain a valid list of members");
  if (!Array.isArray(value)) throw wrong;
  return value.map(({ id, role, address }: Record<string, unknown>) => {
    if ((role !== "voter" && role !== "learner") || typeof address !== "string") throw wrong;
    return { id: replicaId(parseNonNegativeInteger(id)), role, address };
  });
}

function parseNonNegativeInteger(value: unknown): number {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw new WalDamaged(baseFileName, 0, "it does not contain a valid log position");
}
