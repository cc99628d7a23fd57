/**
 * The protocol for copying the state of a replica: the *copier* sends one request at a time, and the *source*
 * replies. So each side holds only one part in memory, and the copier controls the pace. State and rows are sent in
 * the market's encoding, which is opaque here.
 *
 * A leader also uses this protocol to ask its peers which rules they know, before the market adopts new ones. An
 * older version does not know that request and closes the connection, which is an answer too. Followers ask
 * their leader in the same way what it has written into the archive.
 */

import { DecodeError } from "../lib/bytes.ts";
import type { Codec } from "../lib/codec.ts";
import { boolean, bytes, record, varint } from "../lib/codec.ts";
import { type FailureCode, failures } from "../lib/failure.ts";
import type { MessageOf } from "../lib/net/frame.ts";
import { frame } from "../lib/net/frame.ts";
import type { LogIndex, Term } from "../lib/units.ts";

const failureCode: Codec<FailureCode> = {
  write: (body, code) => body.string(code),
  read: (body) => {
    const code = body.string();
    if (!Object.hasOwn(failures, code)) throw new DecodeError("the peer sent an unknown failure code");
    return code as FailureCode;
  },
};

/** The requests from the copier to the source. */
export const copyRequests = {
  /** Keep a snapshot of a state that includes this index. Sent once, first. The reply is the first part of the state. */
  begin: frame(48, record("a message", { atLeast: varint<LogIndex>() })),
  /** Request the next part of the state. */
  more: frame(49, record("a message", {})),
  /** Request orders of that state, from the number `cursor` on. */
  orders: frame(50, record("a message", { cursor: varint() })),
  /** Request answers to client keys, or cancellations, of that state, after the position `cursor`. */
  answers: frame(51, record("a message", { cursor: varint() })),
  cancellations: frame(55, record("a message", { cursor: varint() })),
  /** Request rows of the journal after `cursor`. Sent only if the market keeps a journal, so every replica understands it. */
  journal: frame(57, record("a message", { cursor: varint() })),
  /** Which rules of the market are known to every process that is connected to this replica? Allowed at any time. */
  rules: frame(56, record("a message", {})),
  /** Which segments has this replica recently written into its archive? Allowed at any time. */
  archived: frame(58, record("a message", {})),
} as const;
export type CopyRequest = MessageOf<typeof copyRequests>;

/** The replies from the source to the copier, one for each request. */
export const copyReplies = {
  state: frame(
    52,
    record("a message", {
      /** The last log index that the state includes, and the term of that entry. The same in every part. */
      index: varint<LogIndex>(),
      term: varint<Term>(),
      /** Whether another part follows. */
      more: boolean,
      /** The concatenation of all parts is the encoded state. */
      bytes,
    }),
  ),
  /** The number of rows, then each row. 0 means that there are no more. */
  rows: frame(53, record("a message", { rows: bytes })),
  /** The request failed, and the connection ends. */
  refused: frame(54, record("a message", { code: failureCode })),
  /** All rules up to this version are known. */
  rules: frame(56, record("a message", { version: varint() })),
  /** The object keys of the segments, as UTF-8, one in each line. */
  archived: frame(58, record("a message", { keys: bytes })),
} as const;
export type CopyReply = MessageOf<typeof copyReplies>;
