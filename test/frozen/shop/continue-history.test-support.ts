/**
 * Writes one release's part of the shop's history. It upgrades the market that the previous release left, so that
 * orders have changes under several versions of the rules. Every kind of command must succeed in it.
 */
import { stageImportCommand } from "../../../lab/features/imports/generator.test-support.ts";
import {
  acknowledgement,
  idempotencyKeyId,
  named,
  order,
  requestIdInSession,
} from "../../../src/app/fixture.test-support.ts";
import { commandsProposedWithTick, latestRules } from "../../../src/app/schema.ts";
import { holdsTable } from "../../../src/features/holds/tables.ts";
import { digestOfOverwritten } from "../../../src/features/imports/overwritten-values.ts";
import { present } from "../../../src/lib/assert.ts";
import type { Hash128 } from "../../../src/lib/hash128.ts";
import { itemId, type OrderNumber, orderNumber, position } from "../../../src/lib/units.ts";
import { revisionsOf } from "../../../src/market/changes/order-revision.ts";
import { rowsOf } from "../../../src/market/state/market.ts";
import { drawOrders, drawPurchase, prices } from "./draw-orders.test-support.ts";
import { drawMovements, drawPayments, payLater } from "./draw-payments.test-support.ts";
import { HistoryWriter } from "./history-writer.test-support.ts";
import { keepBooks } from "./keep-books.test-support.ts";
import { useSafeDefaults } from "./safe-defaults.test-support.ts";

const byName = (name: string) => ({ kind: "name", name }) as const;
const newId = (shop: HistoryWriter): Hash128 => [shop.entries.length, 0, 0, 9];
const lastOrder = (shop: HistoryWriter) => present(shop.orders.at(-1), "an order");
const seenRevision = (shop: HistoryWriter, number: OrderNumber) => ({
  ifRevision: revisionsOf(shop.order(number)).length,
});
const screws = Array.from({ length: 25 }, (_, i) => `Screw ${i}`);
const holdLimits = { ticks: 2, ticksMax: 60, unitsMax: 100 };
const unsearched = { searched: position(0), recorded: position(0) };

function passSeconds(shop: HistoryWriter, seconds: number): void {
  for (let i = 0; i < seconds; i++) {
    shop.send({ kind: "tick" });
    for (const command of commandsProposedWithTick(shop.market)) shop.send(command);
  }
}

function addItem(shop: HistoryWriter, prefix: string, quantity: number): string {
  const name = `${prefix} ${shop.rules}`;
  shop.send({ kind: "add-item", item: { name, priceMinor: 2_500, quantity, product: { name } } });
  return name;
}

/** Opens the shop under rules 8, whose returns record no amounts. */
function openShop(shop: HistoryWriter): void {
  const items = (["Wine", "Oil", "Cork", "Guide", "Sample"] as const).map((name) => ({
    name,
    priceMinor: prices[name],
    quantity: 5_000,
  }));
  shop.send({
    kind: "found",
    rules: 8,
    definition: {
      name: "stocks",
      resource: "stocks",
      currency: "USD",
      sides: ["buy", "sell"],
      items: items.slice(0, 2),
      itemCount: items.length,
    },
  });
  shop.send({ kind: "found-items", after: 2, items: items.slice(2) });
  for (const name of ["north", "damaged"]) shop.send({ kind: "add-location", name, sells: name === "north" });
  const uses = ["Wine", "Oil", "Guide"].map((name) => ({ item: byName(name), units: 1 }));
  shop.send({
    kind: "add-item",
    item: { name: "Box", priceMinor: prices.Box, quantity: 0, hasNoStock: true, uses },
  });
  for (const name of screws) shop.send({ kind: "add-item", item: { name, priceMinor: 5, quantity: 99 } });
  drawOrders(shop, 4);
}

