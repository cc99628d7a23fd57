/** What each `{placeholder}` of a template stands for. The schemas in messages.ts validate the fields that are read. */

import { present } from "../../../src/lib/assert.ts";
import type { ServiceAddress } from "../../../src/lib/net/address.ts";
import { fromMinor } from "../../../src/market/definition/currency.ts";
import type { MarketItems } from "../../protocol/market-items.ts";
import type { Placeholder as BoundPlaceholder, Fields, Notation } from "./template.ts";
import type { Wire } from "./wire.ts";

export interface WireContext {
  readonly wire: Wire;
  readonly items: MarketItems;
  readonly currency: string;
  readonly orders: readonly ServiceAddress[];
  /** The process that writes or reads. */
  readonly self: Pick<ServiceAddress, "id" | "port">;
}

/** A placeholder whose meaning may depend on the system. Inside a text, its value is one word by default. */
interface Placeholder extends Pick<BoundPlaceholder, "pattern"> {
  write(fields: Fields, context: WireContext): unknown;
  read(value: unknown, context: WireContext): Fields | undefined;
}

/** URLs have only texts, and the originals also send some numbers as texts in JSON. */
function toNumber(value: unknown): number | undefined {
  if (typeof value === "string" && /^-?\d+(\.\d+)?$/.test(value)) return Number(value);
  return typeof value === "number" ? value : undefined;
}

const found = (field: string, value: unknown): Fields | undefined =>
  value === undefined ? undefined : { [field]: value };

const number = (field: string): Placeholder => ({
  write: (fields) => fields[field],
  read: (value) => found(field, toNumber(value)),
});

/** Python's integers have no limit, so a larger quantity is read as the largest safe integer, which no stock reaches. */
const quantity: Placeholder = {
  write: (fields) => fields.quantity,
  read: (value) => {
    const units = toNumber(value);
    return found("quantity", units && Math.min(units, Number.MAX_SAFE_INTEGER));
  },
};

const text = (field: string): Placeholder => ({
  write: (fields) => fields[field],
  read: (value) => found(field, value),
  pattern: ".+",
});

const optional = ({ write, read }: Placeholder): Placeholder => ({
  write,
  read: (value, context) => (value === undefined || value === null ? {} : read(value, context)),
});

/** A value that the documents show, and that no receiver of ours needs. */
const unread = (write: Placeholder["write"]): Placeholder => ({ write, read: () => ({}) });

const asText = (placeholder: Placeholder): Placeholder => ({
  ...placeholder,
  write: (fields, context) => String(placeholder.write(fields, context)),
});

/** Removes the error of a float's arithmetic, which makes 1798.9999999999998 cents of 17.99. */
const rounded = (value: number): number => Number(value.toPrecision(15));

const price: Placeholder = {
  write: ({ priceMinor }, { currency }) =>
    typeof priceMinor === "number" ? rounded(fromMinor(priceMinor, currency)) : undefined,
  read: (value, { currency }) => {
    const amount = toNumber(value);
    return found("priceMinor", amount && rounded(amount / fromMinor(1, currency)));
  },
};

const readSide = (value: unknown): Fields | undefined =>
  typeof value === "string" ? { side: value.toLowerCase() } : undefined;

/** The three systems with a leader name it by its port. */
const port: Placeholder = {
  write: ({ id }, { orders }) => orders.find((server) => server.id === id)?.port,
  read: (value, { orders }) => found("id", orders.find((server) => server.port === toNumber(value))?.id),
};

/** Pygmy names a book by its id. No book has the id 0. */
const book: Placeholder = {
  write: ({ name }, { items }) =>
    items.find(String(name))?.id ?? (/^\d{1,15}$/.test(String(name)) ? Number(name) : 0),
  read: (value, { items }) =>
    /^\d+$/.test(String(value)) ? { name: items.exactName(String(value)) } : undefined,
};

const oneOf = (...values: readonly unknown[]): Placeholder => ({
  write: () => values[0],
  read: (value) => (values.includes(value) ? {} : undefined),
});

const placeholders: Readonly<Record<string, Placeholder>> = {
  name: text("name"),
  /** A name without what would end a CSV field, or begin a spreadsheet's formula. */
  csvName: { ...text("name"), write: ({ name }) => String(name).replace(/[",;]|^[=+@-]/g, "_") },
  topic: text("topic"),
  "topic?": optional(text("topic")),
  number: number("number"),
  after: number("after"),
  quantity,
  quantityAsText: asText(quantity),
  volume: number("volume"),
  "volume?": optional(number("volume")),
  delta: number("delta"),
  "delta?": optional(number("delta")),
  /** In Asterix's `update`, every change of the stock counts as traded. */
  unitsTraded: {
    write: ({ delta }) => delta,
    read: (value) => {
      const delta = toNumber(value);
      return delta === undefined ? undefined : { delta, traded: Math.abs(delta) };
    },
  },
  ms: number("ms"),
  /** The reply's status. A reader takes it from HTTP, and ignores its copy in the body. */
  status: unread(({ status }) => status),
  message: text("message"),
  price,
  "price?": optional(price),
  priceMinor: number("priceMinor"),
  side: { write: ({ side }) => side, read: readSide },
  Side: { write: ({ side }) => (side === "buy" ? "Buy" : "Sell"), read: readSide },
  /** Flask's client expects its own spelling of the side when it queries the order. */
  spelledSide: {
    write: ({ side, reference }) => (String(reference).toLowerCase() === side ? reference : side),
    read: (value) => {
      const read = readSide(value);
      return read === undefined || read.side === value ? read : { ...read, reference: value };
    },
  },
  port,
  portAsText: asText(port),
  /** Flask's front-end announces the leader's port, and its authors' test the leader's id. */
  portOrId: {
    write: port.write,
    read: (value, context) =>
      port.read(value, context) ?? found("id", context.orders.find(({ id }) => id === toNumber(value))?.id),
  },
  ownId: unread((_, { self }) => self.id),
  ownPort: unread((_, { self }) => self.port),
  book,
  /** After a title, it gives the market's name of the book, however the other tier spells that. */
  bookId: {
    write: ({ id, name }, { items }) => id ?? items.find(String(name))?.id ?? 0,
    read: (value, { items }) =>
      found("name", items.find(String(toNumber(value) ?? 0))?.name) ?? { id: toNumber(value) || undefined },
  },
  /** Pygmy's two servers of a tier count from 0. */
  index: {
    write: ({ id }) => Number(id) - 1,
    read: (value) =>
      typeof value === "string" && /^\d$/.test(value) ? { id: Number(value) + 1 } : undefined,
  },
  yes: oneOf(1, true),
  no: oneOf(0, false, null, undefined),
};

export function wireNotation(context: WireContext): Notation {
  const placeholder = (name: string): BoundPlaceholder => {
    const { write, read, pattern = "[\\w.-]+" } = present(placeholders[name], `the placeholder ${name}`);
    return { write: (fields) => write(fields, context), read: (value) => read(value, context), pattern };
  };
  return { placeholder, firstNumber: context.wire.firstNumber };
}
