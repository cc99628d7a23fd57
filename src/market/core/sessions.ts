/**
 * Opens, acknowledges and closes the sessions of front-ends. A session's stored replies are kept in memory, so the
 * numbers of sessions and of replies are limited, and the oldest are dropped first. A repeated request whose reply was
 * dropped gets `too-old`. It is never applied a second time.
 */
import { type SessionId, sessionId } from "../../lib/units.ts";
import type { Session } from "../state/market.ts";
import { allSessionReplies, emptySessionReplies } from "../state/session-replies.ts";
import type { Transaction } from "../state/transaction.ts";
import { closeSession, deleteSessionReply, recordSessionChange } from "../state/transaction.ts";
import type { SessionRow } from "../tables/rows.ts";

/** Opens a session, and returns its id, which is the command's position. */
export function openSession(transaction: Transaction): SessionId {
  const { market } = transaction;
  if (market.sessions.size >= market.rules.sessionsMax) closeLongestIdleSession(transaction);
  const id = sessionId(market.position);
  const session: Session = {
    id,
    below: 0,
    open: [],
    tick: market.ticks,
    answers: emptySessionReplies(),
    inTransaction: false,
  };
  market.sessions.set(id, session);
  recordSessionChange(transaction, session);
  return id;
}

function closeLongestIdleSession(transaction: Transaction): void {
  let idlest: Session | undefined;
  // Sessions are iterated oldest first, so among equally idle sessions the oldest is closed.
  for (const session of transaction.market.sessions.values()) {
    if (idlest === undefined || session.tick < idlest.tick) idlest = session;
  }
  if (idlest !== undefined) closeSession(transaction, idlest);
}

export function closeIdleSessions(transaction: Transaction): void {
  const { market } = transaction;
  if (market.ticks % market.rules.idleCheckTicks !== 0) return;
  for (const session of [...market.sessions.values()]) {
    if (market.ticks - session.tick > market.rules.answerLifetimeTicks) closeSession(transaction, session);
  }
}

/** Records that the session is in use, so that it is not closed as idle. */
export function touchSession(transaction: Transaction, session: Session): void {
  if (session.tick === transaction.market.ticks) return;
  session.tick = transaction.market.ticks;
  recordSessionChange(transaction, session);
}

export function acknowledge(transaction: Transaction, command: Omit<SessionRow, "tick">): void {
  const session = transaction.market.sessions.get(command.session);
  if (session === undefined) return;
  touchSession(transaction, session);
  if (command.below >= session.below) acknowledgeBelow(transaction, session, command.below, command.open);
}

/** If the session has too many stored replies, drops the oldest quarter of them. */
export function limitStoredReplies(transaction: Transaction, session: Session): void {
  if (session.answers.size <= transaction.market.rules.sessionAnswersMax) return;
  const held = allSessionReplies(session.answers);
  const below = held[Math.floor(held.length / 4)]?.sequence ?? session.below;
  if (below > session.below) acknowledgeBelow(transaction, session, below, session.open);
}

/**
 * Deletes the session's stored replies whose sequence numbers are less than `below`. Keeps those listed in `open`,
 * because the front-end still needs them.
 *
 * A number in `open` is ignored if it was already acknowledged. Otherwise a delayed message could make the market treat
 * that request as new, and apply it twice.
 */
function acknowledgeBelow(
  transaction: Transaction,
  session: Session,
  below: number,
  open: readonly number[],
): void {
  const wasOpen = new Set(session.open);
  const stillOpen = open.filter((sequence) => sequence >= session.below || wasOpen.has(sequence));
  const kept = new Set(stillOpen);
  if (below - session.below <= session.answers.size) {
    for (const sequence of session.open)
      if (!kept.has(sequence)) deleteSessionReply(transaction, session, sequence);
    for (let sequence = session.below; sequence < below; sequence++) {
      if (!kept.has(sequence)) deleteSessionReply(transaction, session, sequence);
    }
  } else {
    // There are fewer stored replies than sequence numbers in the range, so it is faster to iterate over the replies.
    for (const { sequence } of allSessionReplies(session.answers)) {
      if (sequence < below && !kept.has(sequence)) deleteSessionReply(transaction, session, sequence);
    }
  }
  session.below = below;
  session.open = stillOpen;
  recordSessionChange(transaction, session);
}