function manageItems(shop: HistoryWriter): void {
  const goods = ["Wine", "Oil", "Cork", "Sample"];
  shop.send({ kind: "set-item-defaults", requiresShipping: false });
  shop.send({ kind: "set-item-defaults", requiresShipping: true });
  for (const name of goods)
    shop.send({ kind: "edit-item", item: byName(name), terms: { requiresShipping: true } });
  for (const name of ["Wine", "Box"])
    shop.send({ kind: "edit-item", item: byName(name), texts: { sku: `${name}-${shop.rules}` } });
  shop.send({ kind: "add-location", name: `stall ${shop.rules}`, sells: true });
  shop.send({ kind: "transfer", from: "default", to: "north", lines: goods.map((name) => named(name, 30)) });
  shop.send({ kind: "change-item", item: byName("Cork"), delta: 7 });
  shop.send({ kind: "skip-items", through: shop.market.items.length + 1 });
  const staged = stageImportCommand(idempotencyKeyId(shop.rules), 0, [
    { kind: "add-item", item: { name: `Imported ${shop.rules}`, priceMinor: 70, quantity: 3 } },
  ]);
  const upload = { import: newId(shop) };
  shop.send({ ...staged, ...upload });
  shop.send({ kind: "commit-import", ...upload, parts: 1 });
  for (let i = 0; i < 2; i++) shop.send({ kind: "apply-import" });
}

/** Ends holds in every way, and pays each of them twice afterwards. */
function checkOut(shop: HistoryWriter): void {
  const endings: readonly ((hold: Hash128) => unknown)[] = [
    () => undefined,
    () => passSeconds(shop, 7),
    (hold) =>
      shop.send({ kind: "confirm-hold", hold, reference: "paid", metadata: [{ key: "gift", value: "no" }] }),
    (hold) => shop.send({ kind: "settle-hold", hold, reference: "too little", totalMinor: 1, ...unsearched }),
    (hold) => shop.send({ kind: "release-hold", hold }),
    (hold) => shop.send({ kind: "release-hold", hold, writeOff: true }),
    (hold) => shop.send({ kind: "release-holds", ids: [hold] }),
    () => shop.send({ kind: "release-holds", customer: "Ann", name: "Wine", by: { note: "recalled" } }),
  ];
  for (const end of endings) {
    const hold = newId(shop);
    const { adjustments, ...purchase } = drawPurchase(shop);
    shop.send({ kind: "hold", hold, ...purchase, ...holdLimits, customer: "Ann", reference: "cart" });
    shop.send({ kind: "extend-hold", hold, ticks: 5, ticksMax: 60 });
    shop.send({ kind: "annotate-hold", hold, metadata: [{ key: "gift", value: "yes" }] });
    for (const lines of [[named("Box", 2), named("Wine", 3)], purchase.lines])
      shop.send({ kind: "change-hold", hold, lines, unitsMax: 100, ticksMax: shop.pick([4, 60, 60]) });
    end(hold);
    for (const reference of ["paid", "paid again", "paid again"])
      shop.send({ kind: "settle-hold", hold, reference, ...unsearched, ...(adjustments && { adjustments }) });
    shop.send({ kind: "confirm-hold", hold });
  }
  shop.send({
    kind: "settle-hold",
    hold: newId(shop),
    reference: "stray",
    searched: shop.market.position,
    recorded: shop.market.position,
  });
}

/** Lets more hold lines expire at once than one tick can end. */
function abandonCarts(shop: HistoryWriter): void {
  const lines = screws.map((name) => named(name, 1));
  for (let i = 0; i < 21; i++)
    shop.send({ kind: "hold", hold: newId(shop), shape: "lines", lines, ...holdLimits });
  passSeconds(shop, holdLimits.ticks + 1);
  shop.send({ kind: "expire-holds" });
}

/** Sells an item out before a late payment, and offers new units to its waiting list. */
function sellOut(shop: HistoryWriter): void {
  const name = addItem(shop, "Rare", 2);
  const item = itemId(shop.market.items.length);
  const purchase = { shape: "single", lines: [named(name, 2)], customer: "Bob" } as const;
  const late = newId(shop);
  shop.send({ kind: "edit-product", product: name, terms: { maxPerCustomer: 4, maxPerOrder: 3 } });
  shop.send({ kind: "hold", hold: late, ...purchase, ...holdLimits });
  passSeconds(shop, 3);
  for (const quantity of [2, 1])
    shop.send({ kind: "place", side: "buy", ...purchase, lines: [named(name, quantity)] });
  shop.send({ kind: "settle-hold", hold: late, reference: "late", ...unsearched });
  const join = (customer: string): Hash128 => {
    const hold = newId(shop);
    shop.send({ kind: "join-waiting-list", item: byName(name), quantity: 1, customer, hold, ticks: 30 });
    return hold;
  };
  const [offer, confirmed] = [join("Bob"), join("Cy"), join("Ann"), join("Dee")];
  shop.send({ kind: "leave-waiting-list", hold: join("Eve") });
  shop.send({ kind: "remove-entries", customer: "Dee" });
  shop.send({ kind: "set-offers", isPaused: true });
  shop.send({ kind: "change-item", item: byName(name), delta: 3 });
  shop.send({ kind: "set-offers", isPaused: false });
  shop.send({ kind: "make-offers", items: [item] });
  shop.send({
    kind: "exchange",
    order: lastOrder(shop),
    returned: { lines: [{ line: 0, quantity: 1 }], restock: false },
    shape: "single",
    lines: [named(name, 1)],
    offer,
  });
  shop.send({ kind: "confirm-hold", hold: confirmed });
  shop.send({ kind: "change-item", item: byName(name), delta: 9 });
  for (const quantity of [4, 3])
    shop.send({ kind: "place", side: "buy", ...purchase, lines: [named(name, quantity)] });
  for (const line of [named("Nothing", 1), named("Wine", 1, 1), named("Box", 9_000)])
    shop.send({ kind: "place", side: "buy", ...purchase, lines: [line] });
}

