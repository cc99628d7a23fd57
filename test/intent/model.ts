/**
 * A reference model of the market as its shopkeeper would expect it to be. It is built only from the commands that the
 * market accepted, and shares no decision logic with the market.
 */
import type { Command, Reply } from "../../src/app/schema.ts";
import type { HoldRow } from "../../src/features/holds/tables.ts";
import { decodeImportRows, type ImportRow } from "../../src/features/imports/import-rows.ts";
import { present } from "../../src/lib/assert.ts";
import type { Hash128 } from "../../src/lib/hash128.ts";
import type { ItemDefinition } from "../../src/market/definition/definition.ts";
import type { OrderLine } from "../../src/market/tables/order-line.ts";
import {
  applyEdits,
  applyImportRows,
  type Catalog,
  findProductByName,
  isSameName,
  itemAndItsProduct,
  itemById,
  markEditsInForce,
  propagateSales,
  resolveItemReference,
} from "./catalog.ts";

export interface Sale {
  readonly id: number;
  readonly nonce: Hash128;
  opensAt: number;
  isPaused: boolean;
  hasQueue: boolean;
  /**
   * The last tick at which a buyer's admission is valid, indexed by the second in which the buyer arrived. Buyers who
   * arrive in the same second are admitted together.
   */
  readonly admittedUntil: number[];
  /**
   * Unused admissions that the shop issued to chosen customers in advance. Maps each customer's lottery number in this
   * sale to the last tick at which the admission is valid.
   */
  readonly issuedUntil: Map<number, number>;
  /** The queue tickets that have been used, each identified by its buyer's lottery number and second of arrival. */
  readonly spent: Set<string>;
}

/** A hold or an order. */
export interface Purchase {
  /** The buyer's name, or undefined once the customer's data has been erased. */
  customer: string | undefined;
  /** The purchase's lines, minus the units that the customer has returned. */
  lines: readonly OrderLine[];
  takenAt: number;
  /** The ids of the sales through whose waiting rooms the buyer was admitted for this purchase. */
  readonly sales: Set<number>;
}

export interface Hold extends Purchase {
  row: HoldRow;
  /**
   * Set if the market created this hold as an offer to a customer on a waiting list: that customer's entry on the list.
   */
  entry?: WaitingEntry;
}

export interface WaitingEntry {
  id: Hash128;
  readonly customer: string;
  readonly item: number;
  readonly joinedAt: number;
  readonly isBuyer: boolean;
  quantity: number;
}

export interface Model {
  position: number;
  tick: number;
  time: number;
  catalog: Catalog;
  /**
   * While an import is being applied: the items as they were before it. Until the import finishes, a purchase is
   * correct if it matches either the old or the new items.
   */
  former: Catalog | undefined;
  staged: (readonly ImportRow[])[];
  /** The sales that have not ended, by name. */
  readonly sales: Map<string, Sale>;
  /** All holds, keyed by their 128-bit id as a string. */
  readonly holds: Map<string, Hold>;
  readonly orders: (Purchase & { readonly reference: string | undefined })[];
  entries: WaitingEntry[];
  /** The outcome of each payment, keyed by hold id and payment reference. */
  readonly payments: Map<string, { readonly outcome: string; refundsInFeed: number }>;
  areOffersPaused: boolean;
  secondsPerItem: number;
}

export const admissionSeconds = 10;
export const ranksPerArrival = 2 ** 28;

export function newModel(items: readonly ItemDefinition[], time: number): Model {
  const catalog: Catalog = [];
  applyImportRows(
    catalog,
    items.map((item) => ({ kind: "add-item", item })),
  );
  return {
    position: 0,
    tick: 0,
    time,
    catalog,
    former: undefined,
    staged: [],
    sales: new Map(),
    holds: new Map(),
    orders: [],
    entries: [],
    payments: new Map(),
    areOffersPaused: false,
    secondsPerItem: 0,
  };
}

export const purchasesByCustomer = ({ holds, orders }: Model, customer: string): readonly Purchase[] =>
  [...holds.values(), ...orders].filter((purchase) => isSameName(purchase.customer, customer));

export const countItemUnits = (lines: readonly OrderLine[], item: number): number =>
  lines.reduce((sum, { id, quantity }) => (id === item ? sum + quantity : sum), 0);

/**
 * Adjusts the model's stock for the lines and their bundle components. `sign` is 1 if the units return to stock, and -1
 * if they leave it.
 */
export function moveStock({ catalog }: Model, lines: readonly OrderLine[], sign: number): void {
  for (const line of lines)
    for (const { id, units } of [{ id: line.id, units: 1 }, ...(line.uses ?? [])])
      itemById(catalog, id).onHand += sign * units * line.quantity;
}

