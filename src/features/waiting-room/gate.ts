/**
 * Restricts who may order or hold the items of a running sale. A customer needs an admission from the waiting room,
 * which can be used once. The market's administrators can ask to skip the queue.
 */
import { choice, type ValueOf } from "../../lib/codec.ts";
import { equalHash } from "../../lib/hash128.ts";
import { type Item, itemWithId, type Market, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { putRow, type Transaction } from "../../market/state/transaction.ts";
import { outOfRange, quantityRefusalFields } from "../../market/stock/stock-refusals.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import { safeDefaultsSince } from "../../market/versions.ts";
import { apiKeysTable } from "../access/tables.ts";
import { holdRules } from "../holds/requests.ts";
import { type HoldRow, holdsTable } from "../holds/tables.ts";
import {
  policiesFromUnitsCheck,
  type TakenLine,
  takenLines,
  type UnitsToTake,
} from "../holds/taken-lines.ts";
import { type Admission, queueSkipped } from "../orders/admission.ts";
import { arrivalAt, clockLagMs, rankOf } from "./admission.ts";
import { isPresaleAdmission, issuedAdmissionsTable } from "./presale.ts";
import { countSaleUnits, lineForItem } from "./sale-units.ts";
import {
  admissionStatusOf,
  isPaused,
  publicSaleFields,
  type SaleRow,
  saleLimits,
  saleOfItem,
  salesTable,
  usedAdmissionsTable,
} from "./tables.ts";

const notAdmitted = refusal(
  "not-admitted",
  100,
  { sale: publicSaleFields.name, why: choice(["no-ticket", "other-customer", "waiting", "missed", "used"]) },
  ({ sale, why }) => `${sale}, ${why}`,
);

const admissionLimitRefusal = refusal(
  "admission-limit",
  234,
  { sale: publicSaleFields.name, ...quantityRefusalFields },
  ({ sale, requested, available }) => `${sale}, ${requested} of ${available}`,
);

/** Returns the running sales that include the item or one of its components. */
export function salesCoveringItem(market: Market, item: Item): readonly SaleRow[] {
  const used = (item.links?.uses ?? []).map(({ id }) => itemWithId(market, id));
  return [item, ...used].flatMap((each) => saleOfItem(market, each) ?? []);
}

/** Whether the item's free units are reserved for a sale's queue, because that sale is paused or has waiting buyers. */
export function isReservedForSaleQueue(market: Market, item: Item): boolean {
  return salesCoveringItem(market, item).some((sale) => isPaused(sale) || sale.hasQueue);
}

/**
 * Finds the sales that include any of the `taken` items, and returns the hold with their ids added to `marks.sales`.
 * late-payments.ts reads these ids.
 */
export function withSaleIds(market: Market, hold: HoldRow, taken: readonly Item[]): HoldRow {
  const added = taken.flatMap((item) => salesCoveringItem(market, item)).map(({ id }) => id);
  if (added.length === 0 || !holdRules.of(market).retakesOnlyAsHeld) return hold;
  const kept = hold.marks?.sales?.filter((id) => rowsOf(market, salesTable).get(id) !== undefined) ?? [];
  return { ...hold, marks: { ...hold.marks, sales: [...new Set([...kept, ...added])] } };
}

/** If the command has created or changed a hold, stores in that hold the ids of the sales whose items it reserves. */
function storeSaleIdsInHold<Decision extends object>(
  transaction: Transaction,
  { lines }: UnitsToTake,
  decision: Decision,
): Decision {
  if (!("hold" in decision)) return decision;
  const marked = withSaleIds(
    transaction.market,
    decision.hold as HoldRow,
    lines.map(({ item }) => item),
  );
  if (marked !== decision.hold) putRow(transaction, holdsTable, marked);
  return decision;
}

const saleUnitsInLines = (market: Market, sale: SaleRow, lines: readonly TakenLine[]): number =>
  countSaleUnits(
    market,
    sale,
    lines.map(({ item, quantity }) => lineForItem(item, quantity)),
  );

/**
 * Counts the units that the request takes from the sale's items. For an exchange, the returned units are subtracted; a
 * returned bundle counts with the components that it had when it was bought.
 */
const netSaleUnitsRequested = (market: Market, sale: SaleRow, { requested, exchange }: UnitsToTake): number =>
  saleUnitsInLines(market, sale, takenLines(market, requested)) -
  countSaleUnits(market, sale, exchange?.returned ?? []);

/** If the request changes a hold, counts the sale's units that are already in that hold. */
const saleUnitsAlreadyHeld = (market: Market, sale: SaleRow, { hold }: UnitsToTake): number =>
  countSaleUnits(
    market,
    sale,
    hold?.lines.map(({ id, quantity }) => lineForItem(itemWithId(market, id), quantity)) ?? [],
  );

function skipsQueue({ market, actor }: Transaction, { admission }: UnitsToTake): boolean {
  const isAskedFor = admission !== undefined && equalHash(admission.sale, queueSkipped.sale);
  if (!isAskedFor && market.rules.version >= safeDefaultsSince) return false;
  if (actor?.key === undefined || actor.buyer !== undefined) return false;
  return (
    actor.key.id === 0 || rowsOf(market, apiKeysTable).get(actor.key.id)?.scopes.includes("admin") === true
  );
}

/**
 * Looks up the admission of a waiting-room ticket. Returns:
 * - `standing`: the number of ticks until the admission expires, or `waiting` or `missed`.
 * - `position`: the log position at which the customer last used an admission.
 * - `isUsed`: whether this ticket is used up.
 */
function admissionStateOf(market: Market, sale: SaleRow, admission: Admission) {
  if (isPresaleAdmission(sale, admission)) {
    const { expires = 0, position } = rowsOf(market, issuedAdmissionsTable).get(sale.id, admission.lot) ?? {};
    const standing = expires > market.ticks ? expires - market.ticks : ("missed" as const);
    return { standing, position, isUsed: position !== undefined };
  }
  const use = rowsOf(market, usedAdmissionsTable).get(sale.id, admission.lot);
  return {
    standing: admissionStatusOf(sale, rankOf(admission), market.ticks),
    position: use?.position,
    isUsed: use !== undefined && admission.arrival < use.validFrom,
  };
}

/**
 * Checks a request's waiting-room ticket. Returns one of:
 * - `admitted`: the ticket has a valid, unused admission.
 * - `kept`: the admission was already used for the hold that this request changes. Adding units to that hold (`grows`)
 *   is allowed only until the admission expires.
 * - the reason for refusing the request.
 */
function admissionVerdict(
  market: Market,
  sale: SaleRow,
  { admission, customer, hold }: UnitsToTake,
  grows: boolean,
): ValueOf<typeof notAdmitted>["why"] | "admitted" | "kept" {
  if (admission === undefined || !equalHash(admission.sale, sale.nonce)) return "no-ticket";
  if (!isSameCustomer(customer, admission.customer)) return "other-customer";
  const { standing, position, isUsed } = admissionStateOf(market, sale, admission);
  if (hold !== undefined && position === hold.position && (!grows || typeof standing === "number"))
    return "kept";
  if (isUsed) return "used";
  return typeof standing === "number" ? "admitted" : standing;
}

/**
 * The checks that run when a command takes units of a sale: for a new order or hold, a changed hold, and an exchange.
 * They require an admission from the waiting room, and mark it as used if the command succeeds. An exchange needs no
 * admission if it takes no more units than it returns.
 */
export const {
  making: saleAdmission,
  changing: saleAdmissionOnChange,
  exchanging: saleAdmissionOnExchange,
} = policiesFromUnitsCheck<typeof notAdmitted | typeof admissionLimitRefusal | typeof outOfRange>({
  refusals: [notAdmitted, admissionLimitRefusal, outOfRange],
  applies: (market) => tableIndexOf(market, salesTable).byName.size > 0,
  decide(transaction, taking, decide) {
    const { market } = transaction;
    if (skipsQueue(transaction, taking)) return storeSaleIdsInHold(transaction, taking, decide());
    let spent: SaleRow | undefined;
    for (const sale of new Set(taking.lines.flatMap(({ item }) => salesCoveringItem(market, item)))) {
      const requested = netSaleUnitsRequested(market, sale, taking);
      if (taking.exchange !== undefined && requested <= 0) continue;
      const grows = requested > saleUnitsAlreadyHeld(market, sale, taking);
      // With `pacing` set to `scarcest`, units of every item are counted for admitted buyers. So swapping one item in
      // a hold for another is treated like adding units.
      const why = admissionVerdict(market, sale, taking, grows || sale.pacing === "scarcest");
      if (why === "admitted") spent = sale;
      else if (why !== "kept") return { reason: "not-admitted", sale: sale.name, why };
      const { unitsPerBuyer: available = Number.POSITIVE_INFINITY } = sale;
      if (grows && requested > available)
        return { reason: "admission-limit", sale: sale.name, requested, available };
    }
    const { admission, hold } = taking;
    if (spent === undefined || admission === undefined) return decide();
    if (rowsOf(market, usedAdmissionsTable).size >= saleLimits.uses)
      return { reason: "out-of-range", what: "the number of customers" };
    const result = storeSaleIdsInHold(transaction, taking, decide());
    if ("reason" in result) return result;
    const position = hold?.position ?? market.position;
    const issued =
      isPresaleAdmission(spent, admission) &&
      rowsOf(market, issuedAdmissionsTable).get(spent.id, admission.lot);
    if (issued) {
      putRow(transaction, issuedAdmissionsTable, { ...issued, position });
      return result;
    }
    // From now on, this customer's tickets are valid only if they were issued at `validFrom` or later. Subtract
    // `clockLagMs`, so that a new ticket from a front-end with a slow clock is still accepted.
    const validFrom = Math.max(admission.arrival + 1, arrivalAt(market.time - clockLagMs, spent.opensAt));
    const units = saleUnitsInLines(market, spent, taking.lines);
    const use = { sale: spent.id, lot: admission.lot, rank: rankOf(admission), validFrom, units };
    putRow(transaction, usedAdmissionsTable, { ...use, position });
    return result;
  },
});
