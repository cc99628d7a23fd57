/**
 * Checks that the market accepts and refuses purchases as the shopkeeper intended: by the items' prices, purchase
 * limits, sale dates and waiting rooms.
 */
import type { Command } from "../../src/app/schema.ts";
import { arrivalMax } from "../../src/features/orders/admission.ts";
import type { OrderLine } from "../../src/market/tables/order-line.ts";
import {
  type Catalog,
  type Item,
  type ItemOrProduct,
  isSameName,
  itemAndItsProduct,
  itemById,
  limitingComponents,
  limitingItemsAndProducts,
  resolveItemReference,
} from "./catalog.ts";
import { type Model, type Purchase, purchasesByCustomer, type Sale } from "./model.ts";

export interface UnitAcquisition {
  readonly how: "a request" | "an offer" | "a late payment";
  readonly command: Command;
  /** The hold or order after the command, including the units that it has just gained. */
  readonly purchase: Purchase;
  /** The units that the command has added to the hold or order, as order lines. */
  readonly added: readonly OrderLine[];
}

/**
 * Returns the violations that `check` finds. While an import is being applied, a purchase may follow the old or the new
 * item definitions, so only violations of both are returned.
 */
export function violationsInBothCatalogs(
  { catalog, former }: Model,
  check: (catalog: Catalog) => Iterable<string>,
): string[] {
  return [...check(catalog)].filter(
    (fault) => !former || [...check([...former, ...catalog.slice(former.length)])].includes(fault),
  );
}

/**
 * Counts the units in `lines` whose item satisfies `matches`. A bundle's component counts only if its purchase limits
 * applied to the bundle at the time of purchase.
 */
function countMatchingUnits(
  catalog: Catalog,
  lines: readonly OrderLine[],
  matches: (item: Item) => boolean,
): number {
  let sum = 0;
  for (const { id, quantity, uses = [] } of lines) {
    const inside = uses.filter((use) => use.covered && matches(itemById(catalog, use.id)));
    sum +=
      quantity *
      (inside.reduce((all, { units }) => all + units, 0) || Number(matches(itemById(catalog, id))));
  }
  return sum;
}

/**
 * Counts a customer's held and bought units of an item or product: all of them, and those taken since its purchase
 * limit began to apply.
 */
function countCustomerUnits(model: Model, catalog: Catalog, goods: ItemOrProduct, customer: string) {
  const owned = { all: 0, underLimit: 0 };
  for (const { lines, takenAt } of purchasesByCustomer(model, customer)) {
    const belongs = (item: Item) => itemAndItsProduct(item).includes(goods);
    const starts = (item: Item) => (goods === item ? [goods.limitedAt] : [goods.limitedAt, item.joinedAt]);
    owned.all += countMatchingUnits(catalog, lines, belongs);
    owned.underLimit += countMatchingUnits(
      catalog,
      lines,
      (item) => belongs(item) && starts(item).every((start) => start !== undefined && start <= takenAt),
    );
  }
  return owned;
}

/**
 * Returns whether the purchase may take units of this sale. If it needs a queue ticket and has a valid one, marks that
 * ticket as used.
 */
function consumeAdmission({ tick }: Model, sale: Sale, { how, command, purchase }: UnitAcquisition): boolean {
  if (how !== "a request") return purchase.sales.has(sale.id) || !(sale.hasQueue || sale.isPaused);
  const ticket = "admission" in command ? command.admission : undefined;
  if (ticket?.sale.join() !== sale.nonce.join() || !isSameName(purchase.customer, ticket.customer))
    return false;
  if (command.kind === "change-hold" && purchase.sales.has(sale.id)) return true;
  const { lot, arrival } = ticket;
  if (arrival === arrivalMax)
    return tick <= (sale.issuedUntil.get(lot) ?? -1) && sale.issuedUntil.delete(lot);
  if (tick > (sale.admittedUntil[arrival] ?? -1) || sale.spent.has(`${lot} ${arrival}`)) return false;
  sale.spent.add(`${lot} ${arrival}`);
  return true;
}

/**
 * Whether this is an exchange that takes no more units of the sale's items than it returns, and so needs no admission.
 * In these tests, an exchange always returns one unit of the order's first line.
 */
function isEvenExchange(
  { orders }: Model,
  catalog: Catalog,
  sale: Sale,
  { command, added }: UnitAcquisition,
): boolean {
  const returned = command.kind === "exchange" ? orders[command.order]?.lines[0] : undefined;
  if (returned === undefined) return false;
  const isOfSale = ({ id }: { readonly id: number }) => catalog[id - 1]?.sales.has(sale.id) === true;
  const used = (returned.uses ?? []).filter(isOfSale).reduce((sum, { units }) => sum + units, 0);
  const taken = added.filter(isOfSale).reduce((sum, { quantity }) => sum + quantity, 0);
  return taken > 0 && taken <= Math.max(used, Number(isOfSale(returned)));
}

