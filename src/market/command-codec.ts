/**
 * Encodings of commands and of log entries. A front-end encodes each command once, and the leader concatenates them
 * into an entry without decoding them. So the encoding of a command is self-delimiting.
 *
 * The *body* is what the client requested. Its hash tells whether two requests with the same id are the same request.
 */
import { ByteReader, ByteWriter, DecodeError } from "../base/bytes.ts";
import {
  type Codec,
  checked,
  constant,
  either,
  list,
  optional,
  record,
  signed,
  union,
  variants,
  varint,
  whole,
} from "../base/codec.ts";
import type { ItemId, OrderNumber, Position } from "../base/units.ts";
import type {
  AcknowledgeCommand,
  Batch,
  Command,
  EditItemCommand,
  FoundCommand,
  IdentifiedCommand,
  ImportRow,
  ItemReference,
  LineRequest,
  OrderRequest,
  PlaceCommand,
  ReturnUnitsCommand,
  StockCount,
  WebhookReport,
} from "./command.ts";
import { itemDefinition, itemDefinitions, marketDefinition } from "./definition-codec.ts";
import { bytes, hash, itemName, orderFields, price, quantity, requestId, text } from "./field-codecs.ts";
import { termsChange } from "./item-terms.ts";
import { nameProblem, textProblem } from "./names.ts";
import { requestLimits } from "./request-limits.ts";
import { webhookUrl } from "./row-codecs.ts";
import { knowsRules, latestRules } from "./rules.ts";

/** The first byte of every entry. This program refuses any other version. */
const batchVersion = 2;

/** The maximum number of open sequences in one acknowledgement. */
export const openSequencesMax = 65_536;

/** The maximum number of webhooks in one report. */
const webhookReportsMax = 1_000;

/** Reused by every `encodeCommand` and `encodeBatch`. */
const scratch = new ByteWriter(4_096);

/** The flags `byId` and `bySku` say whether the reference is an id, a sku or, without either, a name. */
function itemReference(byId: number, bySku: number): Codec<ItemReference> {
  const sku = text("a sku");
  return {
    flags: byId | bySku,
    flagsOf: ({ kind }) => (kind === "id" ? byId : kind === "sku" ? bySku : 0),
    write(writer, item) {
      if (item.kind === "id") writer.varint(item.id);
      else writer.string(item.kind === "sku" ? item.sku : item.name);
    },
    read(reader, flags = 0) {
      if (flags & byId && flags & bySku) throw new DecodeError("an item reference with both an id and a sku");
      if (flags & byId) return { kind: "id", id: reader.varint() as ItemId };
      if (flags & bySku) return { kind: "sku", sku: sku.read(reader) };
      return { kind: "name", name: itemName.read(reader) };
    },
  };
}

/** A text that will be an item's title, topic or sku. It must pass the validation of definitions. */
function itemText(what: string): Codec<string> {
  return checked(text(what), (value) => {
    const problem = textProblem(value);
    return problem && `${what} ${problem}`;
  });
}

/** Sequences below `below` that are not acknowledged. They ascend. */
export const openSequences = list(varint(), 0, openSequencesMax, "a number of open sequences");

export function openProblem({ below, open }: Pick<AcknowledgeCommand, "below" | "open">): string | undefined {
  let least = 0;
  for (const sequence of open) {
    if (sequence < least || sequence >= below)
      return `open sequence ${sequence} is not between ${least - 1} and ${below}`;
    least = sequence + 1;
  }
  return undefined;
}

/**
 * Refuses versions that this program does not know: a newer program wrote the entry, and applying it under other
 * rules would diverge.
 */
export function rulesVersion(least: number): Codec<number> {
  return checked(varint<number>(), (version) =>
    version >= least && knowsRules(version)
      ? undefined
      : `unknown rules version ${version}: this program knows versions 1 to ${latestRules}`,
  );
}

const line = record<LineRequest>("a line", {
  item: itemReference(1, 4),
  quantity,
  limitMinor: optional(2, varint()),
});

const lineIndex = whole(0, requestLimits.linesPerOrder - 1, "a line");
const stock = whole(0, requestLimits.stockMax, "a stock");
const stockCount = record<StockCount>("a count", { onHand: stock, expected: varint() });

