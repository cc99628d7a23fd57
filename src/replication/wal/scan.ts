/**
 * Reads the groups (batches of records) of a segment in order, and verifies their chained checksums. Used at startup,
 * and to read old entries.
 */
import { crc32 } from "node:zlib";
import { type LogIndex, logIndex, replicaId, type Term, term } from "../../lib/units.ts";
import type { HardState } from "../raft/effect.ts";
import { decodeMembership } from "../raft/membership.ts";
import type { MembershipRun } from "../raft/membership-history.ts";
import type { Entry } from "../raft/message.ts";
import type { WalFile } from "./files.ts";
import {
  type ChainPoint,
  dataViewOf,
  entryHeaderBytes,
  groupFieldOffsets,
  groupHeaderBytes,
  groupMagic,
  membershipBit,
  readUint64,
} from "./segment-format.ts";

/**
 * How many bytes to read at a time when scanning a whole log. `retainedChunkBytes` is used instead when the caller
 * keeps the buffers, so that a few entries do not retain much memory.
 */
const scanChunkBytes = 1024 * 1024;
const retainedChunkBytes = 320 * 1024;

/**
 * Where a group (batch of records) begins: its offset in the segment file, its sequence number, and the checksum of the
 * group before it.
 */
export interface GroupPosition extends ChainPoint {
  readonly offset: number;
}

/**
 * A group (batch of records) whose checksums are valid. It is a view of the read buffer, so it is valid only until the
 * next group is read, unless `scanGroups` was called with `keep`.
 */
export interface ScannedGroup {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** The offset of the group's header in `bytes`. */
  readonly at: number;
  readonly length: number;
  readonly firstIndex: number;
  readonly entries: number;
  /** The group's offset in the file, its sequence number, and the checksum of the previous group. */
  readonly place: GroupPosition;
}

export function hardStateOf(group: ScannedGroup): HardState {
  const vote = group.view.getUint32(group.at + groupFieldOffsets.votedFor, true);
  return {
    term: term(readUint64(group.view, group.at + groupFieldOffsets.term)),
    votedFor: vote === 0 ? undefined : replicaId(vote - 1),
  };
}

/** Calls `each` with every entry's index, term, payload position in `group.bytes`, and kind. */
function forEachEntry(
  group: ScannedGroup,
  each: (index: number, term: number, offset: number, length: number, kind: Entry["kind"]) => void,
): void {
  let at = group.at + groupHeaderBytes;
  for (let i = 0; i < group.entries; i++) {
    const field = group.view.getUint32(at, true);
    const kind = field >= membershipBit ? "membership" : "command";
    const length = kind === "membership" ? field - membershipBit : field;
    each(group.firstIndex + i, readUint64(group.view, at + 4), at + entryHeaderBytes, length, kind);
    at += entryHeaderBytes + length;
  }
}

/**
 * Returns the group's entries with indexes in [from, to]. Their payloads are views of the group's buffer, not copies.
 */
export function entriesOf(group: ScannedGroup, from: LogIndex, to: LogIndex): Entry[] {
  const entries: Entry[] = [];
  forEachEntry(group, (index, ofTerm, offset, length, kind) => {
    if (index < from || index > to) return;
    const payload = new Uint8Array(group.bytes.buffer, group.bytes.byteOffset + offset, length);
    entries.push({ index: logIndex(index), term: term(ofTerm), kind, payload });
  });
  return entries;
}

interface ScannedMembership extends MembershipRun {
  /** The term of the membership entry. */
  readonly term: Term;
}

/** Returns the membership changes among the entries of a group (one write to the log). */
export function membershipsOf(group: ScannedGroup): readonly ScannedMembership[] {
  const runs: ScannedMembership[] = [];
  forEachEntry(group, (index, ofTerm, offset, length, kind) => {
    if (kind !== "membership") return;
    const members = decodeMembership(group.bytes.subarray(offset, offset + length));
    runs.push({ from: logIndex(index), term: term(ofTerm), members });
  });
  return runs;
}

/**
 * Calls `run` wherever a new term begins among the entries of `group` (one write to the log). `before` is the term of
 * the entry that precedes the group.
 */
export function forEachTermStart(
  group: ScannedGroup,
  before: Term | undefined,
  run: (from: LogIndex, term: Term) => void,
): void {
  let last: number | undefined = before;
  forEachEntry(group, (index, ofTerm) => {
    if (ofTerm === last) return;
    last = ofTerm;
    run(logIndex(index), term(ofTerm));
  });
}

/**
 * Calls `each` with the groups of a segment, starting at the position `from`, until one is invalid, the file ends, or
 * `each` returns false. Returns the position after the last valid group. With `keep`, no buffer is reused, so the
 * caller may keep the groups.
 */
export async function scanGroups(
  file: WalFile,
  size: number,
  from: GroupPosition,
  keep: boolean,
  each: (group: ScannedGroup) => boolean,
): Promise<GroupPosition> {
  let bytes = new Uint8Array(0);
  let view = dataViewOf(bytes);
  let have = 0;
  let at = 0;
  let { offset, sequence, chain } = from;

  /** Refills the buffer so that it holds at least `needed` unread bytes. Returns false if the file is too short. */
  const fill = async (needed: number): Promise<boolean> => {
    if (offset + needed > size) return false;
    const rest = bytes.subarray(at, have);
    const chunkBytes = Math.min(keep ? retainedChunkBytes : scanChunkBytes, size - offset);
    const next = keep || bytes.length < needed ? new Uint8Array(Math.max(needed, chunkBytes)) : bytes;
    next.set(rest);
    bytes = next;
    view = dataViewOf(next);
    at = 0;
    have = rest.length;
    have += await file.pread(next.subarray(have, size - offset), offset + have);
    return have >= needed;
  };

  for (;;) {
    if (have - at < groupHeaderBytes && !(await fill(groupHeaderBytes))) break;
    if (view.getUint32(at + groupFieldOffsets.magic, true) !== groupMagic) break;
    const length = groupHeaderBytes + view.getUint32(at + groupFieldOffsets.length, true);
    if (have - at < length && !(await fill(length))) break;
    if (readUint64(view, at + groupFieldOffsets.sequence) !== sequence) break;
    const sum = crc32(bytes.subarray(at + groupFieldOffsets.self, at + length), chain);
    if (sum !== view.getUint32(at + groupFieldOffsets.chain, true)) break;
    const continues = each({
      bytes,
      view,
      at,
      length,
      firstIndex: readUint64(view, at + groupFieldOffsets.firstIndex),
      entries: view.getUint32(at + groupFieldOffsets.entries, true),
      place: { offset, sequence, chain },
    });
    at += length;
    offset += length;
    sequence++;
    chain = sum;
    if (!continues) break;
  }
  return { offset, sequence, chain };
}
