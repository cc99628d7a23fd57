/** A shop's history that leaves rows in nearly every table. It is short, because each flipped bit costs a whole scrub. */
import assert from "node:assert/strict";
import { stageImportCommand } from "../../lab/features/imports/generator.test-support.ts";
import {
  at,
  idempotencyKeyId,
  named,
  order,
  requestIdInSession,
} from "../../src/app/fixture.test-support.ts";
import {
  apply,
  type Command,
  decodeCommand,
  emptyMarket,
  encodeCommand,
  latestRules,
  replyText,
  schema,
} from "../../src/app/schema.ts";
import type { Hash128 } from "../../src/lib/hash128.ts";
import { orderNumber, type Position, position, ticks } from "../../src/lib/units.ts";
import type { RowChanges } from "../../src/market/state/state.ts";
import { StoredRowCache } from "../../src/market/state/stored-rows.ts";

type WithoutId<C> = C extends unknown ? Omit<C, "id"> : never;

const hourMs = 3_600_000;
const operator = { key: { id: 0, name: "local" } };
const holdLimits = { ticks: 30, ticksMax: 60, unitsMax: 100 };
const byName = (name: string) => ({ kind: "name", name }) as const;
const oneUnit = [{ line: 0, quantity: 1 }];
const basket = { shape: "lines", lines: [named("Wine", 3), named("Oil", 1)] } as const;

class ShopLog {
  readonly market = emptyMarket();
  readonly entries: RowChanges[] = [];
  readonly #stored = new StoredRowCache(schema);
  time = at;

  /** An id that no earlier command had. */
  get newId(): Hash128 {
    return [this.market.position, 0, 0, 9];
  }