const itemTexts = record<NonNullable<EditItemCommand["texts"]>>("an item's texts", {
  name: optional(
    1,
    checked(itemName, (name) => {
      const problem = nameProblem(name);
      return problem && `a name that ${problem}`;
    }),
  ),
  title: optional(2, itemText("a title")),
  topic: optional(4, itemText("a topic")),
  sku: optional(8, itemText("a sku")),
});

const orderLines = list(line, 1, requestLimits.linesPerOrder, "a number of lines");

const placeCode = 1;
const orderRequestFields = {
  side: orderFields.side,
  shape: orderFields.shape,
  lines: orderLines,
  reference: orderFields.reference,
  customer: orderFields.customer,
};
const orderRequest = record<OrderRequest>("an order", orderRequestFields);

const oneLineIfSingle = ({ shape, lines }: Pick<PlaceCommand, "shape" | "lines">): string | undefined =>
  shape === "single" && lines.length > 1 ? "several lines in a single-line order" : undefined;

const itemEditFields = {
  priceMinor: optional(4, price),
  delta: optional(16, signed(8)),
  texts: optional(64, itemTexts),
  terms: optional(128, termsChange),
};

const importRow = union<ImportRow, "kind">("a row of an import", "kind", {
  "add-item": [2, { item: itemDefinition }],
  "edit-item": [
    17,
    {
      item: record<Extract<ItemReference, { kind: "id" }>>("an item's id", {
        kind: constant("id"),
        id: varint(),
      }),
      ...itemEditFields,
      supplied: optional(1, signed(2)),
    },
    ({ delta, supplied }) =>
      (delta === undefined) === (supplied === undefined)
        ? undefined
        : "a row of an import with only one of delta and supplied",
  ],
});

/** The rows of a part of an import, one after another. They stay encoded until they are used. */
const importRows = checked(bytes, (rows) => {
  for (const _ of decodeImportRows(rows));
  return undefined;
});

export function* decodeImportRows(rows: Uint8Array): Iterable<ImportRow> {
  for (const reader = new ByteReader(rows); reader.remaining > 0; ) yield importRow.read(reader);
}

export const { write: writeImportRow } = importRow;

/** `found` under version 1 of the rules. */
const foundUnderFirstRules = 3;

const webhookReports = list(
  record<WebhookReport>("a report on a webhook", {
    webhook: varint(),
    delivered: varint(),
    error: optional(1, text("an error")),
    isFinal: either(2, false, true),
    releases: either(4, false, true),
    accepted: either(8, false, true),
  }),
  1,
  webhookReportsMax,
  "a number of reports",
);

const holdTicks = whole(1, requestLimits.holdTicksMax, "a hold's length");
const holdUnits = whole(1, requestLimits.holdUnitsMax, "a limit on a hold's units");

