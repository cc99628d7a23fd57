/**
 * The part of the history format (history.ts) for *linked items*: bundles and their components, variants that share a
 * product's purchase limits, and items with stock at several locations. One request may change any of them, so they are
 * checked together, as one object.
 *
 * The header's "linked" field has their initial state. It asserts that only the recorded operations change them, that
 * purchase limits count from the start of the recording, and that a product with limits keeps its variants. An
 * operation's "linked" field has the request, and the answer if there was one.
 */
import * as v from "valibot";

const optional = v.exactOptional;
const text = v.string();
const integer = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const units = v.pipe(integer, v.minValue(1), v.maxValue(1_000));
const list = <Schema extends v.GenericSchema>(schema: Schema) => v.pipe(v.array(schema), v.readonly());

/** Unit counts by location, without zeros. */
const counts = v.record(text, integer);
/** A bundle's components: how many units of each component item one unit of the bundle takes. */
const uses = v.record(text, units);
const limits = { maxPerOrder: integer, maxPerCustomer: integer };
const location = { location: text, sells: v.boolean() };
const requestedLines = list(v.object({ item: text, quantity: units }));

/**
 * A line of a hold or an order. `takes` maps each item whose stock the line consumes to the location of every unit
 * taken, in the sequence of taking.
 */
const line = v.object({
  item: text,
  quantity: units,
  priceMinor: integer,
  takes: v.record(text, list(text)),
});
export type Line = v.InferOutput<typeof line>;

const purchase = {
  customer: text,
  lines: requestedLines,
  from: optional(list(text)),
  split: optional(v.boolean()),
};
const holdFilter = { customer: optional(text), item: optional(text), holds: optional(list(text)) };

const kind = <const Kind extends string, const Entries extends v.ObjectEntries>(
  name: Kind,
  entries: Entries,
) => v.object({ kind: v.literal(name), ...entries });

const request = v.variant("kind", [
  kind("order", purchase),
  kind("hold", { ...purchase, expiresIn: integer }),
  kind("change-hold", { hold: text, lines: requestedLines, version: optional(integer) }),
  kind("confirm", { hold: text, version: optional(integer), totalMinor: optional(integer) }),
  kind("release", { hold: text }),
  kind("release-many", holdFilter),
  /** In a cancellation or a return, the lines list the ordered units that the customer still has. */
  kind("cancel", { customer: text, lines: list(line) }),
  kind("return", { customer: text, line, quantity: units, restock: v.boolean(), location: optional(text) }),
  kind("restock", { item: text, location: text, delta: v.pipe(v.number(), v.safeInteger()) }),
  kind("transfer", { from: text, to: text, lines: requestedLines }),
  kind("edit", {
    item: text,
    priceMinor: optional(integer),
    uses: optional(uses),
    product: optional(v.nullable(text)),
  }),
  kind("limit", { product: text, ...limits }),
  kind("add-location", location),
  kind("read", { item: text }),
  kind("read-product", { product: text }),
  kind("read-hold", { hold: text }),
  kind("read-holds", holdFilter),
]);
export type LinkedRequest = v.InferOutput<typeof request>;
export type RequestOf<Kind extends LinkedRequest["kind"]> = Extract<LinkedRequest, { kind: Kind }>;

const itemFacts = { item: text, priceMinor: integer, product: optional(text), uses };
const shownItem = v.object({
  ...itemFacts,
  quantity: integer,
  unitsSold: integer,
  free: counts,
  held: counts,
});
export type ShownItem = v.InferOutput<typeof shownItem>;

const answer = v.partial(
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
    items: list(shownItem),
    /** How many holds were released, or are listed. */
    holds: integer,
  }),
);
export type LinkedAnswer = v.InferOutput<typeof answer>;

const call = v.object({ request, answer: optional(answer) });
export type LinkedCall = v.InferOutput<typeof call>;

const start = v.object({
  /** The stock locations, oldest first. The first is always `default`. */
  locations: list(v.object(location)),
  /** `free` is the available stock by location. An item without it is a bundle with no stock of its own. */
  items: list(v.object({ ...itemFacts, free: optional(counts) })),
  limits: v.record(text, v.object(limits)),
});
export type LinkedInitialState = v.InferOutput<typeof start>;

/**
 * Validates the "linked" field of a header or an operation. Returns an error message, or `undefined` if the field is
 * valid or absent.
 */
export function linkedFault(of: "header" | "operation", linked: unknown): string | undefined {
  if (linked === undefined) return undefined;
  const [issue] = v.safeParse(of === "header" ? start : call, linked, { abortEarly: true }).issues ?? [];
  const path = ["linked", ...(issue?.path ?? []).map(({ key }) => key)].join(".");
  return issue && `"${path}" must be ${issue.expected ?? "an integer"}, not ${issue.received}`;
}
