/**
 * Applies one committed log entry to the market.
 *
 * Every replica runs this over the same entries and must reach the same state. So the result depends only on the entry
 * and the market: no clock, no random numbers, no I/O. Before the call, the caller loads the stored replies and orders
 * that the entry refers to, and passes them in. A refusal is an ordinary reply. Only a broken invariant throws, because
 * a replica that has diverged must stop.
 */

import { assert, present } from "../../lib/assert.ts";
import type { ValueOf } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { type ItemId, type OrderNumber, position } from "../../lib/units.ts";
import { type Actor, actorRecorded } from "../changes/actor.ts";
import { personalRowAt, withoutCustomer } from "../changes/erased-rows.ts";
import { isFromStranger } from "../changes/stranger.ts";
import type { StockMovement } from "../items/item-stock.ts";
import type { Market } from "../state/market.ts";
import type { AnyReply, Outcome, Refused, StoredReply } from "../state/reply.ts";
import { findSessionReply } from "../state/session-replies.ts";
import type { RowChanges } from "../state/state.ts";
import type { StoredRows } from "../state/stored-rows.ts";
import {
  beginTransaction,
  endTransaction,
  loadOrderState,
  publishHash,
  recordChange,
  storeKeyedReply,
  storeSessionReply,
  type Transaction,
} from "../state/transaction.ts";
import { rebookUnits } from "../stock/rebooking.ts";
import type { ItemRow, Mutable } from "../tables/rows.ts";
import type { ClientKeyId, KeyId, SequenceId, StoredReplyId } from "../values/request-id.ts";
import type { AnyCommand } from "./command.ts";
import { deduplicate, replayOrRefuse } from "./idempotency-keys.ts";
import type { Schema } from "./schema.ts";
import { limitStoredReplies, touchSession } from "./sessions.ts";

/** The decoded payload of a log entry. */
export interface Batch<Command = AnyCommand> {
  /** The leader's wall clock when it created the entry, in Unix milliseconds. Only sale dates depend on it. */
  readonly at: number;
  readonly commands: readonly Command[];
}

export interface ApplyResult<Reply = AnyReply> {
  /** One reply for each command, in order. */
  readonly replies: readonly Reply[];
  readonly rows: RowChanges;
  /** Lists each changed item once, in its state after the entry. */
  readonly items: readonly ItemRow[];
  /** The stock movements that the ledger has recorded, in order. */
  readonly stockMovements: readonly StockMovement[];
}

/**
 * Applies every command of `batch` in order. Each command sees the changes of those before it. It changes `market` in
 * place; if it throws, the market must not be used again.
 */
export function applyBatch(schema: Schema, market: Market, batch: Batch, stored: StoredRows): ApplyResult {
  const transaction = beginTransaction(market, batch.at, stored);
  const replies: AnyReply[] = [];
  const { gate } = schema;
  for (const command of batch.commands) {
    market.position = position(market.position + 1);
    assert(
      market.definition !== undefined || command.kind === "found",
      () => `${command.kind} before the market is bootstrapped`,
    );
    const { id } = command;
    if (gate?.admits(market, command) === false) {
      const refused: Refused = {
        kind: "refused",
        position: market.position,
        refusal: { reason: gate.refusal.name },
      };
      replies.push(refused);
    } else if (id === undefined) replies.push(decide(schema, transaction, command));
    else if (id.kind === "session") replies.push(applyInSession(schema, transaction, command, id));
    else replies.push(applyWithIdempotencyKey(schema, transaction, command, id));
    if (market.position % market.rules.hashEveryCommands === 0) publishHash(transaction);
  }
  return { replies, ...endTransaction(transaction), stockMovements: transaction.stockMovements };
}

function applyInSession(
  schema: Schema,
  transaction: Transaction,
  command: AnyCommand,
  id: SequenceId,
): AnyReply {
  const { market } = transaction;
  const session = market.sessions.get(id.session);
  if (session === undefined) return { kind: "too-old", position: market.position };
  touchSession(transaction, session);
  const body = schema.bodyHash(command);
  const held = findSessionReply(session.answers, id.sequence);
  if (held !== undefined) return replayOrRefuse(market, held.answer, body);
  if (id.sequence < session.below && !session.open.includes(id.sequence)) {
    return { kind: "too-old", position: market.position };
  }
  const reply = decide(schema, transaction, command);
  if (schema.isTransient(reply)) return reply;
  storeSessionReply(transaction, session, id.sequence, makeStoredReply(schema, market, id, body, reply));
  limitStoredReplies(transaction, session);
  return reply;
}

function applyWithIdempotencyKey(
  schema: Schema,
  transaction: Transaction,
  command: AnyCommand,
  id: ClientKeyId | KeyId,
): AnyReply {
  const request = deduplicate(transaction, id, schema.bodyHash(command));
  if (request.kind !== "fresh") return request;
  const reply = decide(schema, transaction, command);
  if (!schema.isTransient(reply))
    storeKeyedReply(
      transaction,
      makeStoredReply(schema, transaction.market, request.id, request.body, reply),
    );
  return reply;
}

