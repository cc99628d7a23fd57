/**
 * The protocol for copying the state of a replica. The *copier* sends one request at a time, and the *source* replies.
 * So each side holds only one part in memory, and the copier controls the pace. State and rows are sent in the market's
 * encoding, which is opaque here.
 *
 * The protocol has two more uses:
 * - Before the market adopts a new rules version, the leader asks its peers which versions they support. An older peer
 *   does not know that request and closes the connection, which shows that it lacks support.
 * - Followers ask their leader what it has written into the backup archive.
 */

import { DecodeError } from "../lib/bytes.ts";
import { boolean, bytes, type Codec, record, varint } from "../lib/codec.ts";
import { type FailureCode, failures } from "../lib/failure.ts";
import { frame, type MessageOf } from "../lib/net/frame.ts";
import type { LogIndex, Term } from "../lib/units.ts";

const failureCode: Codec<FailureCode> = {
  write: (body, code) => body.string(code),
  read: (body) => {
    const code = body.string();
    if (!Object.hasOwn(failures, code)) throw new DecodeError("the peer sent an unknown failure code");
    return code as FailureCode;
  },
};

/** The requests that a client (the *copier*) sends to the replica whose state it copies (the *source*). */
export const copyRequests = {
  /**
   * Asks the source to take a snapshot of a state that includes the log index `atLeast`. Sent once, as the first
   * request. The reply is the first part of that state.
   */
  begin: frame(48, record("a message", { atLeast: varint<LogIndex>() })),
  /** Request the next part of the state. */
  more: frame(49, record("a message", {})),
  /** Requests the snapshot's orders, beginning with the order number `cursor`. */
  orders: frame(50, record("a message", { cursor: varint() })),
  /**
   * `answers` requests the snapshot's stored replies for idempotency keys, and `cancellations` its order cancellations.
   * Both start after the log position `cursor`.
   */
  answers: frame(51, record("a message", { cursor: varint() })),
  cancellations: frame(55, record("a message", { cursor: varint() })),
  /** Requests the rows of the change journal after `cursor`. */
  journal: frame(57, record("a message", { cursor: varint() })),
  /**
   * Asks for the newest rules version supported by every process connected to this replica. It may be sent at any time,
   * even outside a state copy.
   */
  rules: frame(56, record("a message", {})),
  /**
   * Asks which log segments this replica has recently written into the backup archive. It may be sent at any time, even
   * outside a state copy.
   */
  archived: frame(58, record("a message", {})),
} as const;
export type CopyRequest = MessageOf<typeof copyRequests>;

/** The replies of the replica whose state is being copied, one kind for each kind of request. */
export const copyReplies = {
  state: frame(
    52,
    record("a message", {
      /** The last log index that the state includes, and the term of that entry. The same in every part. */
      index: varint<LogIndex>(),
      term: varint<Term>(),
      /** Whether another part follows. */
      more: boolean,
      /** One part of the encoded state. The receiver concatenates all parts. */
      bytes,
    }),
  ),
  /** A page of rows: their count, then each row. A count of 0 means that there are no more. */
  rows: frame(53, record("a message", { rows: bytes })),
  /** The request failed, and the connection ends. */
  refused: frame(54, record("a message", { code: failureCode })),
  /** The replica and its connected processes support all rules versions up to this one. */
  rules: frame(56, record("a message", { version: varint() })),
  /** The object keys of the recently archived log segments, as UTF-8, one per line. */
  archived: frame(58, record("a message", { keys: bytes })),
} as const;
export type CopyReply = MessageOf<typeof copyReplies>;
