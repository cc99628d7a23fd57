/**
 * The part of the history format (history.ts) for *linked items*: bundles and their components, variants that share a
 * product's purchase limits, and items with stock at several locations. One request may change any of them, so they are
 * checked together, as one object.
 *
 * The header's "linked" field has their initial state. An operation's "linked" field has the request, and the answer if
 * there was one.
 *
 * A history with these fields must meet three conditions: only the recorded operations change the linked items,
 * purchase limits count from the start of the recording, and a product with limits keeps its variants.
 */
import * as v from "valibot";

const optional = v.exactOptional;
const text = v.string();
const integer = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const units = v.pipe(integer, v.minValue(1), v.maxValue(1_000));
const list = <Schema extends v.GenericSchema>(schema: Schema) => v.pipe(v.array(schema), v.readonly());

/** Unit counts by location, without zeros. */
const unitsByLocationSchema = v.record(text, integer);
/** A bundle's components: how many units of each component item one unit of the bundle takes. */
const componentsSchema = v.record(text, units);
const purchaseLimitFields = { maxPerOrder: integer, maxPerCustomer: integer };
const location = { location: text, sells: v.boolean() };
const requestedLines = list(v.object({ item: text, quantity: units }));

/**
 * A line of a hold or an order. `takes` has one list for each item whose stock the line consumes. The list gives each
 * unit's location, in the sequence in which the units were taken.
 */
const line = v.object({
  item: text,
  quantity: units,
  priceMinor: integer,
  takes: v.record(text, list(text)),
});
export type Line = v.InferOutput<typeof line>;

const purchaseFields = {
  customer: text,
  lines: requestedLines,
  from: optional(list(text)),
  split: optional(v.boolean()),
};
const holdFilterFields = { customer: optional(text), item: optional(text), holds: optional(list(text)) };

const requestKindSchema = <const Kind extends string, const Entries extends v.ObjectEntries>(
  name: Kind,
  entries: Entries,
) => v.object({ kind: v.literal(name), ...entries });

const requestSchema = v.variant("kind", [
  requestKindSchema("order", purchaseFields),
  requestKindSchema("hold", { ...purchaseFields, expiresIn: integer }),
  requestKindSchema("change-hold", { hold: text, lines: requestedLines, version: optional(integer) }),
  requestKindSchema("confirm", { hold: text, version: optional(integer), totalMinor: optional(integer) }),
  requestKindSchema("release", { hold: text }),
  requestKindSchema("release-many", holdFilterFields),
  /** In a cancellation or a return, the lines list the ordered units that the customer still has. */
  requestKindSchema("cancel", { customer: text, lines: list(line) }),
  requestKindSchema("return", {
    customer: text,
    line,
    quantity: units,
    restock: v.boolean(),
    location: optional(text),
  }),
  requestKindSchema("restock", { item: text, location: text, delta: v.pipe(v.number(), v.safeInteger()) }),
  requestKindSchema("transfer", { from: text, to: text, lines: requestedLines }),
  requestKindSchema("edit", {
    item: text,
    priceMinor: optional(integer),
    uses: optional(componentsSchema),
    product: optional(v.nullable(text)),
  }),
  requestKindSchema("limit", { product: text, ...purchaseLimitFields }),
  requestKindSchema("add-location", location),
  requestKindSchema("read", { item: text }),
  requestKindSchema("read-product", { product: text }),
  requestKindSchema("read-hold", { hold: text }),
  requestKindSchema("read-holds", holdFilterFields),
]);
export type LinkedRequest = v.InferOutput<typeof requestSchema>;
export type RequestOf<Kind extends LinkedRequest["kind"]> = Extract<LinkedRequest, { kind: Kind }>;

const itemFields = { item: text, priceMinor: integer, product: optional(text), uses: componentsSchema };
const observedItemSchema = v.object({
  ...itemFields,
  quantity: integer,
  unitsSold: integer,
  free: unitsByLocationSchema,
  held: unitsByLocationSchema,
});
export type ObservedLinkedItem = v.InferOutput<typeof observedItemSchema>;

const answerSchema = v.partial(
  v.object({
    /**
     * Fields of a refusal: its reason, the item or product that caused it, the units available, and the units in other
     * buyers' holds.
     */
    reason: text,
    name: text,
    available: integer,
    held: integer,
    /** A hold's id. */
    hold: text,
    state: text,
    version: integer,
    /** The lines of a hold or a new order. */
    lines: list(line),
    items: list(observedItemSchema),
    /** The number of holds that the request released or listed. */
    holds: integer,
    /** Set if a repeated request got this answer, which shows the hold as it was then. */
    replayed: v.literal(true),
  }),
);
export type LinkedAnswer = v.InferOutput<typeof answerSchema>;

/** Whether `told` is the answer to a repeated request, and shows a hold that has changed since `first`. */
export const showsLaterHold = (told: LinkedAnswer = {}, first: LinkedAnswer = {}): boolean =>
  told.replayed === true &&
  told.hold === first.hold &&
  first.state === "active" &&
  (told.state !== "active" || (told.version ?? 0) > (first.version ?? 0));

const callSchema = v.object({ request: requestSchema, answer: optional(answerSchema) });
export type LinkedCall = v.InferOutput<typeof callSchema>;

const initialStateSchema = v.object({
  /** The stock locations, oldest first. The first is always `default`. */
  locations: list(v.object(location)),
  /** `free` is the available stock by location. An item without it is a bundle with no stock of its own. */
  items: list(v.object({ ...itemFields, free: optional(unitsByLocationSchema) })),
  limits: v.record(text, v.object(purchaseLimitFields)),
});
export type LinkedInitialState = v.InferOutput<typeof initialStateSchema>;

/**
 * Validates the "linked" field of a header or an operation. Returns an error message, or `undefined` if the field is
 * valid or absent.
 */
export function findLinkedFieldError(of: "header" | "operation", linked: unknown): string | undefined {
  if (linked === undefined) return undefined;
  const [issue] =
    v.safeParse(of === "header" ? initialStateSchema : callSchema, linked, { abortEarly: true }).issues ?? [];
  const path = ["linked", ...(issue?.path ?? []).map(({ key }) => key)].join(".");
  return issue && `"${path}" must be ${issue.expected ?? "an integer"}, not ${issue.received}`;
}
