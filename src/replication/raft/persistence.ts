/**
 * Ensures that a replica sends no vote or acknowledgement before the state behind it is on disk.
 *
 * All changes of one step of the Raft state machine go to disk as one write, which has a sequence number (its
 * *ticket*). A message that makes a promise (a vote, an acknowledgement, a candidacy) is held until the write that it
 * depends on is durable. All other messages leave at once, so a leader's appends travel while its own disk is still
 * writing.
 */
import { assert } from "../../lib/assert.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import { advanceCommit } from "./commit.ts";
import { recordCompletedWrite } from "./disk-health.ts";
import type { LogBase } from "./log-view.ts";
import type { Message } from "./message.ts";
import { type Raft, send } from "./raft.ts";

/** Send the message once the current term and vote are durable. */
export function sendAfterHardState(raft: Raft, message: Message): void {
  holdMessage(raft, message, raft.hardStateChanged ? raft.lastTicket + 1 : raft.hardStateTicket);
}

export function isHardStateDurable(raft: Raft): boolean {
  return !raft.hardStateChanged && raft.hardStateTicket <= raft.persistedTicket;
}

/** Send the message once the log up to `index` and the current term are durable. */
export function sendAfterEntries(raft: Raft, message: Message, index: LogIndex): void {
  if (index <= raft.durable) {
    sendAfterHardState(raft, message);
    return;
  }
  const changed = raft.hardStateChanged || raft.firstUnwritten <= raft.log.lastIndex;
  holdMessage(raft, message, changed ? raft.lastTicket + 1 : raft.lastTicket);
}

function holdMessage(raft: Raft, message: Message, ticket: number): void {
  if (ticket <= raft.persistedTicket) {
    send(raft, message);
    return;
  }
  // A follower with a hung disk keeps getting heartbeats, and its replies would pile up. Merge replies of the same kind
  // that wait for the same write.
  const { heldMessages } = raft;
  const before = heldMessages.findLastIndex(
    (one) => one.ticket === ticket && isRepeatedReply(one.message, message),
  );
  if (before === -1) heldMessages.push({ ticket, message });
  else heldMessages[before] = { ticket, message: mergeAccepted(heldMessages[before]?.message, message) };
}

function isRepeatedReply(a: Message, b: Message): boolean {
  return a.kind === b.kind && a.term === b.term && (b.kind === "received" || b.kind === "accepted");
}

/**
 * Removes the entries at the index `from` and later from the in-memory log. On disk, they disappear when their
 * replacements are written.
 */
export function truncateLog(raft: Raft, from: LogIndex): void {
  assert(from > raft.commit, () => `cannot truncate at ${from}: entries up to ${raft.commit} are committed`);
  raft.effects.push({ kind: "truncated", from, to: raft.log.lastIndex });
  raft.log.truncate(from);
  if (raft.durable >= from) raft.durable = logIndex(from - 1);
  if (raft.firstUnwritten > from) raft.firstUnwritten = from;
  // Writes that are still in progress may contain the entries just removed. When such a write completes, only its
  // entries before `from` may count as durable.
  for (const write of raft.pendingWrites) if (write.lastIndex >= from) write.lastIndex = logIndex(from - 1);
}

/**
 * Updates the log after a snapshot up to the entry `base` was installed. If the log contains that entry, the log is
 * kept. Otherwise the log is emptied, so that it continues after `base`, and the current term and vote are written
 * again.
 */
export function restoreLog(raft: Raft, base: LogBase): void {
  if (base.index < raft.log.base.index) return;
  raft.stateMachineReady = true;
  if (base.index === raft.log.base.index) return;
  if (raft.log.termAt(base.index) !== base.term) {
    raft.log.reset(base);
    raft.firstUnwritten = logIndex(base.index + 1);
    raft.durable = base.index;
    // Drop pending writes and held acknowledgements, because they refer to entries that no longer exist.
    raft.pendingWrites.length = 0;
    raft.heldMessages = raft.heldMessages.filter(({ message }) => message.kind !== "accepted");
    const ticket = issueWriteTicket(raft);
    raft.hardStateTicket = ticket;
    raft.hardStateAt = raft.now;
    raft.hardStateChanged = false;
    const hardState = { term: raft.term, votedFor: raft.votedFor };
    raft.effects.push({ kind: "reset", ticket, base, hardState });
  }
  if (raft.commit < base.index) raft.commit = base.index;
  if (raft.delivered < base.index) raft.delivered = base.index;
}

/** Emits one `persist` effect for the entries, term and vote that this step changed. Called at the end of each step. */
export function writeChanges(raft: Raft): void {
  const { log } = raft;
  const entries = log.slice(raft.firstUnwritten, Number.MAX_SAFE_INTEGER);
  assert(entries !== undefined, "unwritten entries are in memory");
  if (!raft.hardStateChanged && entries.length === 0) return;
  const ticket = issueWriteTicket(raft);
  const hardState = raft.hardStateChanged ? { term: raft.term, votedFor: raft.votedFor } : undefined;
  if (hardState !== undefined) {
    raft.hardStateTicket = ticket;
    raft.hardStateAt = raft.now;
  }
  raft.hardStateChanged = false;
  raft.firstUnwritten = logIndex(log.lastIndex + 1);
  raft.pendingWrites.push({ ticket, lastIndex: log.lastIndex });
  raft.effects.push({ kind: "persist", ticket, hardState, entries });
}

function issueWriteTicket(raft: Raft): number {
  if (raft.lastTicket === raft.persistedTicket) raft.disk.busySince = raft.now;
  return ++raft.lastTicket;
}

/**
 * Handles the completion of all disk writes up to the sequence number `ticket`. Their entries are now durable, except
 * those that were truncated meanwhile.
 *
 * Comparing terms would not be enough to detect a truncation: entries can be truncated and then appended again
 * unchanged while a write is pending (the ABA race known from etcd's Raft).
 */
export function handlePersisted(raft: Raft, ticket: number): void {
  assert(
    ticket > raft.persistedTicket && ticket <= raft.lastTicket,
    () => `ticket ${ticket} completed out of order`,
  );
  raft.persistedTicket = ticket;
  recordCompletedWrite(raft);
  let done = 0;
  for (const write of raft.pendingWrites) {
    if (write.ticket > ticket) break;
    if (write.lastIndex > raft.durable) raft.durable = write.lastIndex;
    done++;
  }
  raft.pendingWrites.splice(0, done);
  releaseHeldMessages(raft);
  advanceCommit(raft);
}

/** Sends the held messages whose disk writes are now durable. Those from older terms are dropped instead. */
function releaseHeldMessages(raft: Raft): void {
  if (raft.heldMessages.length === 0) return;
  const waiting: typeof raft.heldMessages = [];
  let accepted: Message | undefined;
  for (const held of raft.heldMessages) {
    if (held.ticket > raft.persistedTicket) waiting.push(held);
    else if (held.message.term === raft.term) {
      // Merge all held acknowledgements of appends into one message: acknowledging the highest index also acknowledges
      // the lower ones.
      if (held.message.kind === "accepted") accepted = mergeAccepted(accepted, held.message);
      else send(raft, held.message);
    }
  }
  if (accepted !== undefined) send(raft, accepted);
  raft.heldMessages = waiting;
}

function mergeAccepted(a: Message | undefined, b: Message): Message {
  if (a === undefined || a.kind !== "accepted" || b.kind !== "accepted") return b;
  return { ...b, match: a.match > b.match ? a.match : b.match, round: Math.max(a.round, b.round) };
}