/**
 * Returns an upper bound on the units that an exchange gives back. In these tests, an exchange returns one unit of the
 * order's first line. If that is a bundle, its components are counted.
 */
const maxUnitsReturned = ({ orders }: Model, order: number): number =>
  orders[order]?.lines[0]?.uses?.reduce((sum, { units }) => sum + units, 0) ?? 1;

function* findTermsOfSaleFaults(
  model: Model,
  catalog: Catalog,
  { how, command, purchase, added }: UnitAcquisition,
): Iterable<string> {
  const { customer, lines } = purchase;
  for (const item of added.map(({ id }) => itemById(catalog, id))) {
    const hasPrice = added.some(({ id, priceMinor }) => id === item.id && priceMinor === item.priceMinor);
    if (!hasPrice && how !== "a late payment") yield `${how} got an outdated price`;
    const counted = added.flatMap(({ uses = [] }) => uses.filter(({ covered }) => covered));
    if (limitingComponents(catalog, item).some(({ id }) => !counted.some((use) => use.id === id)))
      yield `${how} took a bundle that its contents do not count`;
    for (const goods of limitingItemsAndProducts(catalog, item)) {
      const { retired, hidden, availableFrom, availableUntil, maxPerOrder, maxPerCustomer } = goods.terms;
      const units = countMatchingUnits(catalog, lines, (each) => itemAndItsProduct(each).includes(goods));
      const isSwap = command.kind === "exchange" && units <= maxUnitsReturned(model, command.order);
      const isInTime =
        model.time >= (availableFrom ?? 0) && (isSwap || !(availableUntil && model.time >= availableUntil));
      const isHidden = hidden && how === "a request" && command.by?.buyer !== undefined;
      if (!isInTime || ((retired || isHidden) && itemAndItsProduct(item).includes(goods)))
        yield `${how} took an item that is not for sale`;
      if (maxPerOrder && units > maxPerOrder) yield `${how} exceeded a limit per order`;
      if (
        maxPerCustomer &&
        (!customer || countCustomerUnits(model, catalog, goods, customer).underLimit > maxPerCustomer)
      )
        yield `${how} exceeded a limit per customer`;
    }
  }
}

export function* findAcquisitionFaults(model: Model, taking: UnitAcquisition): Iterable<string> {
  const { how, added, purchase } = taking;
  const { catalog, former = catalog } = model;
  for (const sale of model.sales.values()) {
    const [was, is] = [former, catalog].map((each) =>
      added.some(({ id }) => (each[id - 1] ?? itemById(catalog, id)).sales.has(sale.id)),
    );
    // Skip a sale that has none of these items. While an import is still adding an item to the sale, the market might
    // not require a ticket yet. In that case, the code below works on a copy of the sale, so that no ticket is used up.
    if (!is) continue;
    if ([former, catalog].some((each) => isEvenExchange(model, each, sale, taking))) continue;
    if (consumeAdmission(model, was ? sale : structuredClone(sale), taking)) purchase.sales.add(sale.id);
    else if (was) yield `${how} took units of a sale without an admission`;
  }
  // A waiting-list offer must follow the new terms of sale even during an import, because it costs the customer their
  // place in the list. Other purchases may follow the old or the new terms.
  if (how === "an offer") return yield* findTermsOfSaleFaults(model, catalog, taking);
  for (const { id } of added) {
    const ofItem = { ...taking, added: added.filter((line) => line.id === id) };
    yield* violationsInBothCatalogs(model, (each) => findTermsOfSaleFaults(model, each, ofItem));
  }
}

/**
 * If the market refused an order or a new hold because of a purchase limit, checks that the limit would really have
 * been exceeded.
 */
export function* findWrongLimitRefusal(model: Model, command: Command): Iterable<string> {
  if ((command.kind !== "place" && command.kind !== "hold") || model.former) return;
  const { catalog } = model;
  const requested = new Map<ItemOrProduct, number>();
  for (const { item, quantity } of command.lines) {
    const own = resolveItemReference(catalog, item);
    for (const { id, units } of [{ id: own.id, units: 1 }, ...limitingComponents(catalog, own)])
      for (const goods of itemAndItsProduct(itemById(catalog, id)))
        requested.set(goods, (requested.get(goods) ?? 0) + quantity * units);
  }
  for (const [goods, units] of requested) {
    const { maxPerCustomer } = goods.terms;
    if (maxPerCustomer && goods.hasLostVariant) return;
    if (
      maxPerCustomer &&
      units + countCustomerUnits(model, catalog, goods, command.customer ?? "").all > maxPerCustomer
    )
      return;
  }
  yield "a limit counted units that the customer does not have";
}
