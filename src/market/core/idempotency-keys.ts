/**
 * Deduplicates requests by their idempotency keys: finds the stored reply to an earlier request, or else the key under
 * which to store the new reply.
 *
 * A batch is one request with one idempotency key, but each of its orders is decided separately, possibly in different
 * log entries. The reply to the order that is decided first is stored under the batch's key, together with a hash of
 * the whole batch. So the batch is recognised as soon as one order is decided. The other replies are stored under keys
 * derived from the batch's key and the order's index in the batch.
 */

import { ByteWriter } from "../../lib/bytes.ts";
import { equalHash, type Hash128 } from "../../lib/hash128.ts";
import type { Market } from "../state/market.ts";
import type { ReplyWithoutDecision, StoredReply } from "../state/reply.ts";
import type { StoredRows } from "../state/stored-rows.ts";
import { findKeyedReply, type Transaction } from "../state/transaction.ts";
import { hash } from "../values/field-codecs.ts";
import type { BatchMember, ClientKeyId, KeyId, RequestId, StoredReplyId } from "../values/request-id.ts";

/** A request that has no stored reply yet. Its reply must be stored with this id and body hash. */
export interface NewRequest {
  readonly kind: "fresh";
  readonly id: StoredReplyId;
  readonly body: Hash128;
}

const scratchWriter = new ByteWriter(32);

/**
 * Derives the idempotency key for the order at index `place` of a batch. The order that is decided first uses the
 * batch's own key instead.
 */
export function batchOrderKey(key: Hash128, place: number): Hash128 {
  scratchWriter.reset();
  hash.write(scratchWriter, key);
  scratchWriter.varint(place);
  return scratchWriter.hash();
}

/**
 * Returns the idempotency keys whose replies must be loaded from the store before an entry is applied. A batch's key is
 * listed once, however many orders it has.
 */
export function keysToLookUp(ids: Iterable<RequestId>): readonly Hash128[] {
  const keys: Hash128[] = [];
  let last: Hash128 | undefined;
  for (const id of ids) {
    if (id.kind === "session") continue;
    // The orders of a batch are adjacent, so comparing with the previous key removes the duplicates.
    if (last === undefined || !equalHash(last, id.key)) keys.push(id.key);
    last = id.key;
    if (id.kind === "client") for (const key of id.earlier) keys.push(key);
  }
  return keys;
}

/**
 * Returns the keys for a second look-up of stored replies. The replies to a batch's orders are stored under keys
 * derived from the batch's idempotency key. They can exist only if the first look-up (`stored`) found a reply under
 * that key.
 */
export function batchKeysToLookUp(ids: Iterable<RequestId>, stored: StoredRows): readonly Hash128[] {
  const keys: Hash128[] = [];
  for (const id of ids) {
    if (id.kind !== "client" || id.batch === undefined || stored.answer(id.key) === undefined) continue;
    keys.push(batchOrderKey(id.key, id.batch.place));
  }
  return keys;
}

/**
 * Returns the reply to a repeated request, or a `NewRequest` if it has not been seen before. `body` is the hash of this
 * one command, not of its batch.
 */
export function deduplicate(
  transaction: Transaction,
  id: ClientKeyId | KeyId,
  body: Hash128,
): ReplyWithoutDecision | NewRequest {
  if (id.kind === "key") return deduplicateLegacyKey(transaction, id.key, body);
  for (const key of id.earlier) {
    const earlier = findUnexpiredReply(transaction, key);
    if (earlier !== undefined) return replayOrRefuse(transaction.market, earlier, body);
  }
  const existing = findUnexpiredReply(transaction, id.key);
  return id.batch === undefined
    ? deduplicateSingle(transaction, id.key, existing, body)
    : deduplicateInBatch(transaction, id.key, id.batch, existing, body);
}

/**
 * Deduplicates a request whose idempotency key is in the old encoding of rules version 1. Under later rules, such a
 * request is refused unless it already has a stored reply. Otherwise its retry could arrive in the new encoding, fail
 * to match, and be applied a second time.
 */
function deduplicateLegacyKey(
  transaction: Transaction,
  key: Hash128,
  body: Hash128,
): ReplyWithoutDecision | NewRequest {
  const { market } = transaction;
  const earlier = findUnexpiredReply(transaction, key);
  if (earlier !== undefined) return replayOrRefuse(market, earlier, body);
  if (market.rules.keysCoverBatches) return { kind: "too-old", position: market.position };
  return { kind: "fresh", id: { kind: "key", key }, body };
}

function deduplicateSingle(
  { market }: Transaction,
  key: Hash128,
  existing: StoredReply | undefined,
  body: Hash128,
): ReplyWithoutDecision | NewRequest {
  if (existing === undefined) return { kind: "fresh", id: { kind: "key", key }, body };
  return orderIndexInBatch(existing) === undefined
    ? replayOrRefuse(market, existing, body)
    : keyReusedReply(market);
}

function deduplicateInBatch(
  transaction: Transaction,
  key: Hash128,
  { place, content }: BatchMember,
  existing: StoredReply | undefined,
  body: Hash128,
): ReplyWithoutDecision | NewRequest {
  const { market } = transaction;
  if (existing === undefined) return { kind: "fresh", id: { kind: "key", key, place }, body: content };
  const existingPlace = orderIndexInBatch(existing);
  if (existingPlace === undefined) return keyReusedReply(market);
  if (existingPlace === place || !equalHash(existing.body, content))
    return replayOrRefuse(market, existing, content);
  const own = batchOrderKey(key, place);
  const earlier = findUnexpiredReply(transaction, own);
  // Use this order's stored reply only if it is newer than the batch's first reply (`existing`). An older one is left
  // over from an expired batch that had the same idempotency key.
  if (earlier !== undefined && earlier.position > existing.position)
    return replayOrRefuse(market, earlier, body);
  return { kind: "fresh", id: { kind: "key", key: own }, body };
}

/**
 * If the reply is stored under a batch's own idempotency key, returns the index of its order in that batch. Otherwise
 * returns `undefined`.
 */
function orderIndexInBatch({ id }: StoredReply): number | undefined {
  return id.kind === "key" ? id.place : undefined;
}

/** Returns the reply stored under this idempotency key, unless it has expired. */
function findUnexpiredReply(transaction: Transaction, key: Hash128): StoredReply | undefined {
  const { ticks, rules } = transaction.market;
  const answer = findKeyedReply(transaction, key);
  return answer !== undefined && ticks - answer.tick <= rules.answerLifetimeTicks ? answer : undefined;
}

function keyReusedReply(market: Market): ReplyWithoutDecision {
  return { kind: "key-reused", position: market.position };
}

/** Returns the stored reply to a repeated request, or `key-reused` if the request's body differs from the original. */
export function replayOrRefuse(market: Market, earlier: StoredReply, body: Hash128): ReplyWithoutDecision {
  if (!equalHash(earlier.body, body)) return keyReusedReply(market);
  return { kind: "replayed", position: market.position, answer: earlier };
}
