/** The rows that belong to no feature: items, orders with their cancellations and returns, and front-end sessions. */

import type { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import {
  type Codec,
  type CodecValue,
  checked,
  constant,
  extendedList,
  extendedRecord,
  flag,
  integer,
  list,
  optional,
  record,
  signed,
  varint,
} from "../../lib/codec.ts";
import { type OrderNumber, type Position, position, type SessionId, type Ticks } from "../../lib/units.ts";
import { itemLinks } from "../items/item-links.ts";
import { locationName, stockPerLocationCodec } from "../items/item-stock.ts";
import { storedTerms } from "../items/item-terms.ts";
import {
  commandPosition,
  existingItemId,
  itemName,
  lineIndex,
  orderFields,
  price,
  quantity,
  text,
} from "../values/field-codecs.ts";
import { requestLimits } from "../values/request-limits.ts";
import { orderDetails } from "./order-details.ts";
import { committedUnits, type OrderEvent, orderEvents } from "./order-events.ts";
import { orderLines } from "./order-line.ts";
import { allocation, paidElsewhereField } from "./refund-allocation.ts";
import { createRowHasher, table } from "./table.ts";

/** Removes `readonly`, so that a row can be built step by step and absent properties stay absent. */
export type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

/** The type of a table's rows. */
export type RowOf<T extends { readonly row: unknown }> = CodecValue<T["row"]>;

export const itemsTable = table({
  name: "items",
  since: 1,
  code: 1,
  key: ["id"],
  row: extendedRecord(
    record("an item", {
      id: existingItemId,
      /** The item's name as the shop spells it. Look-ups by name ignore the case of the letters A–Z. */
      name: itemName,
      title: optional(1, text("a title")),
      topic: optional(2, text("a topic")),
      sku: optional(8, text("a sku")),
      terms: optional(32, storedTerms),
      priceMinor: price,
      /** Units that can be bought now. After a cancellation this may exceed the market's maximum stock. */
      quantity: varint(),
      /** Units that are reserved for buyers; absent if there are none. */
      held: optional(16, integer(1, Number.MAX_SAFE_INTEGER, "a number of held units")),
      /** The total units of all buy and sell orders so far, including cancelled ones. */
      volume: varint(),
      /**
       * The net units that the shop has put into stock: the initial quantity, restocks and stock edits. It may be
       * negative in a market that accepts sell orders. At any position, quantity + held = supplied − bought + sold,
       * over the orders that are not cancelled. Consistency checks use this to recompute the stock from the orders.
       */
      supplied: signed(4),
      /** The position of the last command that changed this item. */
      changed: varint<Position>(),
      links: optional(64, itemLinks),
      places: optional(128, stockPerLocationCodec),
    }),
    2,
    {
      /**
       * The number of ordered or held units that were written off at the location `default` instead of being restocked.
       * A write-off lowers the item's `supplied` counter, but not its `quantity`.
       */
      writtenOff: optional(1, varint()),
      /** Sold units that are not shipped yet, at all locations; absent if there are none. */
      committed: optional(2, integer(1, Number.MAX_SAFE_INTEGER, "a number of committed units")),
      /**
       * The part of `volume` that customers sold to the market. In a market that accepts sell orders, it is counted from
       * the item's first order on. It stays absent if that order came under rules that did not count it.
       */
      sellVolume: optional(4, varint()),
    },
  ),
});
export type ItemRow = RowOf<typeof itemsTable>;

export const orderRow = record("an order", {
  side: orderFields.side,
  shape: orderFields.shape,
  number: varint<OrderNumber>(),
  position: varint<Position>(),
  /** The leader's wall clock, in Unix milliseconds, like every `at`. */
  at: varint(),
  totalMinor: varint(),
  lines: orderLines,
  reference: orderFields.reference,
  customer: orderFields.customer,
  details: optional(16, orderDetails),
});
/** An order as it was placed. Later changes, such as a cancellation, are separate rows. */
export type OrderRow = CodecValue<typeof orderRow>;
export const orderHash = createRowHasher(2, orderRow);

export const cancellationRow = record("a cancellation", {
  order: varint<OrderNumber>(),
  position: commandPosition,
  at: varint(),
});
/** The record of an order's cancellation. An order has at most one. */
export type CancellationRow = CodecValue<typeof cancellationRow>;
export const cancellationHash = createRowHasher(4, cancellationRow);

const returnedLine = { line: lineIndex, id: existingItemId, quantity };

/**
 * Units that were restocked by a return. If the location's stock is not for sale, they are counted in `aside` rather
 * than in `quantity`.
 */
const restockedUnits = record("restocked units", {
  id: existingItemId,
  quantity: varint(),
  location: optional(1, locationName),
  aside: optional(2, varint()),
});

export const orderReturnFields = {
  lines: extendedList(
    record("a returned line", returnedLine),
    record("a returned line", {
      ...returnedLine,
      /**
       * The items and locations to which the returned units were restocked. If absent, they went back to the line's own
       * item at the location `default`, or were written off.
       */
      moved: optional(1, list(restockedUnits, 0, requestLimits.partsPerOrder, "a number of parts")),
      /** The location that received the units, or lacked the written-off ones, if the request named one. */
      location: optional(2, locationName),
      /** Set if the returned units had been shipped. */
      fulfilled: optional(4, constant(true)),
      /** If unshipped units were returned: the units that no longer count as committed. */
      uncommitted: optional(8, committedUnits),
      /** What was left of the payment for the returned units. Every return has it from rules version 11. */
      leftMinor: optional(16, varint()),
    }),
    ({ moved, location, fulfilled, uncommitted, leftMinor }) =>
      (moved ?? location ?? fulfilled ?? uncommitted ?? leftMinor) === undefined,
    requestLimits.linesPerOrder,
    "a number of returned lines",
  ),
  /** Whether the returned units were put back into stock. */
  restocked: flag(1),
  /** The amount refunded. If absent, it is the price of the returned units. */
  refundMinor: optional(2, varint()),
  /** In an exchange, the new order to which the refund was credited instead of being paid out. */
  exchangedFor: optional(4, varint<OrderNumber>()),
  ...paidElsewhereField(8),
  allocation: optional(16, allocation),
};

const returnRow = record("a return", {
  order: varint<OrderNumber>(),
  position: varint<Position>(),
  at: varint(),
  ...orderReturnFields,
});
/**
 * A buyer's return of some of an order's units. An order may have several returns. They are stored in the `journal`
 * table.
 */
export type ReturnRow = CodecValue<typeof returnRow>;
export const returnRows = list(returnRow, 1);

/** What has happened to an order since it was placed, as of some log position. */
export interface OrderChanges {
  readonly cancellation: CancellationRow | undefined;
  /** The order's returns by ascending position; absent if there are none. */
  readonly returns?: readonly ReturnRow[];
  /** The order's fulfillments, refunds and other events, by ascending position; absent if there are none. */
  readonly events?: readonly OrderEvent[];
}

/** An order as of some position. */
export interface OrderState extends OrderChanges {
  readonly order: OrderRow;
}

/**
 * An order with some or all of its later history: returns, events and cancellation. For example, the history may stop
 * just before the cancellation.
 */
export type OrderHistory = Pick<OrderState, "order"> & Partial<OrderChanges>;

/**
 * In an encoded order, this value marks that returns or events follow. It stands where a cancellation's position would
 * be. It cannot be mistaken for one, because position 1 belongs to the command that creates the market.
 */
const returnsOrEventsMarker = 1;

/**
 * Encodes an order's later changes, which follow the order itself:
 * 1. its events, if any, announced by `returnsOrEventsMarker` and a 0 byte;
 * 2. its returns, if any, announced by `returnsOrEventsMarker`;
 * 3. the position and time of its cancellation, or 0 if there is none.
 */
export const orderChangesCodec = {
  write(writer: ByteWriter, { cancellation, returns, events }: OrderChanges): void {
    if (events !== undefined) {
      writer.varint(returnsOrEventsMarker);
      writer.u8(0);
      orderEvents.write(writer, events);
    }
    if (returns !== undefined) {
      writer.varint(returnsOrEventsMarker);
      returnRows.write(writer, returns);
    }
    writer.varint(cancellation?.position ?? 0);
    if (cancellation !== undefined) writer.varint(cancellation.at);
  },
  read(reader: ByteReader, order: OrderNumber): OrderChanges {
    let at = reader.varint();
    const events = at === returnsOrEventsMarker && reader.skipIf(0) ? orderEvents.read(reader) : undefined;
    if (events !== undefined) at = reader.varint();
    const returns = at === returnsOrEventsMarker ? returnRows.read(reader) : undefined;
    if (returns !== undefined) at = reader.varint();
    const cancellation = at === 0 ? undefined : { order, position: position(at), at: reader.varint() };
    const changes = returns === undefined ? { cancellation } : { cancellation, returns };
    return events === undefined ? changes : { ...changes, events };
  },
};

export const orderStateRow: Codec<OrderState> = {
  write(writer, state) {
    orderRow.write(writer, state.order);
    orderChangesCodec.write(writer, state);
  },
  read(reader) {
    const order = orderRow.read(reader);
    return { order, ...orderChangesCodec.read(reader, order.number) };
  },
};

/**
 * The maximum length of `openSequences`. When a front-end acknowledges replies, it sends that list to say which stored
 * replies it still needs.
 */
export const openSequencesMax = 65_536;

/**
 * A session acknowledges all replies with a sequence number less than `below`. This list has the exceptions, in
 * ascending order.
 */
export const openSequences = list(varint(), 0, openSequencesMax, "a number of open sequences");

export function openSequencesProblem({
  below,
  open,
}: {
  readonly below: number;
  readonly open: readonly number[];
}): string | undefined {
  let least = 0;
  for (const sequence of open) {
    if (sequence < least || sequence >= below)
      return `open sequence ${sequence} is not between ${least - 1} and ${below}`;
    least = sequence + 1;
  }
  return undefined;
}

/** An upper bound for the sequence numbers that a front-end gives to the requests of its session. */
const sequenceLimit = 2 ** 50;

/** The sessions of front-ends. Their stored replies are separate rows. */
export const sessionsTable = table({
  name: "sessions",
  since: 1,
  code: undefined,
  key: ["session"],
  row: checked(
    record("a session", {
      session: varint<SessionId>(),
      /**
       * The front-end has acknowledged the replies to all requests with a lower sequence number, except those in
       * `open`.
       */
      below: varint(),
      /**
       * The tick at which the session was last used. A session is closed after it has been idle for
       * `answerLifetimeTicks`.
       */
      tick: varint<Ticks>(),
      open: openSequences,
    }),
    openSequencesProblem,
  ),
  problem(rows, counters, { sessionsMax }) {
    if (rows.length > sessionsMax) return `the state has ${rows.length} sessions, which exceeds the limit`;
    const isPossible = rows.every(
      ({ session, tick }) => session >= 1 && session <= counters.position && tick <= counters.ticks,
    );
    return isPossible ? undefined : "a session is newer than the state";
  },
  // A restored session is closed: it refuses every request that has no stored reply, because that request may already have
  // been answered after the backup was taken.
  restored: (row) => ({ ...row, below: sequenceLimit, open: [] }),
});
export type SessionRow = RowOf<typeof sessionsTable>;
