/**
 * A reference model of a mail-order shop, with physical shelves and a cash balance. It applies the market's answers in
 * log order. The market must accept exactly the actions that are possible in this model, and must report the same stock
 * and money. The model throws an error on any difference.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import {
  type Action,
  type Basket,
  badgeLine,
  type OrderAction,
  type ParcelRow,
  type PaymentMark,
  type ReplyData,
  type Return,
  type RulesInForce,
  type Shipment,
  type ShopItemName,
  shopItems,
  sum,
} from "./model-actions.ts";
import { assertMatchesModel } from "./model-assertion.ts";
import { amountOfTax, basketGrandTotal, nameOfTax, receiptOf } from "./model-cash.ts";
import { Order, type Unit } from "./model-order.ts";
import { checkDefaultRefund, checkRefunds } from "./model-refund-laws.ts";
import { type Piece, Shelf, stockUsedPerUnit } from "./model-shelf.ts";
import { isPaidElsewhere, type Refund } from "./model-till.ts";

/**
 * What the model expects of an action. If the market must accept the action, this is a function that applies the
 * market's reply to the model. If the market must refuse it, this is `undefined`.
 */
type ModelUpdate = ((shown: ReplyData) => void) | undefined;

export interface ReplyStock {
  readonly name: string;
  readonly quantity: number;
  readonly held?: number;
  readonly committed?: number;
  readonly onHand?: number;
  readonly locations?: readonly ReplyStock[];
}

export interface ReportTotal {
  readonly netMinor: number;
  readonly revenueMinor: number;
  readonly taxes: readonly {
    readonly label?: string;
    readonly included: boolean;
    readonly collectedMinor: number;
    readonly refundedMinor: number;
  }[];
}

interface ImportSummary {
  readonly shipped: number;
  readonly unchanged: number;
  readonly problems: readonly object[];
}

const piecesOfUnits = (units: readonly Unit[]): readonly Piece[] => units.flatMap(({ pieces }) => pieces);

/** Checks the amount that the market has refunded or credited for a return, and records it. */
function refundReturn(
  order: Order,
  back: Return,
  refund: Pick<Refund, "amountMinor" | "mark" | "state">,
): void {
  const isDefault = back.refundMinor === undefined;
  if (isDefault) checkDefaultRefund(order, back.lines, refund);
  else assertMatchesModel("the chosen refund for a return", refund.amountMinor, back.refundMinor);
  order.till.hasChosenAmount ||= !isDefault;
  order.till.refundUnits({ ...refund, lines: isDefault ? back.lines.map(({ line }) => line) : undefined });
}

