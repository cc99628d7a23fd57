/**
 * The stored replies of one session, in a ring buffer indexed by sequence number modulo capacity. Sequence numbers are
 * used and acknowledged in order, so collisions are rare.
 *
 * A `Map` would work too, but one that is constantly filled and emptied keeps rebuilding its hash table. In
 * measurements, the discarded tables kept replies alive until the next full garbage collection. That was a quarter of
 * all memory that orders allocate.
 */
import type { Hash128 } from "../../lib/hash128.ts";
import type { StoredReply } from "./reply.ts";

/** A stored reply and its hash, which is subtracted from the state hash when the reply is deleted. */
export interface ReplyWithHash {
  readonly sequence: number;
  readonly answer: StoredReply;
  readonly hash: Hash128;
}

export interface SessionReplies {
  size: number;
  /** The ring buffer. Its length is a power of two. */
  slots: (ReplyWithHash | undefined)[];
  /**
   * Replies whose slot in the ring buffer was already occupied. That happens if a sequence number stays unacknowledged
   * for a long time, or arrives out of order.
   */
  readonly overflow: Map<number, ReplyWithHash>;
}

const slotsMin = 256;
const slotsMax = 2 ** 21;

export function emptySessionReplies(): SessionReplies {
  return { size: 0, slots: new Array<undefined>(slotsMin).fill(undefined), overflow: new Map() };
}

function slotOf(answers: SessionReplies, sequence: number): number {
  return sequence % answers.slots.length;
}

export function findSessionReply(answers: SessionReplies, sequence: number): ReplyWithHash | undefined {
  const found = answers.slots[slotOf(answers, sequence)];
  if (found !== undefined && found.sequence === sequence) return found;
  return answers.overflow.size === 0 ? undefined : answers.overflow.get(sequence);
}

/** Stores a reply. The session must not have one for this sequence number yet. */
export function addSessionReply(answers: SessionReplies, entry: ReplyWithHash): void {
  if (answers.size * 2 >= answers.slots.length && answers.slots.length < slotsMax) doubleCapacity(answers);
  answers.size++;
  insertIntoRing(answers, entry);
}

function insertIntoRing(answers: SessionReplies, entry: ReplyWithHash): void {
  const slot = slotOf(answers, entry.sequence);
  if (answers.slots[slot] === undefined) answers.slots[slot] = entry;
  else answers.overflow.set(entry.sequence, entry);
}

function doubleCapacity(answers: SessionReplies): void {
  const all = allSessionReplies(answers);
  answers.slots = new Array<undefined>(answers.slots.length * 2).fill(undefined);
  answers.overflow.clear();
  for (const held of all) insertIntoRing(answers, held);
}

/** Removes and returns the reply for a sequence number, or returns `undefined` if there is none. */
export function removeSessionReply(answers: SessionReplies, sequence: number): ReplyWithHash | undefined {
  const slot = slotOf(answers, sequence);
  const held = answers.slots[slot];
  if (held !== undefined && held.sequence === sequence) {
    answers.slots[slot] = undefined;
    answers.size--;
    return held;
  }
  const other = answers.overflow.get(sequence);
  if (other !== undefined) {
    answers.overflow.delete(sequence);
    answers.size--;
  }
  return other;
}

/** Returns all stored replies of the session, ascending by sequence number. */
export function allSessionReplies(answers: SessionReplies): ReplyWithHash[] {
  const all = [...answers.overflow.values()];
  for (const held of answers.slots) if (held !== undefined) all.push(held);
  return all.sort((a, b) => a.sequence - b.sequence);
}
