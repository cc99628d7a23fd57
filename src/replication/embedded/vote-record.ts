/**
 * A second copy of the newest term and vote, in a file beside the log. The log also contains them, at its
 * end. But a single bad sector there could destroy them together with the last acknowledged entries, and look
 * like a clean end. This record is written after the log's own copy is durable, so at a start it is newer
 * only if the log has lost its end.
 *
 * The record also identifies the newest membership entry: a replica that forgot it could be elected by the
 * wrong voters.
 *
 * A group must be able to elect a leader even on full disks. So the file is created once and then overwritten
 * in place. It has two slots in separate sectors, which are used in turn. A crash can damage only the slot
 * that was being written; the other one holds the previous vote.
 */
import { crc32 } from "node:zlib";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import type { EntryId } from "../log/port.ts";
import type { HardState } from "../raft/effect.ts";
import { WalDamaged } from "../wal/damage.ts";
import type { WalFile } from "../wal/files.ts";
import type { LogDirectory } from "../wal/log-directory.ts";
import { readUint64, viewOf, writeUint64 } from "../wal/segment-format.ts";

const name = "vote";
const slots = 2;
/** A sector, which is written completely or not at all. */
const slotBytes = 512;
const fileBytes = slots * slotBytes;

/**
 * The layout of a slot, little-endian: checksum of the rest; the voted-for id + 1, or 0; the number of the
 * write; the term; index and term of the newest membership entry, or 0.
 */
const field = { checksum: 0, votedFor: 4, write: 8, term: 16, members: 24, membersTerm: 32 } as const;

const noMark: EntryId = { index: logIndex(0), term: term(0) };

interface Vote extends HardState {
  readonly members: EntryId;
  /** Counts the writes of the file, from 1. */
  readonly write: number;
}

/**
 * Writes the term and vote, and resolves when they are durable. Needs disk space only for the first write in a
 * directory. Calls must not overlap. `members`: the newest membership entry; if not given, the recorded one is kept.
 */
export async function writeVote(
  directory: LogDirectory,
  hardState: HardState,
  members?: EntryId,
): Promise<void> {
  if (!(await directory.has(name))) {
    await (await directory.open(name, "new")).close();
    await directory.sync();
  }
  await directory.withFile(name, async (file) => {
    if ((await file.size()) < fileBytes) {
      await file.pwrite(new Uint8Array(fileBytes), 0);
      await file.fsync();
    }
    const before = newest(await readSlots(file));
    const write = (before?.write ?? 0) + 1;
    const vote = { ...hardState, write, members: members ?? before?.members ?? noMark };
    await file.pwrite(encode(vote), (write % slots) * slotBytes);
    await file.fdatasync();
  });
}

/**
 * Reads the recorded term and vote; `undefined` if no term was ever recorded. Throws `WalDamaged` if the record cannot
 * be read.
 */
export async function readVote(directory: LogDirectory): Promise<HardState | undefined> {
  if (!(await directory.has(name))) return undefined;
  const read = await directory.withFile(name, readSlots);
  const vote = newest(read);
  if (vote !== undefined) return { term: vote.term, votedFor: vote.votedFor };
  if (read.includes("damaged")) throw new WalDamaged(name, 0, "it does not contain a valid term and vote");
  return undefined;
}

/** The newest membership entry on record; `undefined` if there is none, or if it cannot be read. */
export async function readMembershipEntry(directory: LogDirectory): Promise<EntryId | undefined> {
  if (!(await directory.has(name))) return undefined;
  const vote = newest(await directory.withFile(name, readSlots));
  return vote === undefined || vote.members.index === 0 ? undefined : vote.members;
}

/** Whether `one` is older than `other`: by term, and within a term by index. */
export function isOlder(one: EntryId, other: EntryId): boolean {
  return one.term < other.term || (one.term === other.term && one.index < other.index);
}

/** Whether the log must once have held `voted` and no longer does. */
export function isMissingFrom(log: HardState, voted: HardState): boolean {
  if (voted.term !== log.term) return voted.term > log.term;
  return voted.votedFor !== undefined && voted.votedFor !== log.votedFor;
}

function newest(read: readonly (Vote | "empty" | "damaged")[]): Vote | undefined {
  const votes = read.filter((slot) => typeof slot === "object");
  return votes.toSorted((a, b) => b.write - a.write)[0];
}

async function readSlots(file: WalFile): Promise<(Vote | "empty" | "damaged")[]> {
  const bytes = new Uint8Array(fileBytes);
  await file.pread(bytes, 0);
  return Array.from({ length: slots }, (_, i) => decode(bytes.subarray(i * slotBytes, (i + 1) * slotBytes)));
}

function encode({ term: inTerm, votedFor, write, members }: Vote): Uint8Array {
  const slot = new Uint8Array(slotBytes);
  const view = viewOf(slot);
  view.setUint32(field.votedFor, votedFor === undefined ? 0 : votedFor + 1, true);
  writeUint64(view, field.write, write);
  writeUint64(view, field.term, inTerm);
  writeUint64(view, field.members, members.index);
  writeUint64(view, field.membersTerm, members.term);
  view.setUint32(field.checksum, crc32(slot.subarray(field.votedFor)), true);
  return slot;
}

function decode(slot: Uint8Array): Vote | "empty" | "damaged" {
  if (slot.every((byte) => byte === 0)) return "empty";
  const view = viewOf(slot);
  if (view.getUint32(field.checksum, true) !== crc32(slot.subarray(field.votedFor))) return "damaged";
  const voted = view.getUint32(field.votedFor, true);
  return {
    term: term(readUint64(view, field.term)),
    votedFor: voted === 0 ? undefined : replicaId(voted - 1),
    write: readUint64(view, field.write),
    members: {
      index: logIndex(readUint64(view, field.members)),
      term: term(readUint64(view, field.membersTerm)),
    },
  };
}