/** After an item's sale has ended, tries to buy it, to add it to a hold, and to exchange it. */
function endSeason(shop: HistoryWriter): void {
  const name = addItem(shop, "Coat", 5);
  const purchase = { shape: "single", lines: [named(name, 1)] } as const;
  const hold = newId(shop);
  shop.send({ kind: "place", side: "buy", ...purchase, sourcing: { from: ["north"], isWhole: true } });
  shop.send({ kind: "place", side: "buy", ...purchase });
  shop.send({ kind: "hold", hold, ...purchase, ...holdLimits, ticks: 60 });
  shop.send({ kind: "edit-item", item: byName(name), terms: { availableUntil: shop.market.time } });
  shop.send({ kind: "place", side: "buy", ...purchase });
  shop.send({ kind: "change-hold", hold, lines: [named(name, 2)], unitsMax: 100 });
  shop.send({
    kind: "exchange",
    order: lastOrder(shop),
    returned: { lines: [{ line: 0, quantity: 1 }], restock: true },
    ...purchase,
  });
}

/** Renames a held item, and adds a unit under the name that the hold shows. */
function renameHeldItem(shop: HistoryWriter): void {
  const [name, hold] = [addItem(shop, "Mug", 5), newId(shop)];
  shop.send({ kind: "hold", hold, shape: "single", lines: [named(name, 1)], ...holdLimits });
  shop.send({ kind: "edit-item", item: byName(name), texts: { name: `Cup ${shop.rules}` } });
  shop.send({ kind: "change-hold", hold, lines: [named(name, 2)], unitsMax: 100 });
  shop.send({ kind: "confirm-hold", hold });
}

/** Sells a bundle that contains a download, and returns it to a shelf. */
function sellDownload(shop: HistoryWriter): void {
  const [download, bundle] = [addItem(shop, "Film", 9), addItem(shop, "Tasting", 9)];
  shop.send({ kind: "edit-item", item: byName(download), terms: { requiresShipping: false } });
  shop.send({
    kind: "edit-item",
    item: byName(bundle),
    uses: [download, "Wine"].map((name) => ({ item: byName(name), units: 1 })),
  });
  shop.send({ kind: "place", side: "buy", shape: "lines", lines: [named(bundle, 2), named(download, 1)] });
  shop.send({ kind: "fulfill", order: lastOrder(shop) });
  shop.send({
    kind: "return-units",
    order: lastOrder(shop),
    lines: [{ line: 0, quantity: 1 }],
    restock: true,
    location: "north",
  });
}

/** Sells a variant, and then changes its sku, its options and its price. */
function editSoldVariant(shop: HistoryWriter): void {
  const name = addItem(shop, "Boot", 5);
  const item = byName(name);
  for (const size of [41, 42]) {
    shop.send({ kind: "edit-item", item, texts: { sku: `B${shop.rules}-${size}` }, priceMinor: size * 100 });
    shop.send({ kind: "edit-item", item, options: [{ name: "size", value: `${size}` }] });
    shop.send({ kind: "place", side: "buy", shape: "single", lines: [named(name, 1)] });
  }
  for (let i = 0; i < 2; i++) shop.send({ kind: "change-item", item, priceMinor: 3_900 });
  shop.send({ kind: "edit-item", item: byName("Cork"), options: [{ name: "size", value: "S" }] });
}

