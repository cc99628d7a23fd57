/**
 * Deduplicates requests by their idempotency keys: finds the answer to an earlier request, or the key under which
 * to store a new answer.
 *
 * A batch is one request with one key, but each of its orders is decided separately, and the orders may be in
 * several log entries. The answer to the order that is decided first is stored under the batch's key, together with
 * a hash of the whole batch. So the batch is recognised as soon as its first order is decided. The other answers
 * are stored under keys derived from the batch's key and the order's place.
 */

import { ByteWriter } from "../../lib/bytes.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { equalHash } from "../../lib/hash128.ts";
import type { Market } from "../state/market.ts";
import type { StoredReply, Undecided } from "../state/reply.ts";
import type { StoredRows } from "../state/stored-rows.ts";
import type { Transaction } from "../state/transaction.ts";
import { findKeyAnswer } from "../state/transaction.ts";
import { hash } from "../values/field-codecs.ts";
import type { AnswerId, BatchMember, ClientKeyId, KeyId, RequestId } from "../values/request-id.ts";

/** A request without an earlier answer. Its answer must be stored with this id and body hash. */
export interface NewRequest {
  readonly kind: "fresh";
  readonly id: AnswerId;
  readonly body: Hash128;
}

const scratch = new ByteWriter(32);

/** The derived key of an order in a batch. The order that was decided first uses the batch's key instead. */
export function batchOrderKey(key: Hash128, place: number): Hash128 {
  scratch.reset();
  hash.write(scratch, key);
  scratch.varint(place);
  return scratch.hash();
}

/**
 * The keys to look up in the store before an entry is applied. A batch's key is listed once, however many orders it
 * has.
 */
export function keysToLookUp(ids: Iterable<RequestId>): readonly Hash128[] {
  const keys: Hash128[] = [];
  let last: Hash128 | undefined;
  for (const id of ids) {
    if (id.kind === "session") continue;
    // The orders of a batch are adjacent.
    if (last === undefined || !equalHash(last, id.key)) keys.push(id.key);
    last = id.key;
    if (id.kind === "client") for (const key of id.earlier) keys.push(key);
  }
  return keys;
}

/**
 * The keys to look up in a second step: if the store has an answer under a batch's key, its other orders may have
 * answers under derived keys. `stored` has the answers of the first look-up.
 */
export function batchKeysToLookUp(ids: Iterable<RequestId>, stored: StoredRows): readonly Hash128[] {
  const keys: Hash128[] = [];
  for (const id of ids) {
    if (id.kind !== "client" || id.batch === undefined || stored.answer(id.key) === undefined) continue;
    keys.push(batchOrderKey(id.key, id.batch.place));
  }
  return keys;
}

/** Returns the reply to a repeated request, or `NewRequest`. `body` is the hash of the single command. */
export function deduplicate(
  transaction: Transaction,
  id: ClientKeyId | KeyId,
  body: Hash128,
): Undecided | NewRequest {
  if (id.kind === "key") return deduplicateLegacyKey(transaction, id.key, body);
  for (const key of id.earlier) {
    const earlier = findRecentAnswer(transaction, key);
    if (earlier !== undefined) return replay(transaction.market, earlier, body);
  }
  const existing = findRecentAnswer(transaction, id.key);
  return id.batch === undefined
    ? deduplicateSingle(transaction, id.key, existing, body)
    : deduplicateInBatch(transaction, id.key, id.batch, existing, body);
}

/**
 * Handle a key in the form of rules version 1. Under later rules a retry may arrive in the new form and would not
 * match. So a request without an earlier answer is refused, not applied.
 */
function deduplicateLegacyKey(transaction: Transaction, key: Hash128, body: Hash128): Undecided | NewRequest {
  const { market } = transaction;
  const earlier = findRecentAnswer(transaction, key);
  if (earlier !== undefined) return replay(market, earlier, body);
  if (market.rules.keysCoverBatches) return { kind: "too-old", position: market.position };
  return { kind: "fresh", id: { kind: "key", key }, body };
}

function deduplicateSingle(
  { market }: Transaction,
  key: Hash128,
  existing: StoredReply | undefined,
  body: Hash128,
): Undecided | NewRequest {
  if (existing === undefined) return { kind: "fresh", id: { kind: "key", key }, body };
  return placeInBatch(existing) === undefined ? replay(market, existing, body) : keyReused(market);
}

function deduplicateInBatch(
  transaction: Transaction,
  key: Hash128,
  { place, content }: BatchMember,
  existing: StoredReply | undefined,
  body: Hash128,
): Undecided | NewRequest {
  const { market } = transaction;
  if (existing === undefined) return { kind: "fresh", id: { kind: "key", key, place }, body: content };
  const existingPlace = placeInBatch(existing);
  if (existingPlace === undefined) return keyReused(market);
  if (existingPlace === place || !equalHash(existing.body, content)) return replay(market, existing, content);
  const own = batchOrderKey(key, place);
  const earlier = findRecentAnswer(transaction, own);
  // An answer older than the one under the batch's key belongs to an expired batch with the same key.
  if (earlier !== undefined && earlier.position > existing.position) return replay(market, earlier, body);
  return { kind: "fresh", id: { kind: "key", key: own }, body };
}

/** The place of the order whose answer is stored under the batch's key; `undefined` for any other answer. */
function placeInBatch({ id }: StoredReply): number | undefined {
  return id.kind === "key" ? id.place : undefined;
}

/** The answer stored under the key, unless it has expired. */
function findRecentAnswer(transaction: Transaction, key: Hash128): StoredReply | undefined {
  const { ticks, rules } = transaction.market;
  const answer = findKeyAnswer(transaction, key);
  return answer !== undefined && ticks - answer.tick <= rules.answerLifetimeTicks ? answer : undefined;
}

function keyReused(market: Market): Undecided {
  return { kind: "key-reused", position: market.position };
}

/** Replay the earlier answer, or refuse the request if its body differs. */
export function replay(market: Market, earlier: StoredReply, body: Hash128): Undecided {
  if (!equalHash(earlier.body, body)) return keyReused(market);
  return { kind: "replayed", position: market.position, answer: earlier };
}
