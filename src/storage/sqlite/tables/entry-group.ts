/**
 * An entry group collects the net effect of consecutive log entries, to be written in one transaction. Until then it
 * also answers reads. A row that is both created and removed within a group is never written, for example a stored
 * reply that its front-end acknowledges quickly. A row that changes several times, such as an item, is written once, in
 * its latest state.
 *
 * Orders, holds, buyers, the journal, and replies to requests with idempotency keys are encoded when they are added, so that
 * sealing a group does not block the event loop. They are kept only in encoded form. Many thousands of objects that
 * live for some tens of milliseconds would grow the heap and keep the garbage collector busy, and few of them are read
 * again so soon.
 */

import { type Decision, schema } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { firstIndexWhere } from "../../../lib/binary-search.ts";
import { ByteReader, ByteWriter } from "../../../lib/bytes.ts";
import type { Codec } from "../../../lib/codec.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { type ColumnarRecords, fromColumns, toColumns } from "../../../lib/threads/columnar.ts";
import type { LogIndex, OrderNumber, Position, SessionId, Term } from "../../../lib/units.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { erasuresIn } from "../../../market/changes/erased-rows.ts";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import { returnsIn } from "../../../market/changes/order-changes.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import { first32BitsOfKey, isStoredUnderKey } from "../../../market/state/replies-by-key.ts";
import type { StoredReply } from "../../../market/state/reply.ts";
import type { RowChanges } from "../../../market/state/state.ts";
import { ChangeSet, type TableChanges } from "../../../market/tables/keyed-rows.ts";
import type { OrderEvent } from "../../../market/tables/order-events.ts";
import { countParts } from "../../../market/tables/order-line.ts";
import type { CancellationRow, OrderRow, ReturnRow } from "../../../market/tables/rows.ts";
import { orderRow } from "../../../market/tables/rows.ts";
import type { Counters } from "../../../market/values/counters.ts";
import { decodeJournalRow } from "./journal-rows.ts";
import type { EncodedRecord } from "./record-blocks.ts";

/** The state after a log entry, apart from the rows of tables. */
export interface StateAfterEntry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly counters: Counters;
  /** See `RowChanges`. Without it, the file gets no seal (state-seal.ts). */
  readonly loadedHash?: Hash128 | undefined;
  /** The market's definition. It is set only if one of the group's entries created the market. */
  readonly definition: MarketDefinition | undefined;
}

/** A range of request sequence numbers in one front-end's session, from `first` to `last` inclusive. */
interface SequenceRange {
  readonly session: SessionId;
  readonly first: number;
  last: number;
}

/** Three numbers for each encoded row: its position, and where its bytes start and end. */
type RecordPlaces = readonly number[];

interface SealedChanges extends Omit<TableChanges, "rows"> {
  /** The rows of a table with its own `storage` are in the group's `rowBytes`. */
  readonly rows: ColumnarRecords | RecordPlaces;
}

/**
 * The combined changes of a finished group of log entries, which the writer thread stores in one transaction. `state`
 * is the state after the group's last entry.
 */
export interface SealedGroup {
  readonly state: StateAfterEntry;
  /** The new orders, encoded as `orderRow`, one after another. */
  readonly orders: Uint8Array;
  readonly cancellations: readonly CancellationRow[];
  /** The journal's new rows, in `rowBytes`. */
  readonly journal: RecordPlaces;
  readonly rowBytes: Uint8Array;
  readonly hasErasure: boolean;
  /** The new stored replies, encoded one after another with `schema.answer`. */
  readonly answers: Uint8Array;
  /** Those that are stored under idempotency keys. They come first. */
  readonly keyedAnswers: RecordPlaces;
  readonly tables: readonly SealedChanges[];
  /**
   * Stored replies that an earlier group wrote to the database, and that must now be deleted. They are given as ranges
   * of request sequence numbers.
   */
  readonly forgotten: readonly Readonly<SequenceRange>[];
}

export function* recordsAt(bytes: Uint8Array, places: RecordPlaces): Generator<EncodedRecord, void> {
  for (let i = 0; i < places.length; i += 3)
    yield { position: places[i] as number, bytes: bytes.subarray(places[i + 1], places[i + 2]) };
}

export const journalOf = ({ journal, rowBytes }: SealedGroup): JournalRow[] =>
  Array.from(recordsAt(rowBytes, journal), decodeJournalRow);

/** The rows of one of the group's `tables`, as `TableWriter.putAsStored` takes them. */
export const storedRowsOf = ({ rowBytes }: SealedGroup, { rows }: SealedChanges): Iterable<unknown> =>
  "columns" in rows ? fromColumns(rows) : recordsAt(rowBytes, rows);

function sealChanges({ table, removed, rows }: TableChanges): SealedChanges {
  return schema.tableNamed(table).storage
    ? {
        table,
        removed,
        rows: (rows as readonly EncodedRow[]).flatMap(({ position, start, end }) => [position, start, end]),
      }
    : { table, removed, rows: toColumns(rows as readonly object[]) };
}

