/**
 * Policies that decide who may take the units of a sale: an admitted customer, once per admission, and the market's
 * administrators.
 */
import { choice, type ValueOf } from "../../lib/codec.ts";
import { equalHash } from "../../lib/hash128.ts";
import { type Item, indexOf, itemWithId, type Market, rowsOf } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { putRow, type Transaction } from "../../market/state/transaction.ts";
import { outOfRange, quantityRefusalFields } from "../../market/stock/stock-refusals.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import { apiKeysTable } from "../access/tables.ts";
import { holdRules } from "../holds/requests.ts";
import { type HoldRow, holdsTable } from "../holds/tables.ts";
import { policiesForTakenUnits, type TakenLine, takenLines, type UnitsToTake } from "../holds/taken-lines.ts";
import type { Admission } from "../orders/admission.ts";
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

const admissionLimit = refusal(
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
 * Returns the hold with the ids of the sales that cover the `taken` items added to `marks.sales`. late-payments.ts
 * reads these ids.
 */
export function withSaleMarks(market: Market, hold: HoldRow, taken: readonly Item[]): HoldRow {
  const added = taken.flatMap((item) => salesCoveringItem(market, item)).map(({ id }) => id);
  if (added.length === 0 || !holdRules.of(market).retakesOnlyAsHeld) return hold;
  const kept = hold.marks?.sales?.filter((id) => rowsOf(market, salesTable).get(id) !== undefined) ?? [];
  return { ...hold, marks: { ...hold.marks, sales: [...new Set([...kept, ...added])] } };
}

/** If the command has created or changed a hold, records in that hold which sales it took units from. */
function storeSaleMarks<Decision extends object>(
  transaction: Transaction,
  { lines }: UnitsToTake,
  decision: Decision,
): Decision {
  if (!("hold" in decision)) return decision;
  const marked = withSaleMarks(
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
 * Counts the sale's units in the request, minus those that an exchange returns. Returned lines count with their
 * original components.
 */
const netSaleUnitsRequested = (market: Market, sale: SaleRow, { requested, exchange }: UnitsToTake): number =>
  saleUnitsInLines(market, sale, takenLines(market, requested)) -
  countSaleUnits(market, sale, exchange?.returned ?? []);

/** Counts the units of this sale that the hold being changed already has. */
const saleUnitsAlreadyHeld = (market: Market, sale: SaleRow, { hold }: UnitsToTake): number =>
  countSaleUnits(
    market,
    sale,
    hold?.lines.map(({ id, quantity }) => lineForItem(itemWithId(market, id), quantity)) ?? [],
  );

function isAdministrator({ market, actor }: Transaction): boolean {
  if (actor?.key === undefined || actor.buyer !== undefined) return false;
  return (
    actor.key.id === 0 || rowsOf(market, apiKeysTable).get(actor.key.id)?.scopes.includes("admin") === true
  );
}

/**
 * Looks up a ticket's admission. Returns its remaining ticks (or `waiting` or `missed`), the position at which its
 * customer last used an admission, and whether that use invalidates the ticket.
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
 * Checks a request's ticket, and returns `admitted`, `kept` or the reason for refusing it. `kept` means that the
 * request changes the hold for which the admission was already used. That hold can gain units of the sale only while
 * the admission lasts.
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
 * Policies that require an admission for taking a sale's units, and mark it as used if the command succeeds. An
 * exchange that takes no more units than it returns needs none.
 */
export const {
  making: saleAdmission,
  changing: saleAdmissionOnChange,
  exchanging: saleAdmissionOnExchange,
} = policiesForTakenUnits<typeof notAdmitted | typeof admissionLimit | typeof outOfRange>({
  refusals: [notAdmitted, admissionLimit, outOfRange],
  applies: (market) => indexOf(market, salesTable).byName.size > 0,
  decide(transaction, taking, decide) {
    const { market } = transaction;
    if (isAdministrator(transaction)) return storeSaleMarks(transaction, taking, decide());
    let spent: SaleRow | undefined;
    for (const sale of new Set(taking.lines.flatMap(({ item }) => salesCoveringItem(market, item)))) {
      const requested = netSaleUnitsRequested(market, sale, taking);
      if (taking.exchange !== undefined && requested <= 0) continue;
      const grows = requested > saleUnitsAlreadyHeld(market, sale, taking);
      // With the pacing `scarcest`, units of every item are reserved for admitted buyers, so swapping items counts as
      // growing the hold.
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
    const result = storeSaleMarks(transaction, taking, decide());
    if ("reason" in result) return result;
    const position = hold?.position ?? market.position;
    const issued =
      isPresaleAdmission(spent, admission) &&
      rowsOf(market, issuedAdmissionsTable).get(spent.id, admission.lot);
    if (issued) {
      putRow(transaction, issuedAdmissionsTable, { ...issued, position });
      return result;
    }
    // Allow for a front-end's lagging clock, so that a ticket issued just after this admission was used is valid.
    const validFrom = Math.max(admission.arrival + 1, arrivalAt(market.time - clockLagMs, spent.opensAt));
    const units = saleUnitsInLines(market, spent, taking.lines);
    const use = { sale: spent.id, lot: admission.lot, rank: rankOf(admission), validFrom, units };
    putRow(transaction, usedAdmissionsTable, { ...use, position });
    return result;
  },
});
