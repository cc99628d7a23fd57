/** Parses one line of a recorded history. Returns the operation, the header, or what is wrong with the line. */
import { type HistoryHeader, type HoldState, itemRefusalReasons, type Operation } from "./history.ts";
import { findLinkedFieldError } from "./linked-history.ts";

export type ParsedLine =
  | { readonly kind: "operation"; readonly operation: Operation }
  | { readonly kind: "header"; readonly header: HistoryHeader }
  | { readonly kind: "bad"; readonly reason: string };

type Fields = { readonly [name: string]: unknown };

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/**
 * Integers above 2^53 are accepted too, because times in nanoseconds can be that large. Rounding never reverses their
 * order.
 */
function isNonNegativeInteger(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value) && value >= 0;
}

type FieldType = readonly [accepts: (value: unknown) => boolean, description: string];
type FieldTypes = readonly (readonly [name: string, kind: FieldType])[];

const nonNegativeIntegerType: FieldType = [isNonNegativeInteger, "a non-negative integer"];
const signedIntegerType: FieldType = [Number.isSafeInteger, "an integer"];
const stringType: FieldType = [(value) => typeof value === "string", "a string"];
const booleanType: FieldType = [(value) => typeof value === "boolean", "true or false"];
const itemValueFields: FieldTypes = [
  ["quantity", signedIntegerType],
  ["volume", signedIntegerType],
  ["priceMinor", signedIntegerType],
];

const holdStates: readonly unknown[] = ["active", "confirmed", "released", "expired"] satisfies HoldState[];

/** Fields of an operation that may be absent. */
const optionalFields: FieldTypes = [
  ["position", nonNegativeIntegerType],
  ["number", nonNegativeIntegerType],
  ["quantity", nonNegativeIntegerType],
  ["priceMinor", nonNegativeIntegerType],
  ["item", stringType],
  ["key", stringType],
  ["reason", stringType],
  ["side", [(side) => side === "buy" || side === "sell", "buy or sell"]],
  ["delta", signedIntegerType],
  ["cancelled", booleanType],
  ["hold", stringType],
  ["expiresIn", nonNegativeIntegerType],
  ["state", [(state) => holdStates.includes(state), "active, confirmed, released or expired"]],
];

/**
 * How to validate the fields that are arrays. `each` names an entry in error messages, `needs` lists an entry's
 * required fields, and `kinds` gives the types of all its fields.
 */
const arrayFieldRules = {
  rows: { each: "row", needs: ["item"], kinds: [["item", stringType], ...itemValueFields] },
  lines: {
    each: "line",
    needs: ["item", "quantity"],
    kinds: [
      ["item", stringType],
      ["quantity", [(quantity) => isNonNegativeInteger(quantity) && quantity > 0, "a positive integer"]],
      ["priceMinor", nonNegativeIntegerType],
      ["limitMinor", nonNegativeIntegerType],
    ],
  },
  initial: {
    each: "item",
    needs: ["item", "quantity", "volume"],
    kinds: [
      ["item", stringType],
      ["quantity", nonNegativeIntegerType],
      ["volume", nonNegativeIntegerType],
      ["priceMinor", nonNegativeIntegerType],
    ],
  },
} as const satisfies Record<string, { each: string; needs: readonly string[]; kinds: FieldTypes }>;

/** Returns an error message for the first field with a wrong type, or `undefined` if there is none. */
function findFieldTypeError(fields: Fields, kinds: FieldTypes, where = ""): string | undefined {
  for (const [name, [accepts, description]] of kinds) {
    if (fields[name] !== undefined && !accepts(fields[name]))
      return `${where}"${name}" must be ${description}`;
  }
  return undefined;
}

function findObjectFieldError(fields: Fields, name: string, kinds: FieldTypes): string | undefined {
  const inner = fields[name];
  if (inner === undefined) return undefined;
  return isObject(inner) ? findFieldTypeError(inner, kinds, `"${name}": `) : `"${name}" must be an object`;
}