/** Throws `DecodeError` for anything that `apply` cannot process. `besides` gets the codecs of what is not in the body. */
function commandCodec(besides: <T>(codec: Codec<T>) => Codec<T>): Codec<Command> {
  const id = besides(requestId);
  const ticksMax = besides(holdTicks);
  const commands = union<Command, "kind">("a command", "kind", {
    place: [placeCode, { ...orderRequestFields, id }, oneLineIfSingle],
    "add-item": [2, { item: itemDefinition, id }],
    "open-session": [4, {}],
    acknowledge: [5, { session: varint(), below: varint(), open: openSequences }, openProblem],
    tick: [6, {}],
    "change-item": [
      7,
      {
        item: itemReference(1, 128),
        priceMinor: optional(2, price),
        delta: optional(4, signed(8)),
        title: optional(16, itemText("a title")),
        topic: optional(32, itemText("a topic")),
        sku: optional(64, itemText("a sku")),
        id,
      },
    ],
    cancel: [8, { order: varint(), id }],
    "adopt-rules": [9, { version: rulesVersion(1) }],
    found: [10, { rules: rulesVersion(2), definition: marketDefinition }],
    "found-items": [11, { after: varint(), items: itemDefinitions }],
    hold: [
      12,
      {
        shape: orderFields.shape,
        lines: orderLines,
        reference: orderFields.reference,
        customer: orderFields.customer,
        ticks: holdTicks,
        hold: besides(hash),
        ticksMax,
        unitsMax: besides(holdUnits),
        id,
      },
      oneLineIfSingle,
    ],
    "confirm-hold": [13, { hold: hash, reference: orderFields.reference, id }],
    "release-hold": [14, { hold: hash, id }],
    "extend-hold": [15, { hold: hash, ticks: holdTicks, ticksMax, id }],
    "expire-holds": [16, {}],
    "return-units": [
      18,
      {
        order: varint(),
        lines: list(
          record<ReturnUnitsCommand["lines"][number]>("a returned line", { line: lineIndex, quantity }),
          1,
          requestLimits.linesPerOrder,
          "a number of lines",
        ),
        restock: either(1, false, true),
        id,
      },
      ({ lines }) =>
        new Set(lines.map(({ line }) => line)).size < lines.length
          ? "a line that is returned twice"
          : undefined,
    ],
    "edit-item": [
      17,
      {
        item: itemReference(1, 2),
        ...itemEditFields,
        count: optional(32, stockCount),
        id,
      },
      ({ delta, count }) => (delta !== undefined && count !== undefined ? "a count with a delta" : undefined),
    ],
    "stage-import": [
      23,
      { import: hash, part: varint(), rows: importRows, id },
      ({ rows }) => (rows.length === 0 ? "a part of an import without rows" : undefined),
    ],
    "commit-import": [24, { import: hash, parts: varint(), id }],
    "apply-import": [25, {}],
    "add-webhook": [30, { url: webhookUrl, id }],
    "remove-webhook": [31, { webhook: varint(), id }],
    "resume-webhook": [32, { webhook: varint(), id }],
    "forget-customer": [
      19,
      {
        customer: text("a customer"),
        orders: list(varint<OrderNumber>(), 0, requestLimits.erasedRows, "a number of orders"),
        changes: list(varint<Position>(), 0, requestLimits.erasedRows, "a number of changes"),
      },
    ],
    "report-webhooks": [33, { frontend: varint(), reports: webhookReports }],
  });
  return variants<Command>(
    "a command",
    (command) =>
      command.kind === "found" && command.rules === 1 ? foundUnderFirstRules : commands.codeOf(command),
    {
      ...commands.cases,
      [foundUnderFirstRules]: record<FoundCommand>("a market", {
        kind: constant("found"),
        rules: constant(1),
        definition: marketDefinition,
      }),
    },
  );
}

const command = commandCodec((codec) => codec);
/** For writing only. */
const body = commandCodec((codec) => ({ ...codec, write() {} }));

export const { write: writeCommand } = command;

/** Write what belongs to the body. Its hash is computed over these bytes. */
export const writeBody: (writer: ByteWriter, command: IdentifiedCommand) => void = body.write;

/** The body of the command that places this order. The request id follows it in the command. */
export function writeOrderBody(writer: ByteWriter, order: OrderRequest): void {
  writer.u8(placeCode);
  orderRequest.write(writer, order);
}

export function encodeCommand(value: Command): Uint8Array {
  scratch.reset();
  command.write(scratch, value);
  return scratch.copy();
}

/** Throws `DecodeError` unless the bytes are exactly one command. */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  const decoded = command.read(reader);
  reader.end();
  return decoded;
}

/** Build a log entry's payload from encoded commands. `at` is in Unix milliseconds. */
export function encodeBatch(at: number, commands: readonly Uint8Array[]): Uint8Array {
  scratch.reset();
  scratch.u8(batchVersion);
  scratch.varint(at);
  scratch.varint(commands.length);
  // Commands are copied once, to where they stay.
  const payload = new Uint8Array(commands.reduce((size, each) => size + each.length, scratch.length));
  payload.set(scratch.peek());
  let offset = scratch.length;
  for (const each of commands) {
    payload.set(each, offset);
    offset += each.length;
  }
  return payload;
}

/** Throws `DecodeError` unless the bytes are exactly one entry of this version. */
export function decodeBatch(bytes: Uint8Array): Batch {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  if (version !== batchVersion) throw new DecodeError(`unknown entry version ${version}`);
  const at = reader.varint();
  const count = whole(0, reader.remaining, "a number of commands").read(reader);
  const commands: Command[] = [];
  while (commands.length < count) commands.push(command.read(reader));
  reader.end();
  return { at, commands };
}
