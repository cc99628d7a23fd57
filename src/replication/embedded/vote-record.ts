/**
 * The vote file: a second copy of the newest term and vote, beside the log. The log also contains them, at its end. But
 * a single bad sector there could destroy them together with the last acknowledged entries, and look like a clean end
 * of the log. The vote file is written only after the log's own copy is durable. So if it is newer than the log at
 * startup, the log has lost its end.
 *
 * The file also identifies the newest membership entry, because a replica that lost that entry could be elected by the
 * wrong voters.
 *
 * Replicas must be able to elect a leader even on full disks. So the file is created once and then overwritten in
 * place. It has two slots in separate sectors, which are written alternately. A crash can damage only the slot that was
 * being written; the other one holds the previous vote.
 */
import { crc32 } from "node:zlib";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import type { EntryId } from "../log/port.ts";
import type { HardState } from "../raft/effect.ts";
import { WalDamaged } from "../wal/damage.ts";
import type { WalFile } from "../wal/files.ts";
import type { LogDirectory } from "../wal/log-directory.ts";
import { dataViewOf, readUint64, writeUint64 } from "../wal/segment-format.ts";

const voteFileName = "vote";
const slotCount = 2;
/** Each slot fills one disk sector, which is written completely or not at all. */
const slotBytes = 512;
const voteFileBytes = slotCount * slotBytes;

/**
 * Byte offsets of a slot's fields, which are little-endian:
 * - `checksum`: CRC-32 of the rest of the slot
 * - `votedFor`: the replica id + 1, or 0 for no vote
 * - `write`: the sequence number of this write
 * - `term`: the current term
 * - `members`, `membersTerm`: index and term of the newest membership entry, or 0
 */
const slotFieldOffsets = {
  checksum: 0,
  votedFor: 4,
  write: 8,
  term: 16,
  members: 24,
  membersTerm: 32,
} as const;

const noMembershipEntry: EntryId = { index: logIndex(0), term: term(0) };

interface Vote extends HardState {
  readonly members: EntryId;
  /** The sequence number of this write to the vote file, from 1. The slot with the higher number is the newer one. */
  readonly write: number;
}

/**
 * Writes the term and vote to the vote file, and resolves when they are durable. Only the first write in a directory
 * needs free disk space. Calls must not overlap. `members` identifies the newest membership entry; if it is omitted,
 * the file keeps its previous value.
 */
export async function writeVote(
  directory: LogDirectory,
  hardState: HardState,
  members?: EntryId,
): Promise<void> {
  if (!(await directory.has(voteFileName))) {
    await (await directory.open(voteFileName, "new")).close();
    await directory.sync();
  }
  await directory.withFile(voteFileName, async (file) => {
    if ((await file.size()) < voteFileBytes) {
      await file.pwrite(new Uint8Array(voteFileBytes), 0);
      await file.fsync();
    }
    const before = newestVote(await readSlots(file));
    const write = (before?.write ?? 0) + 1;
    const vote = { ...hardState, write, members: members ?? before?.members ?? noMembershipEntry };
    await file.pwrite(encodeSlot(vote), (write % slotCount) * slotBytes);
    await file.fdatasync();
  });
}

/**
 * Reads the recorded term and vote; `undefined` if no term was ever recorded. Throws `WalDamaged` if the record cannot
 * be read.
 */
export async function readVote(directory: LogDirectory): Promise<HardState | undefined> {
  if (!(await directory.has(voteFileName))) return undefined;
  const read = await directory.withFile(voteFileName, readSlots);
  const vote = newestVote(read);
  if (vote !== undefined) return { term: vote.term, votedFor: vote.votedFor };
  if (read.includes("damaged"))
    throw new WalDamaged(voteFileName, 0, "it does not contain a valid term and vote");
  return undefined;
}

/**
 * Reads the index and term of the newest membership entry from the vote file. Returns `undefined` if none is recorded,
 * or if the file is damaged.
 */
export async function readMembershipEntryId(directory: LogDirectory): Promise<EntryId | undefined> {
  if (!(await directory.has(voteFileName))) return undefined;
  const vote = newestVote(await directory.withFile(voteFileName, readSlots));
  return vote === undefined || vote.members.index === 0 ? undefined : vote.members;
}

/** Whether `one` is older than `other`: by term, and within a term by index. */
export function isOlderEntry(one: EntryId, other: EntryId): boolean {
  return one.term < other.term || (one.term === other.term && one.index < other.index);
}

/** Whether `voted`, from the vote file, is newer than the log's term and vote. If so, the log has lost its end. */
export function isVoteMissingFromLog(log: HardState, voted: HardState): boolean {
  if (voted.term !== log.term) return voted.term > log.term;
  return voted.votedFor !== undefined && voted.votedFor !== log.votedFor;
}

function newestVote(read: readonly (Vote | "empty" | "damaged")[]): Vote | undefined {
  const votes = read.filter((slot) => typeof slot === "object");
  return votes.toSorted((a, b) => b.write - a.write)[0];
}

async function readSlots(file: WalFile): Promise<(Vote | "empty" | "damaged")[]> {
  const bytes = new Uint8Array(voteFileBytes);
  await file.pread(bytes, 0);
  return Array.from({ length: slotCount }, (_, i) =>
    decodeSlot(bytes.subarray(i * slotBytes, (i + 1) * slotBytes)),
  );
}

function encodeSlot({ term: inTerm, votedFor, write, members }: Vote): Uint8Array {
  const slot = new Uint8Array(slotBytes);
  const view = dataViewOf(slot);
  view.setUint32(slotFieldOffsets.votedFor, votedFor === undefined ? 0 : votedFor + 1, true);
  writeUint64(view, slotFieldOffsets.write, write);
  writeUint64(view, slotFieldOffsets.term, inTerm);
  writeUint64(view, slotFieldOffsets.members, members.index);
  writeUint64(view, slotFieldOffsets.membersTerm, members.term);
  view.setUint32(slotFieldOffsets.checksum, crc32(slot.subarray(slotFieldOffsets.votedFor)), true);
  return slot;
}

function decodeSlot(slot: Uint8Array): Vote | "empty" | "damaged" {
  if (slot.every((byte) => byte === 0)) return "empty";
  const view = dataViewOf(slot);
  if (view.getUint32(slotFieldOffsets.checksum, true) !== crc32(slot.subarray(slotFieldOffsets.votedFor)))
    return "damaged";
  const voted = view.getUint32(slotFieldOffsets.votedFor, true);
  return {
    term: term(readUint64(view, slotFieldOffsets.term)),
    votedFor: voted === 0 ? undefined : replicaId(voted - 1),
    write: readUint64(view, slotFieldOffsets.write),
    members: {
      index: logIndex(readUint64(view, slotFieldOffsets.members)),
      term: term(readUint64(view, slotFieldOffsets.membersTerm)),
    },
  };
}