export function createShopModel() {
  const shelf = new Shelf();
  const orders = new Map<number, Order>();
  /** For each unpaid hold, the order that it will become. Keyed by the hold's id. */
  const holds = new Map<string, Order>();
  /**
   * The customers on the waiting list for the item "badge", longest-waiting first. This map and `offers` are keyed by
   * the id of the waiting-list entry.
   */
  const waitingCustomers = new Map<string, string>();
  const offers = new Map<string, { readonly customer: string; readonly piece: Piece }>();
  const importedParcels: ParcelRow[] = [];
  const revisions = new Map<number, number>();
  /** The orders whose purchase may have got less than its charge, or may have been refunded by the provider. */
  const ordersWithOwnBooks = new Set<number>();
  /**
   * The orders whose balance the old rules have left in doubt, until staff have looked (docs/operate/upgrade.md). Either
   * nobody said how an exchange's difference was paid, or a card refund was lowered that the provider may have made.
   */
  const uncheckedOrders = new Set<number>();

  function revisionOf(number: number): number {
    return revisions.get(number) ?? 0;
  }

  function countChange(number: number): void {
    revisions.set(number, revisionOf(number) + 1);
  }

  function checkOrder({
    number,
    totalMinor,
    grandTotalMinor = totalMinor,
    refundedMinor = 0,
    ...shown
  }: ReplyData): void {
    const order = present(orders.get(number), `order ${number} in the shop`);
    assertMatchesModel(`the payment of order ${number}`, grandTotalMinor, basketGrandTotal(order.basket));
    assertMatchesModel(`the cash of order ${number}`, grandTotalMinor - refundedMinor, order.balanceMinor);
    checkRefunds(order, { ...shown, number, totalMinor });
    assertMatchesModel(`the metadata of order ${number}`, shown.metadata ?? {}, order.metadata);
    assertMatchesModel(`the fulfillment of order ${number}`, shown.fulfillment, order.fulfillmentStatus);
    assertMatchesModel(
      `the tracking of order ${number}`,
      shown.fulfillments?.map(({ tracking }) => tracking) ?? [],
      order.parcels.map(({ tracking }) => tracking),
    );
    assertMatchesModel(
      `the unshipped and shipped units of order ${number}`,
      shown.lines.map(({ name, unfulfilled, fulfilled }) => [name, unfulfilled, fulfilled]),
      order.basket.lines.map(({ name }, i) => [
        name,
        ...[false, true].map((isShipped) =>
          order.requiresShipping(i) ? order.keptUnits(i, isShipped).length : undefined,
        ),
      ]),
    );
  }

  function checkStock(name: ShopItemName, shown: ReplyStock, location?: string): void {
    const { quantity, held = 0, committed = 0, onHand } = shown;
    const count = (state?: Piece["state"]): number => shelf.findPieces(name, location, state).length;
    const what = `the shelf of ${name} at ${location ?? "all locations"}`;
    const lying = shelf.onHand(name, location);
    // The model assigns a sold unit to the location where it was sold, but the API counts it at the location where it
    // physically is. If the two counts differ for this location, compare only the free units and the totals.
    if (location !== undefined && lying !== count())
      return assertMatchesModel(
        what,
        [quantity, quantity + held + committed, onHand],
        [count("free"), lying, lying],
      );
    assertMatchesModel(
      what,
      { quantity, held, committed, onHand },
      {
        quantity: count("free"),
        held: count("held"),
        committed: count("committed"),
        onHand: shopItems[name].isHandedOver ? undefined : lying,
      },
    );
    for (const place of shown.locations ?? []) checkStock(name, place, place.name);
  }

  function planShopAction(action: Exclude<Action, OrderAction>): ModelUpdate {
    if (action.kind === "count") {
      const { name, location, onHand } = action;
      const reserved = shelf.onHand(name, location) - shelf.findPieces(name, location, "free").length;
      return onHand < reserved ? undefined : () => shelf.setOnHand(name, location, onHand);
    }
    if (action.kind === "pay")
      return ({ number }) => {
        sell(number, present(holds.get(action.hold), "a paid hold"));
        holds.delete(action.hold);
      };
    if (action.kind === "deliver")
      return () => shelf.put([{ name: badgeLine.name, location: "default", state: "free" }]);
    if (action.kind === "wait")
      return shelf.hasEnoughFor([badgeLine])
        ? undefined
        : ({ id }) => waitingCustomers.set(id, action.customer);
    if (!shelf.hasEnoughFor(action.basket.lines) || !isWithinLimits(action.basket)) return undefined;
    if (action.kind === "hold") return (shown) => holds.set(shown.id, reserveOrder(action.basket, shown));
    return (shown) => sell(shown.number, reserveOrder(action.basket, shown));
  }

  function planOrderAction(action: OrderAction, rules: RulesInForce): ModelUpdate {
    const order = present(orders.get(action.number), "a changed order");
    if (order.isCancelled && !["edit", "refund", "correct"].includes(action.kind)) return undefined;
    switch (action.kind) {
      case "ship":
        return planShipment(order, action);
      case "track":
        if (!order.units.some(({ parcel }) => parcel === action.id)) return undefined;
        return () => {
          present(order.parcels[action.id - 1], "a parcel").tracking = action.tracking ?? undefined;
        };
      case "undo":
        return planUndoShipment(order, action.id);
      case "return":
        return planReturn(order, action.back, action.mark);
      case "exchange":
        return planExchange(order, action, rules);
      case "cancel":
        return planCancellation(order, action.mark);
      case "refund":
        if (action.refundMinor > order.balanceMinor) return undefined;
        return () =>
          order.till.refund({
            amountMinor: action.refundMinor,
            target: action.target,
            mark: action.mark,
            state: "paid",
          });
      case "correct": {
        const old = order.till.refunds[action.refundId - 1];
        if (old === undefined || !order.till.canCorrect(old, action.correction)) return undefined;
        return (shown) => {
          const dueMinor = order.till.providerRefundsMinor;
          order.till.correct(old, action.correction, shown);
          const isPaidByCard = shown.reference !== undefined && !ordersWithOwnBooks.has(action.number);
          if (rules === "old" && isPaidByCard && order.till.providerRefundsMinor < dueMinor)
            uncheckedOrders.add(action.number);
        };
      }
      case "edit":
        return () => {
          const entries = Object.entries({ ...order.metadata, ...action.metadata });
          order.metadata = Object.fromEntries(entries.filter(([, value]) => value !== null));
        };
    }
  }

  /**
   * Whether the customer stays within each item's purchase limit after buying this basket. The limit counts the
   * physical units in the customer's holds and orders, whether they were bought singly or in bundles.
   */
  function isWithinLimits({ customer, lines }: Basket, returned: readonly Unit[] = []): boolean {
    const owned = [...orders.values(), ...holds.values()]
      .filter(({ basket }) => basket.customer === customer)
      .flatMap((order) => piecesOfUnits(order.keptUnits().filter((unit) => !returned.includes(unit))));
    return [...Map.groupBy(lines, (line) => stockUsedPerUnit(line.name).name)].every(([name, same]) => {
      const wanted = sum(same.map((line) => line.quantity * stockUsedPerUnit(line.name).units));
      const { maxPerCustomer = Number.POSITIVE_INFINITY } = shopItems[name];
      return wanted + owned.filter((piece) => piece.name === name).length <= maxPerCustomer;
    });
  }

  /** Whether the action may hand back money that the shop does not have. An order that was paid in full always has it. */
  function mayExceedReceipts(action: Action): boolean {
    const handsBack = action.kind === "correct" || ("mark" in action && action.mark.paidElsewhere === true);
    return handsBack && "number" in action && ordersWithOwnBooks.has(action.number);
  }

  /** Whether the action pays a card refund by hand, while the order's balance is in doubt. */
  function paysUncheckedOrder(action: Action): boolean {
    if (action.kind !== "correct" || !uncheckedOrders.has(action.number)) return false;
    const old = orders.get(action.number)?.till.refunds[action.refundId - 1];
    return old !== undefined && !isPaidElsewhere(old) && action.correction.paidElsewhere === true;
  }

  function makeOffers(): void {
    for (const [id, customer] of waitingCustomers) {
      const [piece] = shelf.findPieces(badgeLine.name, undefined, "free");
      if (piece === undefined) return;
      piece.state = "held";
      waitingCustomers.delete(id);
      offers.set(id, { customer, piece });
    }
  }

  function reserveOrder(basket: Basket, { lines }: ReplyData): Order {
    const units = lines.flatMap((each, line) => shelf.holdPieces(each).map((pieces) => ({ line, pieces })));
    return new Order(basket, units);
  }

  function sell(number: number, order: Order): void {
    orders.set(number, order);
    for (const piece of piecesOfUnits(order.units)) piece.state = "committed";
    shelf.remove(piecesOfUnits(order.units.filter(({ line }) => !order.requiresShipping(line))));
  }

  function planImportRow({ number, tracking, line }: ParcelRow): (() => void) | undefined {
    const order = present(orders.get(number), "a parcel's order");
    return planShipment(order, { tracking, lines: [{ line, quantity: 1 }] }, true);
  }

  /** The unshipped pieces of this order and all older ones, in the order of the pick list. */
  function piecesListedUpTo(order: Order): readonly Piece[] {
    const all = [...orders].sort(([a], [b]) => a - b).map(([, each]) => each);
    return piecesOfUnits(all.slice(0, all.indexOf(order) + 1).flatMap((each) => each.unitsToShip()));
  }

  function planShipment(order: Order, shipment: Shipment, isImported = false): (() => void) | undefined {
    const { tracking, lines, location: sender } = shipment;
    const units = order.unitsToShip(lines, sender);
    const listed = sender === undefined ? piecesListedUpTo(order) : undefined;
    const shelves = shelf.pick(piecesOfUnits(units), sender, listed);
    if (shelves === undefined || units.length === 0) return undefined;
    if (isImported && order.mayBeReprint(units, shelves)) return undefined;
    const [location, ...others] = new Set(shelves.values());
    const isElsewhere = [...shelves].some(([piece, at]) => piece.location !== at);
    if (sender === undefined && location !== undefined && others.length === 0 && isElsewhere)
      return planShipment(order, { ...shipment, location }, isImported);
    return () => {
      const parcel = order.parcels.push({ tracking, isImported });
      for (const unit of units) Object.assign(unit, { parcel, shelves });
      for (const [piece, at] of shelves) shelf.remove([piece], at);
    };
  }

  /** A returned unit of the undone parcel must have left in another parcel, so it takes the place of a unit there. */
  function planUndoShipment(order: Order, id: number): ModelUpdate {
    const units = order.units.filter(({ parcel }) => parcel === id);
    const isCovered = [...Map.groupBy(units, ({ line }) => line)].every(
      ([line, { length }]) => length <= order.keptUnits(line, true).length,
    );
    if (units.length === 0 || !isCovered) return undefined;
    const shelvesOf = ({ pieces, shelves }: Unit) =>
      pieces.map((piece) => present(shelves?.get(piece), "a shipped piece's shelf"));
    const unship = (unit: Unit, shelves: readonly string[]): void => {
      for (const [i, piece] of unit.pieces.entries()) shelf.put([piece], shelves[i]);
      Object.assign(unit, { parcel: undefined, shelves: undefined });
    };
    return () => {
      for (const unit of units) if (!unit.isReturned) unship(unit, shelvesOf(unit));
      for (const unit of [...order.shippedReturns].filter(({ parcel }) => parcel === id)) {
        const other = present(order.keptUnits(unit.line, true).at(-1), "a unit of another parcel");
        const [own, others] = [shelvesOf(unit), shelvesOf(other)];
        unit.parcel = other.parcel;
        unit.shelves = new Map(unit.pieces.map((piece, i) => [piece, present(others[i], "a shelf")]));
        order.shippedReturns.delete(unit);
        order.shippedReturns.add(unit);
        unship(other, unit.isReshelved ? others : own);
      }
    };
  }

  function planReturn(order: Order, back: Return, mark: PaymentMark): ModelUpdate {
    const units = order.unitsToReturn(back);
    if (units === undefined) return undefined;
    return ({ returns }) => {
      const amountMinor = present(returns?.at(-1), "the new return").refundMinor;
      refundReturn(order, back, { amountMinor, mark, state: "paid" });
      returnUnits(order, units, back);
    };
  }

  function planExchange(
    order: Order,
    { number, back, basket, offer = "" }: Extract<Action, { kind: "exchange" }>,
    rules: RulesInForce,
  ): ModelUpdate {
    const units = order.unitsToReturn(back);
    if (units === undefined) return undefined;
    // In an exchange, the new order may reuse the units of a returned line, but only if all of them are restocked at
    // their original locations.
    const reusable = [...Map.groupBy(units, ({ line }) => line).values()]
      .map(piecesOfUnits)
      .filter(
        (pieces) => back.restock && pieces.every(({ location }) => location === (back.location ?? location)),
      );
    const offered = offers.get(offer);
    const hasPieces = offer
      ? offered?.customer === basket.customer
      : shelf.hasEnoughFor(basket.lines, reusable.flat());
    if (!hasPieces || !isWithinLimits(basket, units)) return undefined;
    return (shown) => {
      const { differenceMinor } = present(shown.exchange, "an exchange");
      const amountMinor = basketGrandTotal(basket) - differenceMinor;
      assertMatchesModel(
        `how the difference of order ${shown.number} was paid, under the ${rules} rules`,
        shown.paid,
        differenceMinor > 0 && rules === "new" ? "unpaid" : undefined,
      );
      if (differenceMinor > 0 && rules === "old") uncheckedOrders.add(shown.number);
      refundReturn(order, back, { amountMinor, mark: {}, state: "credited" });
      returnUnits(order, units, back);
      offers.delete(offer);
      if (offered) offered.piece.state = "free";
      const metadata = { ...order.metadata, ...basket.metadata };
      sell(shown.number, reserveOrder({ ...basket, metadata }, shown));
      ordersWithOwnBooks.add(number).add(shown.number);
    };
  }

  function planCancellation(order: Order, mark: PaymentMark): ModelUpdate {
    if (order.keptUnits(undefined, true).length > 0) return undefined;
    return ({ number, refundMinor }) => {
      assertMatchesModel(`the refund for cancelling order ${number}`, refundMinor, order.balanceMinor);
      order.till.cancel(mark);
      order.isCancelled = true;
      returnUnits(order, order.keptUnits(), { restock: true });
    };
  }

  function returnUnits(
    order: Order,
    units: readonly Unit[],
    { restock, location }: Omit<Return, "lines">,
  ): void {
    for (const unit of units) {
      Object.assign(unit, { isReturned: true, isReshelved: restock && location === undefined });
      if (unit.parcel !== undefined) order.shippedReturns.add(unit);
    }
    shelf.remove(piecesOfUnits(units));
    for (const { pieces, shelves } of restock ? units : [])
      for (const piece of pieces) {
        const to = shelf.isDownload(piece.name) ? undefined : location;
        shelf.put([{ ...piece, location: to ?? piece.location, state: "free" }], to ?? shelves?.get(piece));
      }
  }

  return {
    checkStock,
    checkOrder,
    revisionOf,
    revisions,
    ordersWithOwnBooks,
    uncheckedOrders,
    importedParcels,
    offers,
    waitingCustomers,
    holds,
    orders,
    shelf,

    /**
     * Checks the market's answer to an action, and applies it to the model. `answer` is the reply's data, or the reason
     * of a refusal.
     */
    applyAnswer(action: Action, answer: ReplyData | string, rules: RulesInForce): void {
      const isStale = "ifRevision" in action && action.ifRevision !== revisionOf(action.number);
      assertMatchesModel(
        `the precondition of ${JSON.stringify(action)}`,
        answer === "order-changed",
        isStale,
      );
      if (isStale) return;
      const effect = "number" in action ? planOrderAction(action, rules) : planShopAction(action);
      if (typeof answer === "string") {
        // The model does not know the market's maximum quantities, which vary between runs. Other checkers verify that
        // kind of refusal.
        const isRight =
          effect === undefined ||
          answer === "max-quantity-exceeded" ||
          // The old rules have no book against which to check a refund.
          (answer === "movement-refused" &&
            rules === "new" &&
            (mayExceedReceipts(action) || paysUncheckedOrder(action))) ||
          // A delayed copy of a delivery's request can lock the items in a later round.
          (answer === "import-in-progress" && ["count", "deliver"].includes(action.kind));
        assert(isRight, () => `refused as ${answer}, though possible: ${JSON.stringify(action)}`);
        return;
      }
      assert(effect !== undefined, () => `accepted, though impossible: ${JSON.stringify(action)}`);
      effect(answer);
      // A patch that changes nothing need not count.
      if (
        "number" in action &&
        (action.kind !== "edit" || (answer.revision ?? 0) > revisionOf(action.number))
      )
        countChange(action.number);
      shelf.reconcileLocations();
      makeOffers();
      if (!["hold", "count", "wait", "deliver"].includes(action.kind)) checkOrder(answer);
    },

    canImport(row: ParcelRow): boolean {
      return planImportRow(row) !== undefined;
    },

    /**
     * Checks the market's summary of an imported file of shipped parcels, and applies the file's new rows to the model.
     * Each row must be shipped exactly once, however often it is sent. The market may report a new row as unchanged,
     * because an interrupted earlier attempt may have shipped it already.
     */
    applyImportSummary(rows: readonly ParcelRow[], { shipped, unchanged, problems }: ImportSummary): void {
      const added = rows.filter((row) => !importedParcels.includes(row));
      assertMatchesModel(
        "the imported parcels and their problems",
        [shipped + unchanged, problems],
        [rows.length, []],
      );
      assert(shipped <= added.length, () => `an import shipped a parcel again: ${JSON.stringify(rows)}`);
      for (const row of added) present(planImportRow(row), "a parcel that can leave")();
      for (const { number } of added) countChange(number);
      importedParcels.push(...added);
      shelf.reconcileLocations();
    },

    checkOrderList(fulfillment: string, shown: readonly ReplyData[]): void {
      assertMatchesModel(
        `the ${fulfillment} orders`,
        shown.map(({ number }) => number).sort((a, b) => a - b),
        [...orders].filter(([, order]) => order.fulfillmentStatus === fulfillment).map(([number]) => number),
      );
    },

    /**
     * Compares the sales report's cash and taxes with the model. The report also includes other simulated shoppers, whom
     * the model does not track. They pay and are refunded plain list prices, so their cash equals their revenue and can
     * be subtracted.
     */
    checkReport({ netMinor, revenueMinor, taxes }: ReportTotal): void {
      const all = [...orders.values()];
      const ofOthers = revenueMinor - sum(all.map((order) => order.revenueMinor));
      assertMatchesModel(
        "the cash balance",
        netMinor - ofOthers,
        sum(all.map(({ balanceMinor }) => balanceMinor)),
      );
      const booked = {
        collectedMinor: all.flatMap(({ basket }) => receiptOf(basket).taxes),
        refundedMinor: all
          .flatMap(({ till }) => till.standingRefunds)
          .flatMap(({ breakdown }) => present(breakdown, "a breakdown").taxes),
      };
      const names = new Set(booked.collectedMinor.map(nameOfTax));
      for (const field of ["collectedMinor", "refundedMinor"] as const)
        assertMatchesModel(
          `${field} of each tax`,
          Object.fromEntries(taxes.map((tax) => [nameOfTax(tax), tax[field]])),
          Object.fromEntries(Array.from(names, (name) => [name, amountOfTax(name, booked[field])])),
        );
    },
  };
}
export type ShopModel = ReturnType<typeof createShopModel>;