function decide(schema: Schema, transaction: Transaction, command: AnyCommand): AnyReply {
  const kind = schema.kindOf(command);
  const cancellations = transaction.cancellations.size;
  const stockMovements = transaction.stockMovements.length;
  transaction.actor = command.by;
  const result = kind.decide(transaction, command) ?? { kind: "done" };
  if (
    transaction.actor !== undefined &&
    !isFromStranger(transaction) &&
    (hasRecordedChanges(transaction) || transaction.cancellations.size > cancellations)
  )
    recordActor(transaction, transaction.actor, command, kind.loads(command).orders?.[0]);
  rebookUnits(transaction, stockMovements);
  runOnStockReleased(schema, transaction, stockMovements);
  const reply = ("kind" in result ? result : { kind: "refused", refusal: result }) as Mutable<AnyReply>;
  reply.position = transaction.market.position;
  return reply;
}

/**
 * Runs the `onStockReleased` handlers if the current command freed units. `from` is the index of the command's first
 * stock movement in `transaction.stockMovements`.
 */
function runOnStockReleased({ onStockReleased }: Schema, transaction: Transaction, from: number): void {
  let freed: Set<ItemId> | undefined;
  for (let i = from; i < transaction.stockMovements.length; i++) {
    const { id, quantity } = transaction.stockMovements[i] as StockMovement;
    if (quantity > 0) freed = (freed ?? new Set<ItemId>()).add(id);
  }
  if (freed !== undefined) for (const handler of onStockReleased) handler.run(transaction, freed);
}

/** Whether the current command has placed an order, or recorded a change in the journal. */
function hasRecordedChanges({ market: { position }, orders, journal }: Transaction): boolean {
  return orders.at(-1)?.position === position || journal.at(-1)?.position === position;
}

/**
 * Records the command's sender and their optional note in the journal. The note may contain personal data, so it is
 * erased together with a customer: the one who placed `order` if that is given, and otherwise the one named in the
 * command.
 */
function recordActor(
  transaction: Transaction,
  { key, buyer, note: reference, carriedFrom, movement }: Actor,
  command: AnyCommand & { readonly customer?: string },
  order: OrderNumber | undefined,
): void {
  if (
    key !== undefined &&
    (buyer ?? reference ?? carriedFrom ?? movement) === undefined &&
    reuseLastActorRow(transaction, key)
  )
    return;
  const change: Mutable<Omit<ValueOf<typeof actorRecorded>, "kind">> = { isBuyer: buyer !== undefined };
  if (key !== undefined) change.key = key;
  if (carriedFrom !== undefined) change.carriedFrom = carriedFrom;
  if (movement !== undefined) change.method = movement.method;
  if ((reference ?? movement?.reference) !== undefined) {
    const named = transaction.market.rules.erasesNotesOfCommands ? command.customer : undefined;
    const customer = order === undefined ? named : loadOrderState(transaction, order)?.order.customer;
    change.note = {
      position: transaction.market.position,
      ...(reference !== undefined && { reference }),
      ...(customer !== undefined && { customer }),
      ...(movement?.reference !== undefined && { movementReference: movement.reference }),
    };
  }
  recordChange(transaction, actorRecorded, change);
}

/**
 * An optimisation for batches, whose orders all come from one API key. If the journal's last row contains nothing but
 * `key` as the sender, appends a row with the same `entries` array, and returns true. The store then copies and
 * serialises that array only once.
 */
function reuseLastActorRow({ market, at, journal }: Transaction, key: NonNullable<Actor["key"]>): boolean {
  const { entries = [] } = journal.at(-1) ?? {};
  if (entries.length !== 1 || entries[0]?.kind !== actorRecorded.name) return false;
  const last = entries[0] as ValueOf<typeof actorRecorded>;
  const isSame =
    last.key?.id === key.id &&
    last.key.name === key.name &&
    !last.isBuyer &&
    (last.note ?? last.carriedFrom ?? last.method) === undefined;
  if (isSame) journal.push({ position: market.position, at, entries });
  return isSame;
}

function makeStoredReply(
  schema: Schema,
  market: Market,
  id: StoredReplyId,
  body: Hash128,
  reply: AnyReply,
): StoredReply {
  return { id, body, tick: market.ticks, position: market.position, outcome: outcomeOf(schema, reply) };
}

function outcomeOf(
  schema: Schema,
  reply: AnyReply & { readonly order?: { readonly number: OrderNumber } },
): Outcome {
  const { remembered: kind, personal } = schema.kindOfReply(reply);
  assert(kind !== "never", () => `a request cannot be answered with ${reply.kind}, which is not remembered`);
  if (kind !== "reply") return { kind, number: present(reply.order, "the reply's order").number };
  if (personal === undefined) return { kind, reply };
  return { kind, reply: { ...reply, [personal]: withoutCustomer(personalRowAt(reply, personal)) } };
}