/** Stands in for a row that is kept encoded. */
interface EncodedRow {
  readonly position: Position;
  readonly start: number;
  readonly end: number;
}

/**
 * An encoded row of more than `bytesMin` weighs one more for every `bytesPerUnit` beyond that. A hold can have thousands
 * of parts of a few bytes each, and is encoded again at every change. The writer thread may decode a group's whole
 * journal at once, and it must fit into that thread's heap.
 */
const largeRow = { bytesMin: 256, bytesPerUnit: 64 } as const;

/**
 * A command with many changes writes as many holds, items or erasures, which cost more than orders. If they fill the
 * write buffer, all orders wait until a whole group is written. With `otherWeight`, about 1,200 items fill a group.
 */
const bulkCommand = { changesMin: 10, holdWeight: 8, otherWeight: 32 } as const;

/**
 * The weight (roughly, number of rows) at which a group is full. A group is written in one transaction, which then
 * takes about a tenth of a second at most.
 */
export const fullGroupWeight = 40_000;

/**
 * A session's reply is not encoded until the group is sealed, because most are forgotten before then. So the weight of
 * a hold's reply is the number of the hold's parts.
 */
function sessionReplyWeight({ outcome }: StoredReply): number {
  const reply = outcome.kind === "reply" ? (outcome.reply as Decision) : undefined;
  return reply?.kind === "hold" ? countParts(reply.hold.lines) : 1;
}

export class EntryGroup {
  /** The log index, term and counters after the group's last entry. Undefined while the group is empty. */
  state: StateAfterEntry | undefined;
  /**
   * The group's size, as an approximate number of rows to write. The lines and details of orders, and the bytes of
   * large rows, count too, because they take memory and time.
   */
  weight = 0;
  /** The numbers of the group's orders, in ascending order. */
  readonly orderNumbers: OrderNumber[] = [];
  readonly cancellations = new Map<OrderNumber, CancellationRow>();
  readonly returns = new Map<OrderNumber, ReturnRow[]>();
  readonly events = new Map<OrderNumber, readonly OrderEvent[]>();
  /** The numbers of the orders whose customer data was erased by an entry of this group. */
  readonly erasedOrders = new Set<OrderNumber>();
  readonly erasedChanges: Position[] = [];
  /** The offset of each order in the encoded bytes. */
  readonly #orderOffsets: number[] = [];
  readonly #orderBytes = new ByteWriter(4_096);
  /** The offsets of the stored replies in `#answerBytes`, keyed by the first 32 bits of their idempotency keys. */
  readonly #replyOffsetsByKeyWord = new Map<number, number[] | number>();
  readonly #answerBytes = new ByteWriter(1_024);
  readonly #tableChanges = new ChangeSet();
  readonly #sessionAnswers = new Map<SessionId, Map<number, StoredReply>>();
  readonly #repliesToDelete: SequenceRange[] = [];
  readonly #journal: number[] = [];
  readonly #keyedAnswers: number[] = [];
  readonly #rowBytes = new ByteWriter(1_024);
  #hasErasure = false;

  /** Counts the group's orders whose number is below `number`. */
  countOrdersBelow(number: number): number {
    const numbers = this.orderNumbers;
    return firstIndexWhere(0, numbers.length, (place) => (numbers[place] as number) >= number);
  }