/** Imports a named delivery, repeats it, and sends other contents under its name. */
function receiveDelivery(shop: HistoryWriter): void {
  const names = { name: `Acme ${shop.rules}`, foldedName: `acme ${shop.rules}` };
  addItem(shop, "Crate", 1);
  for (const units of [12, 12, 5]) {
    const { id, supplied } = present(shop.market.items.at(-1), "an item");
    const upload = { import: newId(shop) };
    const staged = stageImportCommand(idempotencyKeyId(shop.entries.length), 0, [
      { kind: "edit-item", item: { kind: "id", id }, delta: units, supplied },
    ]);
    shop.send({ ...staged, ...upload });
    shop.send({
      kind: "commit-import",
      ...upload,
      parts: 1,
      delivery: { ...names, contents: [units, 0, 0, 0], units },
    });
    for (let i = 0; i < 2; i++) shop.send({ kind: "apply-import" });
  }
}

/** Imports a row that edits every kind of value, first as planned before a colleague's new price, and then afresh. */
function importOverEdit(shop: HistoryWriter): void {
  addItem(shop, "Tray", 1);
  const item = present(shop.market.items.at(-1), "an item");
  const edit = {
    ...{ priceMinor: 80, texts: { title: "Oak", sku: `TRAY-${shop.rules}` }, terms: { maxPerOrder: 2 } },
    ...{ product: { name: `Trays ${shop.rules}` }, uses: [] },
  };
  const reference = { kind: "id", id: item.id } as const;
  const outdated = digestOfOverwritten(item, edit);
  shop.send({ kind: "change-item", item: reference, priceMinor: item.priceMinor + 1 });
  for (const overwrites of [outdated, digestOfOverwritten(item, edit)]) {
    const upload = { import: newId(shop) };
    const staged = stageImportCommand(idempotencyKeyId(shop.entries.length), 0, [
      { kind: "edit-item", item: reference, ...edit, overwrites: present(overwrites, "a digest") },
    ]);
    shop.send({ ...staged, ...upload });
    shop.send({ kind: "commit-import", ...upload, parts: 1 });
    for (let i = 0; i < 2; i++) shop.send({ kind: "apply-import" });
  }
}

/** Refunds too much of a line, so that its next refund takes from the other line. Then corrects both refunds. */
function reallocateRefund(shop: HistoryWriter): void {
  shop.send({ kind: "place", side: "buy", shape: "lines", lines: [named("Oil", 1), named("Wine", 1)] });
  const order = lastOrder(shop);
  for (const refundMinor of [1_000, 500]) shop.send({ kind: "refund", order, refundMinor, line: 0 });
  shop.send({ kind: "correct-refund", order, refundId: 1, refundMinor: 100, freedPaidElsewhere: false });
  shop.send({ kind: "correct-refund", order, refundId: 2, reallocate: true, freedPaidElsewhere: false });
}

/** Checks a guest out with repeated patches and a mistyped payment. Staff correct it and a parcel. Returns the order. */
function checkOutGuest(shop: HistoryWriter): OrderNumber {
  const [hold, metadata] = [newId(shop), [{ key: "address", value: "3 Mill Lane" }]];
  shop.send({ kind: "hold", hold, shape: "single", lines: [named("Box", 1)], ...holdLimits });
  for (let i = 0; i < 2; i++) shop.send({ kind: "annotate-hold", hold, metadata });
  shop.send({ kind: "settle-hold", hold, reference: "mistyped", ...unsearched });
  const [order, corrections] = [lastOrder(shop), ["mistyped again", `guest-${shop.rules}`]];
  shop.send({ kind: "annotate-order", order, metadata });
  shop.send({ kind: "annotate-order", order, metadata: [{ key: "payout", value: "failed" }], ifRevision: 0 });
  shop.send({ kind: "refund", order, refundMinor: 100, ifRevision: 0 });
  for (const reference of corrections)
    shop.send({ kind: "set-payment", order, purchase: [order], sharers: [], paid: "provider", reference });
  for (const reference of [...corrections, "mistyped", "paid again"])
    shop.send({ kind: "settle-hold", hold, reference, order, ...unsearched });
  shop.send({ kind: "fulfill", order, tracking: "DHL 1", ...seenRevision(shop, order) });
  shop.send({
    kind: "change-tracking",
    order,
    fulfillment: 1,
    tracking: "UPS 1",
    ...seenRevision(shop, order),
  });
  shop.send({ kind: "cancel-fulfillment", order, fulfillment: 1, ...seenRevision(shop, order) });
  return order;
}