function recordCatalogEdit(model: Model, command: Command, reply: Reply): void {
  const { catalog } = model;
  if (command.kind === "add-item") applyImportRows(catalog, [command]);
  else if (command.kind === "edit-item" || command.kind === "change-item") {
    const count = "count" in command && { delta: command.count.onHand - command.count.expected };
    applyEdits(catalog, new Map([[resolveItemReference(catalog, command.item), { ...command, ...count }]]));
  } else if (command.kind === "edit-product") {
    const product = present(findProductByName(catalog, command.product), "the edited product");
    product.name = command.name ?? product.name;
    product.terms = { ...product.terms, ...command.terms };
  } else if (command.kind === "stage-import")
    model.staged = [...model.staged.slice(0, command.part), [...decodeImportRows(command.rows)]];
  else if (command.kind === "commit-import") {
    const rows = model.staged.splice(0).flat();
    if (command.isDryRun) return;
    model.former = structuredClone(catalog);
    applyImportRows(catalog, rows);
  } else if (command.kind === "apply-import" && reply.kind === "import" && reply.parts === 0)
    model.former = undefined;
}

function recordSaleChange(model: Model, command: Command): void {
  const { catalog, sales, position: id, tick, time } = model;
  if (command.kind === "create-sale") {
    const { name, nonce, opensAt = time, items, products } = command;
    sales.set(name, {
      id,
      nonce,
      opensAt,
      isPaused: false,
      hasQueue: true,
      admittedUntil: [],
      issuedUntil: new Map(),
      spent: new Set(),
    });
    for (const goods of catalog.flatMap(itemAndItsProduct))
      if ([...items, ...products].some((each) => isSameName(goods.name, each))) goods.sales.add(id);
    propagateSales(catalog);
  }
  for (const [name, sale] of sales) {
    const step = command.kind === "admit" ? command.steps.find((each) => each.sale === sale.id) : undefined;
    if (step) sale.hasQueue = step.hasQueue;
    if (step && !sale.isPaused && time >= sale.opensAt) sale.admittedUntil.push(tick + admissionSeconds);
    if (!("name" in command) || command.name !== name) continue;
    if (command.kind === "reschedule-sale") sale.opensAt = command.opensAt;
    if (command.kind === "issue-admission") sale.issuedUntil.set(command.lot, tick + admissionSeconds);
    if (command.kind !== "change-sale") continue;
    sale.isPaused = command.state === "paused";
    if (command.state !== "ended") continue;
    sales.delete(name);
    for (const goods of [...catalog, ...(model.former ?? [])].flatMap(itemAndItsProduct))
      goods.sales.delete(sale.id);
  }
}

function recordWaitingListChange(model: Model, command: Command): void {
  const remove = (matches: (entry: WaitingEntry) => boolean): void => {
    model.entries = model.entries.filter((entry) => !matches(entry));
  };
  if (command.kind === "join-waiting-list") {
    const { hold: id, customer, quantity, by } = command;
    const item = resolveItemReference(model.catalog, command.item).id;
    model.entries.push({
      id,
      customer,
      item,
      quantity,
      joinedAt: model.position,
      isBuyer: by?.buyer !== undefined,
    });
  } else if (command.kind === "leave-waiting-list") remove(({ id }) => id.join() === command.hold.join());
  else if (command.kind === "forget-customer" || command.kind === "remove-entries")
    remove(({ customer }) => isSameName(command.customer, customer));
  else if (command.kind === "set-offers") model.areOffersPaused = command.isPaused;
}

function recordReturn(model: Model, command: Command): void {
  if (command.kind === "exchange")
    recordReturn(model, { ...command, ...command.returned, kind: "return-units" });
  if (command.kind !== "cancel" && command.kind !== "return-units") return;
  const order = present(model.orders[command.order], "the returned order");
  const restocks = command.kind === "cancel" ? !command.writeOff : command.restock;
  order.lines = order.lines.map((line, i) => {
    const { quantity = 0 } =
      command.kind === "cancel" ? line : (command.lines.find((each) => each.line === i) ?? {});
    if (restocks) moveStock(model, [{ ...line, quantity }], 1);
    return { ...line, quantity: line.quantity - quantity };
  });
}

/**
 * Updates the model with the intended effect of an accepted command. Holds and orders that the command creates are not
 * added here, but in judge.ts.
 */
export function recordIntent(model: Model, command: Command, reply: Reply): void {
  for (const record of [recordCatalogEdit, recordSaleChange, recordWaitingListChange, recordReturn])
    record(model, command, reply);
  if (command.kind === "set-access")
    model.secondsPerItem = command.changes.secondsPerItem ?? model.secondsPerItem;
  if (command.kind === "forget-customer")
    for (const purchase of purchasesByCustomer(model, command.customer)) purchase.customer = undefined;
  if (model.former === undefined) markEditsInForce(model.catalog, model.position);
}