  /** Merges the row changes of the log entry at `index` into the group. */
  add(index: LogIndex, term: Term, rows: RowChanges): void {
    const { counters, loadedHash, definition = this.state?.definition } = rows;
    this.state = { index, term, counters, loadedHash, definition };
    for (const changes of rows.tables) {
      const table = schema.tableNamed(changes.table);
      for (const key of changes.removed) this.#tableChanges.remove(table, key);
      this.weight += changes.removed.length;
      for (const row of changes.rows) {
        const kept = table.storage
          ? {
              position: (row as EncodedRow).position,
              start: this.#encode(table.row, row),
              end: this.#rowBytes.length,
            }
          : row;
        if (this.#tableChanges.put(table, kept)) this.weight += table.weight?.(row) ?? 1;
      }
    }
    for (const order of rows.orders) {
      this.orderNumbers.push(order.number);
      this.#orderOffsets.push(this.#encode(orderRow, order, this.#orderBytes));
      this.weight += 1 + countParts(order.lines);
      const { details } = order;
      if (details !== undefined)
        this.weight += 1 + (details.adjustments?.length ?? 0) + (details.metadata?.length ?? 0);
    }
    for (const cancellation of rows.cancellations) {
      this.cancellations.set(cancellation.order, cancellation);
      this.weight++;
    }
    for (const row of rows.journal) {
      const [hasHolds, start] = [row.entries.some((change) => "hold" in change), this.#rowBytes.length];
      if (hasHolds) this.#encode(schema.journalRow, row);
      else schema.journalRow.write(this.#rowBytes, row);
      this.#journal.push(row.position, start, this.#rowBytes.length);
      const bulkWeight = hasHolds ? bulkCommand.holdWeight : bulkCommand.otherWeight;
      const weight = row.entries.length * (row.entries.length < bulkCommand.changesMin ? 1 : bulkWeight);
      // A command cannot be divided among groups, so a higher weight would only fill the buffer and stop orders.
      this.weight += 1 + Math.min(weight, fullGroupWeight);
    }
    for (const row of returnsIn(rows.journal)) {
      for (const { moved } of row.lines) this.weight += moved?.length ?? 0;
      this.returns.getOrInsert(row.order, []).push(row);
    }
    for (const event of orderEventsIn(rows.journal)) {
      if ("moved" in event) this.weight += event.moved.length;
      this.events.set(event.order, [...(this.events.get(event.order) ?? []), event]);
    }
    for (const { orders, changes } of erasuresIn(rows.journal)) {
      this.#hasErasure = true;
      for (const number of orders) this.erasedOrders.add(number);
      this.erasedChanges.push(...changes);
    }
    for (const answer of rows.answers) this.#addAnswer(answer);
    for (const { session, sequence } of rows.forgotten) {
      const answers = this.#sessionAnswers.get(session);
      const answer = answers?.get(sequence);
      answers?.delete(sequence);
      if (answer === undefined) this.#queueReplyDeletion(session, sequence);
      else this.weight -= sessionReplyWeight(answer);
    }
    // Give every entry a weight of at least 1, even a mere tick, so that the write buffer cannot grow without limit.
    this.weight++;
  }

  /** Appends a row to `bytes`, adds the extra weight of a large row, and returns the row's offset. */
  #encode<Row>(codec: Codec<Row>, row: Row, bytes: ByteWriter = this.#rowBytes): number {
    const offset = bytes.length;
    codec.write(bytes, row);
    const excess = bytes.length - offset - largeRow.bytesMin;
    if (excess > 0) this.weight += Math.floor(excess / largeRow.bytesPerUnit);
    return offset;
  }

  #queueReplyDeletion(session: SessionId, sequence: number): void {
    const range = this.#repliesToDelete.at(-1);
    if (range?.session === session && range.last + 1 === sequence) range.last = sequence;
    else this.#repliesToDelete.push({ session, first: sequence, last: sequence });
  }

  #addAnswer(answer: StoredReply): void {
    const { id } = answer;
    this.weight += id.kind === "session" ? sessionReplyWeight(answer) : 1;
    if (id.kind === "session") {
      this.#sessionAnswers.getOrInsertComputed(id.session, () => new Map()).set(id.sequence, answer);
      return;
    }
    const [word, offset] = [first32BitsOfKey(id.key), this.#encode(schema.answer, answer, this.#answerBytes)];
    this.#keyedAnswers.push(answer.position, offset, this.#answerBytes.length);
    const others = this.#replyOffsetsByKeyWord.get(word);
    if (others === undefined) this.#replyOffsetsByKeyWord.set(word, offset);
    else if (Array.isArray(others)) others.push(offset);
    else this.#replyOffsetsByKeyWord.set(word, [others, offset]);
  }

  /** The group's newest stored reply for this idempotency key, if there is one. */
  answer(key: Hash128): StoredReply | undefined {
    const offsets = this.#replyOffsetsByKeyWord.get(first32BitsOfKey(key));
    if (offsets === undefined) return undefined;
    return [offsets]
      .flat()
      .map((offset) => schema.answer.read(new ByteReader(this.#answerBytes.peek(), offset)))
      .findLast((answer) => isStoredUnderKey(answer, key));
  }

  order(number: OrderNumber): OrderRow | undefined {
    const place = this.countOrdersBelow(number);
    return this.orderNumbers[place] === number
      ? orderRow.read(new ByteReader(this.encodedOrder(place)))
      : undefined;
  }

  /**
   * The order at index `place` of `orderNumbers`, encoded as `orderRow`. The bytes are valid only until the group
   * changes.
   */
  encodedOrder(place: number): Uint8Array {
    return this.#orderBytes.peek().subarray(this.#orderOffsets[place], this.#orderOffsets[place + 1]);
  }

  /** Finishes the group, and returns it as a message for the writer thread. No entry may be added afterwards. */
  seal(): SealedGroup {
    for (const answers of this.#sessionAnswers.values())
      for (const answer of answers.values()) schema.answer.write(this.#answerBytes, answer);
    return {
      state: present(this.state, "the state after a group"),
      orders: this.#orderBytes.peek(),
      cancellations: [...this.cancellations.values()],
      journal: this.#journal,
      rowBytes: this.#rowBytes.peek(),
      answers: this.#answerBytes.peek(),
      keyedAnswers: this.#keyedAnswers,
      tables: this.#tableChanges.list().map(sealChanges),
      hasErasure: this.#hasErasure,
      forgotten: this.#repliesToDelete,
    };
  }
}
