/** The ids by which the market recognises a repeated request. */
import {
  type Codec,
  type CodecValue,
  constant,
  integer,
  list,
  record,
  variants,
  varint,
} from "../../lib/codec.ts";
import { formatHash } from "../../lib/hash128.ts";
import type { SessionId } from "../../lib/units.ts";
import { hash } from "./field-codecs.ts";
import { requestLimits } from "./request-limits.ts";

const sequenceId = record("a request id", {
  kind: constant("session"),
  session: varint<SessionId>(),
  sequence: varint(),
});
/**
 * Identifies a request by its front-end's session and a sequence number, which ascends within the session. The market
 * keeps each reply in memory until the front-end acknowledges it.
 */
export type SequenceId = CodecValue<typeof sequenceId>;

const keyFields = { kind: constant("key"), key: hash };
const keyId = record("a request id", keyFields);
/**
 * A request id made from a client's idempotency key, in the form of rules version 1. For order `i` of a batch, `key` is
 * the hash of `<key>/<i>`.
 */
export type KeyId = CodecValue<typeof keyId>;

const indexInBatch = integer(0, requestLimits.ordersPerBatch - 1, "a place in a batch");
const batchMember = record("a place in a batch", {
  /** The order's index in the batch, from 0. */
  place: indexInBatch,
  /** The hash of the whole batch: its number of orders and their contents. */
  content: hash,
});
export type BatchMember = CodecValue<typeof batchMember>;

/**
 * The hashes of an idempotency key as rules version 1 computed them, so that replies stored by that version are still
 * found. There are up to two: for the key with and without quotation marks.
 */
const legacyKeyHashes = list(hash, 0, 2, "a number of keys");
const singleRequestId = record("a request id", {
  kind: constant("client"),
  key: hash,
  earlier: legacyKeyHashes,
});
/**
 * Identifies a request that a client sent with an `Idempotency-Key`. `key` is that key's hash. The reply is stored for
 * 30 days, counted in ticks. Each order of a batch carries the batch's key, its own index, and a hash of the whole
 * batch, so that a different batch under the same key is detected.
 */
export type ClientKeyId = CodecValue<typeof singleRequestId> & { readonly batch?: BatchMember };

export type RequestId = SequenceId | ClientKeyId | KeyId;

/**
 * The id under which a reply is stored. In a batch, each order has its own stored reply. The first one to be decided is
 * stored under the batch's idempotency key, and `place` is that order's index. The others are stored under keys derived
 * from it (`batchOrderKey`).
 */
export type StoredReplyId = SequenceId | (KeyId & { readonly place?: number });

const requestIdCodes = { session: 0, key: 1, single: 2, inBatch: 3, placed: 4 } as const;

export const requestId: Codec<RequestId> = variants<RequestId>(
  "a request id",
  (id) => requestIdCodes[id.kind === "client" ? (id.batch === undefined ? "single" : "inBatch") : id.kind],
  {
    [requestIdCodes.session]: sequenceId,
    [requestIdCodes.key]: keyId,
    [requestIdCodes.single]: singleRequestId,
    [requestIdCodes.inBatch]: record("a request id", {
      kind: constant("client"),
      key: hash,
      batch: batchMember,
      earlier: legacyKeyHashes,
    }),
  },
);

export const storedReplyId: Codec<StoredReplyId> = variants<StoredReplyId>(
  "an answer's id",
  (id) => requestIdCodes[id.kind === "key" && id.place !== undefined ? "placed" : id.kind],
  {
    [requestIdCodes.session]: sequenceId,
    [requestIdCodes.key]: keyId,
    [requestIdCodes.placed]: record("an answer's id", { ...keyFields, place: indexInBatch }),
  },
);

/** Formats a request id for `log show`. */
export function requestIdText(id: RequestId): string {
  if (id.kind === "session") return `session ${id.session}/${id.sequence}`;
  const key = `key ${formatHash(id.key).slice(0, 8)}`;
  return id.kind === "client" && id.batch !== undefined ? `${key}, ${id.batch.place} in its batch` : key;
}