/** Erases one of two guests' purchases that share a payment. */
function eraseGuest(shop: HistoryWriter): void {
  checkOutGuest(shop);
  const rowsBefore = shop.journal.length;
  const order = checkOutGuest(shop);
  const changes = shop.journal.slice(rowsBefore).map((row) => row.position);
  shop.send({
    kind: "forget-customer",
    customer: "",
    orders: [order],
    changes,
    sharedNotes: true,
    ownerless: changes,
  });
  shop.send({
    kind: "set-payment",
    order,
    purchase: [order],
    sharers: [],
    paid: "provider",
    reference: "late",
  });
}

/** Lets two changes of a concurrent webhook fail, retries one, and skips the other. */
function failDeliveries(shop: HistoryWriter): void {
  const options = { concurrency: 8, types: ["item.changed"], excludeTypes: ["customer.erased"] };
  const webhook = shop.create({ kind: "add-webhook", url: "https://erp.example/", options });
  const pending = ["a", "b"].map((id) => ({
    place: { position: shop.create({ kind: "change-item", item: byName("Cork"), delta: 1 }), index: 0 },
    id,
    error: "status 500",
    isHeldUp: false,
  }));
  const progress = {
    next: { position: shop.market.position, index: 1 },
    pending,
    settled: [],
    intervention: position(0),
  };
  const report = { webhook, delivered: webhook, accepted: false, isFinal: false, releases: false };
  const failed = { ...report, error: "status 500", progress };
  shop.send({ kind: "report-webhooks", frontend: 1, reports: [failed] });
  shop.send({ kind: "resolve-delivery", webhook, change: "unknown", action: "skip" });
  shop.send({ kind: "resolve-delivery", webhook, change: "a", action: "retry" });
  const intervention = shop.create({ kind: "resolve-delivery", webhook, change: "b", action: "skip" });
  const accepted = {
    ...report,
    accepted: true,
    progress: { ...progress, pending: [], settled: ["a"], intervention },
  };
  // The first of these reports was under way during the interventions.
  for (const each of [failed, accepted]) shop.send({ kind: "report-webhooks", frontend: 1, reports: [each] });
}

function runSale(shop: HistoryWriter): void {
  const item = addItem(shop, "Ticket", 9);
  const [name, nonce] = [`drop-${shop.rules}`, newId(shop)];
  const sale = shop.create({
    kind: "create-sale",
    name,
    items: [item],
    products: [],
    admissionSeconds: 10,
    nonce,
    seedHash: "00",
    presale: true,
    ...(shop.rules >= 10 && { unitsPerBuyer: 2 }),
    opensAt: 1_900_000_000_000,
  });
  shop.send({ kind: "issue-admission", name, nonce, lot: 1 });
  for (const pacing of ["scarcest", "total"] as const) shop.send({ kind: "pace-sale", name, pacing });
  shop.send({ kind: "reschedule-sale", name, opensAt: 0 });
  shop.send({ kind: "admit", steps: [{ sale, below: 2 ** 30, count: 3, hasQueue: true, frontends: [7] }] });
  const hold = newId(shop);
  shop.send({
    kind: "hold",
    hold,
    shape: "single",
    lines: [named(item, 1)],
    customer: "Cy",
    admission: { sale: nonce, customer: "Cy", arrival: 0, lot: 2 },
    ...holdLimits,
  });
  passSeconds(shop, 3);
  shop.send({ kind: "settle-hold", hold, reference: "late", ...unsearched });
  shop.send({ kind: "change-sale", name, state: "ended" });
}