  /** Applies a command that must succeed, and returns its position. */
  send(body: WithoutId<Command> | Command): Position {
    const id = idempotencyKeyId(this.market.position);
    const command = decodeCommand(encodeCommand({ id, ...body } as Command));
    const { replies, rows } = apply(this.market, { at: this.time, commands: [command] }, this.#stored);
    for (const reply of replies) assert.notEqual(reply.kind, "refused", `${body.kind}: ${replyText(reply)}`);
    this.#stored.remember(rows);
    this.entries.push(rows);
    return this.market.position;
  }
}

function checkOut(shop: ShopLog, customer: string): void {
  const hold = shop.newId;
  shop.send({
    kind: "hold",
    hold,
    ...basket,
    ...holdLimits,
    customer,
    sourcing: { from: ["default"], isWhole: false },
  });
  shop.send({ kind: "change-hold", hold, lines: [named("Wine", 4), named("Oil", 1)], unitsMax: 100 });
  shop.send({ kind: "confirm-hold", hold, version: 2, reference: `paid ${shop.market.nextOrder}` });
  shop.time += 30 * hourMs;
}

function openUnderOldRules(shop: ShopLog): void {
  const items = ["Wine", "Oil", "Ticket"].map((name) => ({ name, priceMinor: 900, quantity: 500 }));
  const definition = {
    name: "stocks",
    resource: "stocks",
    currency: "USD",
    sides: ["buy", "sell"],
    items,
  } as const;
  shop.send({ kind: "found", rules: 8, definition });
  shop.send({ kind: "add-location", name: "north", sells: true });
  for (const customer of ["Ann", "Bob  Lee"]) checkOut(shop, customer);
}

function manageItems(shop: ShopLog): void {
  shop.send({ kind: "adopt-rules", version: latestRules });
  shop.send({ kind: "set-item-defaults", requiresShipping: true, coversBundles: true, saleUnitsPerBuyer: 2 });
  shop.send({
    kind: "edit-item",
    item: byName("Wine"),
    terms: { requiresShipping: true, maxPerCustomer: 99 },
  });
  shop.send({ kind: "transfer", from: "default", to: "north", lines: [named("Wine", 30)] });
  const item = { name: "Rare", sku: "R-1", priceMinor: 70, quantity: 1, product: { name: "Rarity" } };
  const source = { system: "shop", handle: "rare", variant: "a" };
  const staged = stageImportCommand(idempotencyKeyId(1_000), 0, [{ kind: "add-item", item, source }]);
  shop.send(staged);
  const delivery = { foldedName: "dn 1", name: "DN 1", contents: shop.newId, units: 1 };
  shop.send({ kind: "commit-import", import: staged.import, parts: 1, delivery });
  for (let i = 0; i < 2; i++) shop.send({ kind: "apply-import" });
  shop.send({ kind: "edit-product", product: "Rarity", terms: { maxPerCustomer: 4 } });
  shop.send({ kind: "place", side: "buy", shape: "single", lines: [named("Rare", 1)], customer: "Cy" });
  for (const customer of ["Dee", "Eve"])
    shop.send({
      kind: "join-waiting-list",
      item: byName("Rare"),
      quantity: 1,
      customer,
      hold: shop.newId,
      ticks: 30,
    });
  shop.send({ kind: "change-item", item: byName("Rare"), delta: 1 });
  shop.send({ kind: "set-offers", isPaused: true });
  shop.send({ kind: "release-holds", customer: "Dee" });
  shop.send({ kind: "release-holds", name: "Ticket" });
}

function changeOrders(shop: ShopLog): void {
  const number = shop.market.nextOrder;
  const adjustments = [{ kind: "tax", label: "VAT", amountMinor: 513, line: 0 }] as const;
  const metadata = [{ key: "address", value: "1 High St" }];
  shop.send({ kind: "place", side: "buy", ...basket, customer: "Bob Lee", adjustments, metadata });
  shop.send({
    kind: "set-payment",
    order: number,
    paid: "provider",
    purchase: [],
    sharers: [],
    reference: `card ${number}`,
  });
  shop.send({ kind: "fulfill", order: number, tracking: `DHL ${number}` });
  shop.send({ kind: "return-units", order: number, lines: oneUnit, restock: false });
  shop.send({ kind: "refund", order: number, refundMinor: 50 });
  shop.send({ kind: "reverse-refund", order: number, refundId: 1 });
  const purchase = { order: number, context: { orders: [], isShared: false } };
  const refunds = [{ id: `refund ${number}`, amountMinor: 50, state: "pending" }] as const;
  const purchaseVersion = shop.market.position;
  const payments = [{ id: `card ${number}`, receivedMinor: 700, refunds }];
  shop.send({ kind: "copy-provider", ...purchase, purchaseVersion, payments });
  shop.send({ kind: "record-movement", ...purchase, amountMinor: 5, method: "cash", overpaid: true });
  shop.time -= hourMs;
  checkOut(shop, "Bob  Lee");
  shop.send({ kind: "cancel", order: orderNumber(number + 1) });
}

function runSale(shop: ShopLog): void {
  const [name, nonce] = ["drop", shop.newId];
  const terms = {
    admissionSeconds: 10,
    seedHash: "00",
    presale: true,
    unitsPerBuyer: 2,
    opensAt: 2 * at,
  } as const;
  const sale = shop.send({ kind: "create-sale", name, nonce, items: ["Ticket"], products: [], ...terms });
  shop.send({ kind: "issue-admission", name, nonce, lot: 1 });
  shop.send({ kind: "pace-sale", name, pacing: "total" });
  shop.send({ kind: "reschedule-sale", name, opensAt: 0 });
  shop.send({
    kind: "admit",
    steps: [
      {
        sale,
        below: 2 ** 30,
        count: 3,
        hasQueue: true,
        frontends: [7],
        barriers: [{ rank: 2 ** 31, until: ticks(9) }],
      },
    ],
  });
  const purchase = { shape: "single", lines: [named("Ticket", 1)], customer: "Cy" } as const;
  const admission = { sale: nonce, customer: "Cy", arrival: 0, lot: 2 };
  shop.send({ kind: "hold", hold: shop.newId, ...purchase, admission, ...holdLimits });
}

function administer(shop: ShopLog): void {
  const number = shop.market.nextOrder;
  shop.send({ kind: "skip-orders", next: orderNumber(number + 2) });
  shop.send({ kind: "keep-shipped-hold", hold: shop.newId, number });
  shop.send(order(requestIdInSession(0, shop.send({ kind: "open-session" })), "sell", named("Oil", 2)));
  const batch = { place: 0, content: shop.newId };
  shop.send(order({ kind: "client", key: shop.newId, earlier: [], batch }, "buy", named("Oil", 1)));
  const webhook = shop.send({
    kind: "add-webhook",
    url: "https://shop.example/",
    options: { concurrency: 8 },
  });
  shop.send({ kind: "rotate-webhook", webhook, overlapSeconds: 60 });
  const place = { position: shop.market.position, index: 0 };
  const pending = [{ place, id: "a", error: "status 500", isHeldUp: false }];
  const progress = { next: { ...place, index: 1 }, pending, settled: [], intervention: position(0) };
  const report = { webhook, delivered: webhook, accepted: false, isFinal: false, releases: false };
  for (const each of [report, { ...report, progress }])
    shop.send({ kind: "report-webhooks", frontend: 1, reports: [each] });
  const key = {
    id: shop.send({ kind: "add-key", name: "web", scopes: ["checkout"], nonce: shop.newId }),
    name: "web",
  };
  shop.send({
    kind: "set-access",
    changes: { kind: "shop", secondsPerItem: 100, hideSalesFigures: true },
    by: operator,
  });
  shop.send({
    kind: "hold",
    hold: shop.newId,
    ...basket,
    ...holdLimits,
    customer: "Cy",
    by: { key, buyer: "Cy" },
  });
  shop.send({ kind: "set-access", changes: { kind: "open" }, by: operator });
}

function erase(shop: ShopLog, customer: string): void {
  const isTheirs = (row: object): boolean => JSON.stringify(row).includes(`"${customer}"`);
  const orders = shop.entries.flatMap((rows) => rows.orders.filter(isTheirs).map(({ number }) => number));
  const changes = shop.entries.flatMap((rows) => rows.journal.filter(isTheirs).map((row) => row.position));
  shop.send({ kind: "forget-customer", customer, orders, changes });
}

/** Leaves an accepted import unfinished. Its row needs an overflow page. */
function beginImport(shop: ShopLog): void {
  const items = Array.from({ length: 40 }, (_, i) => ({
    name: `${i}`.padEnd(110, "x"),
    priceMinor: 1,
    quantity: 1,
  }));
  const rows = items.map((item) => ({ kind: "add-item", item }) as const);
  const staged = { ...stageImportCommand(idempotencyKeyId(1_001), 0, rows), import: shop.newId };
  shop.send(staged);
  shop.send({ kind: "commit-import", import: staged.import, parts: 1, by: operator });
}

function continueTrading(shop: ShopLog): void {
  for (let i = 0; i < 2; i++) shop.send({ kind: "apply-import" });
  changeOrders(shop);
  shop.send({ kind: "cancel", order: orderNumber(1) });
  erase(shop, "Cy");
}

type Group = readonly RowChanges[];

/** Returns the entries of each transaction before the damage, and those of one transaction after it. */
export function shortHistory(): { readonly before: readonly Group[]; readonly after: Group } {
  const shop = new ShopLog();
  const play = (step: (shop: ShopLog) => void): Group => {
    const first = shop.entries.length;
    step(shop);
    return shop.entries.slice(first);
  };
  const steps = [
    openUnderOldRules,
    manageItems,
    changeOrders,
    runSale,
    administer,
    () => erase(shop, "Ann"),
    beginImport,
  ];
  return { before: steps.map(play), after: play(continueTrading) };
}