function findArrayFieldError(fields: Fields, name: keyof typeof arrayFieldRules): string | undefined {
  const entries = fields[name];
  if (entries === undefined) return undefined;
  if (!Array.isArray(entries)) return `"${name}" must be a list`;
  const { each, needs, kinds } = arrayFieldRules[name];
  for (const entry of entries as readonly unknown[]) {
    const missing = isObject(entry) ? needs.find((need) => entry[need] === undefined) : needs[0];
    if (missing !== undefined) return `"${name}" needs each ${each}'s "${missing}"`;
    const fault = findFieldTypeError(entry as Fields, kinds, `"${name}": `);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

/** The first error in the fields that all operations have, or `undefined`. */
function findCommonFieldError({ client, start, end, status }: Fields): string | undefined {
  if (!isNonNegativeInteger(client)) return `"client" must be a non-negative integer`;
  if (!isNonNegativeInteger(start)) return `"start" must be a non-negative integer (nanoseconds)`;
  if (end !== null && !isNonNegativeInteger(end))
    return `"end" must be a non-negative integer (nanoseconds), or null`;
  if (end !== null && end < start) return `"end" is before "start"`;
  if (status !== null && !isNonNegativeInteger(status))
    return `"status" must be a non-negative integer or null`;
  return status !== null && end === null ? `a "status" without an "end"` : undefined;
}

const operationNames = new Map<unknown, string>([
  ["order", "an order"],
  ["cancel", "a cancellation"],
  ["return", "a return"],
  ["change", "a change"],
  ["read", "a read"],
  ["query", "a query"],
  ["list", "a list"],
  ["hold", "a hold"],
  ["extend-hold", "an extension"],
  ["confirm-hold", "a confirmation"],
  ["release-hold", "a release"],
  ["query-hold", "a query of a hold"],
  ["change-linked", "a change of linked items"],
  ["read-linked", "a read of linked items"],
] satisfies [Operation["op"], string][]);

/** The first error in the fields that this kind of operation needs, or `undefined`. */
function findOperationKindError(line: Fields, positions: boolean): string | undefined {
  const { op, status, item, lines, rows, quantity, reason } = line;
  const subject = operationNames.get(op);
  if (subject === undefined) return `"op" must be one of ${[...operationNames.keys()].join(", ")}`;
  const isOfOrder = op === "order" || op === "cancel";
  const isOfHold = String(op).endsWith("hold");
  if (rows !== undefined && op !== "list") return `only a list has "rows"`;
  if (lines !== undefined) {
    if (!isOfOrder && !isOfHold && op !== "query") return `only an order or a hold has "lines"`;
    const items = (lines as readonly Fields[]).map((one) => one.item);
    if (items.length === 0) return `"lines" must be a list of one line or more`;
    if (item === undefined && itemRefusalReasons.includes(reason))
      return `an order refused for ${reason} needs its "item"`;
    if (item !== undefined && !items.includes(item)) return `"item" must be one of the items of "lines"`;
  } else if (String(op).endsWith("linked")) {
    if (line.linked === undefined) return `${subject} needs "linked"`;
  } else if (item === undefined && !["query", "query-hold", "list"].includes(String(op)))
    return `${subject} needs its "item"`;
  if (isOfOrder && line.side === undefined) return `${subject} needs its "side"`;
  const isFound = op !== "query-hold" || status === 200;
  if (
    (isOfOrder || op === "return" || (isOfHold && isFound)) &&
    lines === undefined &&
    !(Number(quantity) > 0)
  )
    return `${subject} needs its "quantity", from 1`;
  if (isOfHold && line.hold === undefined && (op !== "hold" || status === 200))
    return `${subject} needs the id of the "hold"`;
  if ((op === "hold" || op === "extend-hold") && line.expiresIn === undefined)
    return `${subject} needs "expiresIn"`;
  if (op === "query-hold" && status === 200 && line.state === undefined)
    return `${subject} needs its "state"`;
  const isPlacing = op === "order" || op === "confirm-hold";
  const isNumbered = op === "cancel" || op === "query" || (isPlacing && status === 200);
  if (isNumbered && line.number === undefined) return `${subject} needs its "number"`;
  const needsNone = op === "query" || op === "query-hold" || (op === "list" && rows === undefined);
  const isPlaced = status === 200 && !needsNone;
  if (!positions || !isPlaced || line.position !== undefined) return undefined;
  return `${op === "list" ? `a list with "rows"` : `${subject} that was answered`} needs its "position"`;
}

function parseHeader(line: Fields): ParsedLine {
  const fault =
    findFieldTypeError(line, [
      ["complete", booleanType],
      ["positions", booleanType],
    ]) ??
    findObjectFieldError(line, "rules", [
      ["maxQuantity", nonNegativeIntegerType],
      ["maxPerOrder", nonNegativeIntegerType],
      ["cancellationsNeedRoom", booleanType],
    ]) ??
    findArrayFieldError(line, "initial") ??
    findLinkedFieldError("header", line.linked);
  if (fault !== undefined) return { kind: "bad", reason: fault };
  const { complete, positions, rules, initial, linked } = line;
  const header = {
    complete,
    ...(positions === false && { positions }),
    ...(rules !== undefined && { rules }),
    ...(initial !== undefined && { initial }),
    ...(linked !== undefined && { linked }),
  };
  return { kind: "header", header: header as HistoryHeader };
}

function withoutNulls(fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, field]) => field !== null));
}

/**
 * Parses and validates one line of a history. Pass `positions` as false if the header says that operations have no log
 * positions.
 */
export function parseHistoryLine(written: string, positions = true): ParsedLine {
  let line: unknown;
  try {
    line = JSON.parse(written);
  } catch {
    return { kind: "bad", reason: "not JSON" };
  }
  if (!isObject(line)) return { kind: "bad", reason: "not an object" };
  // `null` stands for an absent field. Removing such fields costs time, so it is done only for lines that contain
  // `null`.
  if (written.includes("null")) {
    const { end, status, value: inner } = line;
    const isShown = isObject(inner) && { value: withoutNulls(inner) };
    line = { ...withoutNulls(line), ...isShown, ...("end" in line && { end, status }) };
  }
  const fields = line as Fields;
  if ("complete" in fields) return parseHeader(fields);
  const fault =
    findCommonFieldError(fields) ??
    findFieldTypeError(fields, optionalFields) ??
    findObjectFieldError(fields, "value", itemValueFields) ??
    findArrayFieldError(fields, "rows") ??
    findArrayFieldError(fields, "lines") ??
    findLinkedFieldError("operation", fields.linked) ??
    findOperationKindError(fields, positions);
  if (fault !== undefined) return { kind: "bad", reason: fault };
  return { kind: "operation", operation: fields as unknown as Operation };
}