function administer(shop: HistoryWriter): void {
  const session = shop.create({ kind: "open-session" });
  shop.send(order(requestIdInSession(0, session), "sell", named("Cork", 2)));
  shop.send({ kind: "cancel", order: lastOrder(shop) });
  shop.send(acknowledgement(1, [], session));
  const key = shop.create({
    kind: "add-key",
    name: `web-${shop.rules}`,
    scopes: ["checkout"],
    nonce: newId(shop),
  });
  shop.send({ kind: "change-key", key, status: "revoked" });
  shop.send({ kind: "start-access", access: "private", run: shop.rules });
  shop.send({ kind: "set-access", changes: { kind: "open" }, by: { key: { id: 0, name: "local" } } });
  const webhook = shop.create({ kind: "add-webhook", url: "https://shop.example/" });
  const report = { webhook, delivered: webhook, accepted: false, isFinal: false, releases: false };
  for (const each of [report, { ...report, error: "status 410", isFinal: true }])
    shop.send({ kind: "report-webhooks", frontend: 1, reports: [each] });
  shop.send({ kind: "resume-webhook", webhook });
  shop.send({ kind: "rotate-webhook", webhook, overlapSeconds: 60 });
  shop.send({ kind: "move-webhook", webhook, url: "https://moved.example/" });
  for (const url of ["https://shop.example/", "https://moved.example/"])
    shop.send({ kind: "report-webhooks", frontend: 1, reports: [{ ...report, error: "status 500", url }] });
  shop.send({ kind: "remove-webhook", webhook });
}

/** Sends the commands with which a point-in-time restore keeps what cannot be taken back. */
function keepAfterRestore(shop: HistoryWriter): void {
  const refunded = present(
    rowsOf(shop.market, holdsTable)
      .all()
      .findLast(({ marks }) => marks?.refundCause),
    "a refunded hold",
  );
  for (const payment of [{}, { refused: { payment: 7, cause: "paid-twice" }, reference: "kept" }])
    shop.send({ kind: "keep-refund", refunded: { ...refunded, hold: newId(shop) }, ...payment });
  const [hold, number] = [newId(shop), orderNumber(lastOrder(shop) + 1)];
  shop.send({ kind: "skip-orders", next: orderNumber(number + 2) });
  shop.send({ kind: "keep-shipped-hold", hold, number });
  shop.send({ kind: "settle-hold", hold, reference: "shipped", ...unsearched });
  shop.send({ kind: "keep-shipped-key", number });
  shop.send({ kind: "place", side: "buy", shape: "single", lines: [named("Wine", 3)] });
  const carried = { order: lastOrder(shop), by: { carriedFrom: position(90_000) } };
  shop.send({ kind: "refund", refundMinor: 500, ...carried });
  shop.send({
    kind: "return-units",
    lines: [{ line: 0, quantity: 1 }],
    restock: true,
    exchangedFor: number,
    ...carried,
  });
  shop.send({ kind: "cancel", ...carried });
}

function eraseCustomer(shop: HistoryWriter, customer: string): void {
  const orders = shop.orders.filter((number) => shop.order(number).order.customer === customer);
  const positions = shop.journal
    .filter((row) => JSON.stringify(row).includes(`"${customer}"`))
    .map((row) => row.position);
  for (let i = 0; i < positions.length; i += 100)
    shop.send({
      kind: "forget-customer",
      customer,
      orders,
      changes: positions.slice(i, i + 100),
      ...(shop.rules >= 11 && { sharedNotes: true }),
    });
}

/** Returns the entries that follow `earlierEntries`, under the newest rules. */
export function continueHistory(earlierEntries: readonly Uint8Array[]): readonly Uint8Array[] {
  const shop = new HistoryWriter(earlierEntries);
  if (earlierEntries.length === 0) openShop(shop);
  shop.send({ kind: "adopt-rules", version: latestRules });
  manageItems(shop);
  checkOut(shop);
  abandonCarts(shop);
  drawOrders(shop, { 9: 15, 10: 30, 13: 20, 14: 10, 15: 10, 16: 15, 17: 10 }[latestRules] ?? 70);
  sellOut(shop);
  endSeason(shop);
  sellDownload(shop);
  if (shop.rules >= 12) renameHeldItem(shop);
  if (shop.rules >= 13) {
    editSoldVariant(shop);
    receiveDelivery(shop);
    reallocateRefund(shop);
    drawPayments(shop, 16);
    eraseGuest(shop);
    failDeliveries(shop);
  }
  if (shop.rules >= 14) payLater(shop);
  if (shop.rules >= 16) {
    importOverEdit(shop);
    drawMovements(shop);
    useSafeDefaults(shop);
  }
  if (shop.rules >= 17) keepBooks(shop);
  runSale(shop);
  administer(shop);
  keepAfterRestore(shop);
  eraseCustomer(shop, "Ann");
  if (shop.rules >= 13) drawPayments(shop, 3);
  drawOrders(shop, 5);
  return shop.entries.slice(earlierEntries.length);
}
