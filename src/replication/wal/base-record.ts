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
   * The sequence number of the first group (batch of records) whose entries belong to the log. Earlier groups in the
   * segment date from before a reset, and only their term and vote are used. All of them were durable when this record
   * was written.
   */
  readonly sequence: number;
  /** The Raft membership at the last removed entry, or `undefined` if it is unknown. */
  readonly members: Membership | undefined;
}

/**
 * The entry after which a log continues when it is reset. Without `members`, the replica learns the membership from its
 * leader.
 */
export type ResetBase = LogBase & Partial<Pick<BaseRecord, "members">>;

/** The base of a log from which nothing was ever removed. */
const uncompactedBase: BaseRecord = { ...zeroBase, segment: 1, sequence: 0, members: undefined };

/** The base record of a new log that continues after `base`. `members`: the bootstrap members of a new group. */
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
