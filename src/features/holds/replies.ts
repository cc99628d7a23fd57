/** The replies, refusals and change-feed records of the hold commands. */

import { optional, varint } from "../../lib/codec.ts";
import { formatHash, type Hash128 } from "../../lib/hash128.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { type AnyChange, type ChangeKind, change } from "../../market/changes/change.ts";
import { basketForApi } from "../../market/changes/order-for-api.ts";
import type { Renderer } from "../../market/changes/renderer.ts";
import type { StockMovement } from "../../market/items/item-stock.ts";
import { extendedRefusal, refusal, reply } from "../../market/state/reply.ts";
import { quantityRefusalFields } from "../../market/stock/stock-refusals.ts";
import { lineStockMovements, orderLines } from "../../market/tables/order-line.ts";
import { text } from "../../market/values/field-codecs.ts";
import { metadataForApi } from "../../market/values/metadata.ts";
import { type HoldRow, heldUntil, holdRow, holdVersion } from "./tables.ts";

/** Builds a hold as the API shows it. */
export function holdForApi(hold: HoldRow, renderer: Renderer) {
  const { end, marks } = hold;
  // Spreading these fields would be slower.
  const { lines, name, quantity, price, total, totalMinor, currency, reference, customer, at } = basketForApi(
    hold,
    renderer,
  );
  return {
    id: formatHash(hold.hold),
    status: end?.how ?? ("active" as const),
    version: holdVersion(hold),
    lines,
    name,
    quantity,
    price,
    total,
    totalMinor,
    currency,
    reference,
    customer,
    at,
    expiresAt: new Date(heldUntil(hold)).toISOString(),
    endedAt: end && new Date(end.at).toISOString(),
    order: end?.order,
    offer: marks?.isOffer,
    settled: marks?.isSettled,
    refundDue: marks?.refundCause !== undefined || undefined,
    metadata: metadataForApi(marks?.metadata),
  };
}

export const renderHoldChange = ({ hold }: { readonly hold: HoldRow }, renderer: Renderer) => ({
  number: hold.position,
  details: { hold: holdForApi(hold, renderer) },
});

/**
 * Declares a kind of change-feed record about a hold. `sign` is 1 if the change reserves the hold's units, -1 if it
 * frees them, and 0 if no stock moves. Confirming a hold counts as freeing its units, because the new order's own
 * record then takes them.
 */
export const defineHoldChange = <const Kind extends string>(kind: Kind, code: number, sign: number) =>
  change({
    kind,
    code,
    fields: { hold: holdRow },
    personal: "hold",
    stockMovements: ({ hold }) => (sign === 0 ? [] : lineStockMovements(hold.lines, -sign, sign)),
    show: renderHoldChange,
    confirmedHold: ({ hold }) => (hold.end?.how === "confirmed" ? formatHash(hold.hold) : undefined),
  });

/** A hold's lines or metadata were changed. `before` lists its previous lines. */
export const holdRevisedChange = change({
  kind: "hold-changed",
  code: 53,
  fields: { hold: holdRow, before: orderLines },
  personal: "hold",
  stockMovements: ({ hold, before }) =>
    netStockMovements([...lineStockMovements(before, 1, -1), ...lineStockMovements(hold.lines, -1, 1)]),
  show: renderHoldChange,
});

/** Sums the movements into one for each item and location whose stock has changed. */
function netStockMovements(movements: readonly StockMovement[]): readonly StockMovement[] {
  const sums = new Map<string, StockMovement>();
  for (const movement of movements) {
    const key = `${movement.id} ${movement.location ?? ""}`;
    const { quantity = 0, held = 0 } = sums.get(key) ?? {};
    sums.set(key, { ...movement, quantity: quantity + movement.quantity, held: held + movement.held });
  }
  return [...sums.values()].filter(({ quantity, held }) => quantity !== 0 || held !== 0);
}

export const holdMade = defineHoldChange("hold-made", 4, 1);
export const holdExtended = defineHoldChange("hold-extended", 5, 0);

/**
 * Indexes a kind of change by hold id, so that a hold and its payments can be found in the journal after the hold has
 * left memory.
 */
export const keyedByHold = <T extends { readonly hold: HoldRow }, Details>(
  kind: ChangeKind<T, Details>,
): ChangeKind<T, Details> => ({
  ...kind,
  key: ({ hold }) => hold.hold,
});

export const holdEnded = keyedByHold(defineHoldChange("hold-ended", 6, -1));

/**
 * Names a hold in log output. Only the start of the id is shown, because anyone who knows the full id can confirm the
 * hold.
 */
export const describeHold = (id: Hash128): string => `hold ${formatHash(id).slice(0, 8)}`;

/**
 * The reply to `release-holds`. `remaining` is the number of matching holds that are still active and need another
 * command.
 */
export const releasedReply = reply({
  kind: "holds-released",
  code: 53,
  fields: { released: varint(), remaining: varint() },
  remembered: "reply",
  describe: ({ released, remaining }) => `${released} released, ${remaining} remain`,
});

/** The hold differs from what the client expected. The refusal carries the hold's current values. */
export const holdChanged = extendedRefusal(
  refusal(
    "hold-changed",
    58,
    { version: varint(), totalMinor: varint() },
    ({ version, totalMinor }) => `version ${version}, total ${totalMinor}`,
  ),
  201,
  { grandTotalMinor: optional(1, varint()) },
);

/** The reply when a hold was made, changed, extended or released. */
export const holdReply = reply({
  kind: "hold",
  code: 11,
  fields: { hold: holdRow },
  remembered: "reply",
  personal: "hold",
  describe: ({ hold }) => `${describeHold(hold.hold)}, ${hold.end?.how ?? `until tick ${hold.expires}`}`,
});

/** Refuses a hold or an extension that is too long. `ticks` is the longest duration from now that is allowed. */
export const holdTooLong = refusal(
  "hold-too-long",
  16,
  { ticks: varint() },
  ({ ticks }) => `the hold may last at most ${ticks} s from now`,
);

/**
 * Refuses to add units to a hold, because they would be held for longer than this client is allowed. `ticks` is the
 * allowed duration.
 */
export const holdCannotGrow = refusal(
  "hold-cannot-grow",
  161,
  { ticks: varint() },
  ({ ticks }) => `units can be added only to a hold that expires within ${ticks} s`,
);

export const refundRefusal = refusal("refund-due", 120, { cause: text("a reason") }, ({ cause }) => cause);

export const holdLimitRefusals = [
  /** The market has reached its limit on holds, or another hold has this id. */
  refusal("too-many-holds", 11, {}),
  holdTooLong,
  /** The hold has too many units, summed over all its lines. */
  refusal(
    "hold-too-large",
    22,
    quantityRefusalFields,
    ({ requested, available }) => `${requested} units, ${available} at most`,
  ),
] as const;

export const inactiveHoldRefusals = [
  /** There is no such hold, or it ended long ago. */
  refusal("hold-not-found", 12, {}),
  refusal("hold-expired", 13, {}),
  refusal("hold-released", 14, {}),
  refusal("hold-confirmed", 15, { order: varint<OrderNumber>() }, ({ order }) => `${order}`),
] as const;

/**
 * Returns the hold that a journal record is about, if any. The result omits the extra `payment` field that the record
 * of a refused payment has.
 */
export function holdFromJournalChange({
  hold,
}: AnyChange & { readonly hold?: HoldRow & { readonly payment?: string } }): HoldRow | undefined {
  if (hold === undefined) return undefined;
  const { payment: _, ...row } = hold;
  return row;
}
