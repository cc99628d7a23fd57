/** Which changes a webhook gets, and which of them must stay in sequence. */
import type { JournalChange } from "../../../app/schema.ts";
import type { WebhookOptions } from "../../../features/webhooks/tables.ts";
import { formatHash } from "../../../lib/hash128.ts";
import type { RenderedChange } from "../../http/pages/render-change-page.ts";

/** What each kind of change belongs to. The feed never shows a `hidden` kind. */
const subjects: Readonly<
  Record<JournalChange["kind"] | "change-carried", "hold" | "order" | "market" | "hidden">
> = {
  "hold-made": "hold",
  "hold-changed": "hold",
  "hold-extended": "hold",
  "hold-ended": "hold",
  "hold-offered": "hold",
  "hold-retaken": "hold",
  "refund-due": "hold",
  "payment-refused": "hold",
  "payment-doubted": "hold",
  "order-placed": "order",
  "order-cancelled": "order",
  "order-fulfilled": "order",
  "order-refunded": "order",
  "order-changed": "order",
  "fulfillment-cancelled": "order",
  "tracking-changed": "order",
  "refund-reversed": "order",
  "payment-changed": "order",
  "purchase-settled": "order",
  "money-moved": "order",
  "book-changed": "order",
  "units-returned": "order",
  "change-carried": "order",
  "item-added": "market",
  "item-changed": "market",
  "item-restocked": "market",
  "units-written-off": "market",
  "units-rebooked": "market",
  "units-transferred": "market",
  "location-added": "market",
  "product-changed": "market",
  "sale-changed": "market",
  "waiting-list-joined": "market",
  "waiting-list-left": "market",
  "waiting-list-changed": "market",
  "offers-changed": "market",
  "key-added": "market",
  "key-changed": "market",
  "access-changed": "market",
  "customer-erased": "market",
  acted: "hidden",
  "payment-erased": "hidden",
  "payout-recorded": "hidden",
  "book-copied": "hidden",
  "refused-payment-indexed": "hidden",
  "order-left-unpaid": "hidden",
  "payment-implied": "hidden",
  "payout-prompted": "hidden",
  "refund-corrected": "hidden",
  "cancellation-refunded": "hidden",
};

/** Whether the change with this id belongs to no hold and no order. An id is a kind between numbers. */
export const isInMarketSequence = (id: string): boolean =>
  Reflect.get(subjects, id.replace(/^\d+-|(-\d+)+$/g, "")) === "market";

/** An event's type is its change's kind, with a full stop for the last hyphen. */
export const eventType = (kind: string): string => kind.replace(/-(?=[^-]*$)/, ".");

export const eventTypes: readonly string[] = Object.entries(subjects).flatMap(([kind, subject]) =>
  subject === "hidden" ? [] : eventType(kind),
);

/** The number of the order that a change belongs to. A hold has one once it is confirmed. */
export function orderOfChange({ change, number }: RenderedChange): number | undefined {
  if ("hold" in change) return change.hold.end?.order;
  return subjects[change.kind] === "order" ? number : undefined;
}

type TypeFilter = Pick<WebhookOptions, "types" | "excludeTypes">;

/** `own` lists the types that one change counts as. An erasure passes unless it is excluded. */
function passesFilter({ types, excludeTypes = [] }: TypeFilter, own: readonly string[]): boolean {
  if (own.some((type) => excludeTypes.includes(type))) return false;
  return types === undefined || own.some((type) => type === "customer.erased" || types.includes(type));
}

/**
 * Whether a webhook gets this change. After a restore, a carried refund may be all that the receiver ever hears of that
 * refund, so `change.carried` also counts as its original's type.
 */
export const isWanted = (options: WebhookOptions, { kind, change }: RenderedChange): boolean =>
  passesFilter(options, [kind, change.kind].map(eventType));

/** The types that a webhook gets. Those that it names come first. */
export const wantedTypes = (filter: TypeFilter): readonly string[] =>
  [...new Set([...(filter.types ?? []), ...eventTypes])].filter((type) => passesFilter(filter, [type]));

/**
 * Names the sequences of a change. It is sent only when the earlier changes in each of them are settled. A confirmation
 * joins its hold's sequence to its order's.
 */
export function sequencesOf(
  { concurrency }: WebhookOptions,
  { row, change, number }: RenderedChange,
): readonly string[] {
  if (concurrency === undefined || subjects[change.kind] === "market") return ["market"];
  if ("hold" in change) {
    const { hold, end } = change.hold;
    return [formatHash(hold), ...(end?.order === undefined ? [] : [`${end.order}`])];
  }
  if (change.kind !== "order-placed") return [`${number}`];
  const holds = row.changes.flatMap((other) =>
    "hold" in other && other.hold.end?.order === number ? formatHash(other.hold.hold) : [],
  );
  return [`${number}`, ...holds];
}

/** An exchange's new order also waits for the order that it replaces, but does not hold up that order's later changes. */
export function awaitedSequencesOf(
  { concurrency }: WebhookOptions,
  { change }: RenderedChange,
): readonly string[] {
  const exchange = change.kind === "order-placed" ? change.order.details?.exchange : undefined;
  return exchange === undefined || concurrency === undefined ? [] : [`${exchange.of}`];
}
