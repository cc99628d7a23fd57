/** Refusals that concern items, stock, locations and imports. */
import assert from "node:assert/strict";
import { encodeCommand } from "../../src/api/http/writes/change-result.ts";
import { decodeCommand } from "../../src/app/schema.ts";
import type { Attempt } from "./attempt.ts";
import { after, type Cases, corrected, repeat, unblocked, wrongParameter } from "./case.ts";
import { sellInstead } from "./order-cases.ts";
import { askForFewer } from "./purchase-cases.ts";

const addBundle = (a: Attempt): Promise<unknown> => a.addItem(`${a.name}-set`, { uses: [{ name: a.name }] });

/** The fields with which the route names an item. */
function naming(a: Attempt, name: string): Record<string, unknown> {
  if (a.route === "POST /sales") return { items: [name] };
  if (a.route === "POST /stocks") return { uses: [{ name }] };
  return Object.hasOwn(Object(a.body), "lines") ? a.units(1, { name }) : { name };
}

/** The fields with which the route names a location. */
function located({ route }: Attempt, location: string): Record<string, unknown> {
  if (/(orders|holds|exchange)$/.test(route)) return { from: [location] };
  if (route === "POST /transfers") return { from: location };
  return { location, ...(route.startsWith("PATCH") && { delta: 1 }) };
}

/** Leaves an import unfinished, as a front-end does that dies. It repeats the first command of a dry run, for real. */
async function abandonImport(a: Attempt): Promise<void> {
  const { market } = a.world;
  market.commandCounts.clear();
  await a.ok(
    "POST /stocks/import?dryRun=true&similar=new",
    "name,sku,price,quantity\nAbandoned,ABANDONED,1,1\n",
  );
  for (const bytes of [...market.commandCounts.keys()]) {
    const command = decodeCommand(Buffer.from(bytes, "hex"));
    if (command.kind !== "stage-import") continue;
    const id = { kind: "client", key: command.import, earlier: [] } as const;
    market.submit([
      encodeCommand({ kind: command.kind, id, import: command.import, part: 0, rows: command.rows }),
    ]);
  }
}

const foundInFile = [
  "item-not-found",
  "location-not-found",
  "location-taken",
  "insufficient-stock",
  "no-own-stock",
  "uses-nested",
  "uses-repeated",
  "max-quantity-exceeded",
  "stock-changed",
  "item-edited",
  "name-taken",
  "sku-taken",
].map((reason) => [
  `${reason} on stocks/import`,
  "The front-end compares the file with the items first, so this takes a concurrent edit.",
]);

export const stockCases: Cases = {
  "parts-required": "It takes over 500 waiting orders. The tests of default shelves follow its advice.",
  ...Object.fromEntries(foundInFile),
  "file-refused on stocks": {
    async steps(a) {
      const skip = await a.refused(
        /By HTTP, .*with (skipUnknown=true)/,
        `name,quantity\n${a.name},10\nUnknown,1\n`,
      );
      assert.equal((await a.ok(`${a.route}?${skip}`, a.body)).unknownCount, 1);
      await a.refused(/"default".* --same-location NAME=EXISTING/, `name,quantity @ Mall\n${a.name},9\n`);
      await a.ok(`${a.route}?setStock=true&sameLocation=Mall=default`, a.body);
      assert.equal((await a.ok(`GET /stocks/${a.name}`)).quantity, 9);
    },
  },
  "file-refused": async (a) => {
    const file = `${a.body}`;
    await a.refused(/column/, "colour,size\nred,4\n");
    await a.retry(file);
  },
  "import-in-progress on holds|to-ship": "Lasts only while another request's file is being applied.",
  "import-in-progress": unblocked(abandonImport, /try again in a few seconds/, (a) =>
    a.world.market.tick(11),
  ),
  "delivery-name-taken": async (a) => {
    await a.ok(`${a.route}?delivery=first`, `name,received\n${a.name},1\n`);
    const before = (await a.ok(`GET /stocks/${a.name}`)).quantity;
    await a.refused(/give them another name/, `name,received\n${a.name},2\n`, "?delivery=first");
    await a.ok(`${a.route}?delivery=second`, a.body);
    assert.equal((await a.ok(`GET /stocks/${a.name}`)).quantity, Number(before) + 2);
  },
  "import-dropped": async (a) => {
    const { market } = a.world;
    const stall = (): void => market.tick(11);
    market.appliedListeners.add(stall);
    await a.refused(/try again/).finally(() => market.appliedListeners.delete(stall));
    await a.retry();
  },

  "item-not-found on :name": wrongParameter("nothing", /no item "nothing"/),
  "item-not-found": corrected(
    (a) => naming(a, "nothing"),
    /no item "nothing"/,
    (a) => naming(a, a.name),
  ),
  "name-taken": corrected(
    () => ({ name: "FishCo" }),
    /Choose another name/,
    (a) => ({ name: a.unused }),
  ),
  "sku-taken": async (a) => {
    await a.ok("PATCH /stocks/FishCo", { sku: a.name });
    await a.refused(/change that item's sku first/, { sku: a.name });
    await a.ok("PATCH /stocks/FishCo", { sku: a.unused });
    await a.retry();
  },
  "period-reversed": after(
    (a) => a.ok(a.route, { availableFrom: "2098-01-01T00:00:00Z" }),
    corrected(
      () => ({ availableUntil: "2097-01-01T00:00:00Z" }),
      /Send both availableFrom and availableUntil, or null/,
      () => ({ availableFrom: null }),
    ),
  ),
  "options-taken on stocks/import": async (a) => {
    const file = (size: string) =>
      `name,price,product,options\n${a.name},1,${a.name},size=S\nBoarCo,1,${a.name},size=${size}\n`;
    await a.refused(/Give one of them other options/, file("S"));
    await a.retry(file("M"));
  },
  "options-taken": async (a) => {
    const variant = (size: string) => ({ product: a.name, options: { size } });
    await a.ok("POST /stocks", { name: `${a.name} S`, priceMinor: 1, quantity: 1, ...variant("S") });
    await a.refused(/Give one of them other options/, variant("S"));
    await a.retry({ ...(a.body as object), ...variant("M") });
  },
  "not-a-variant": async (a) => {
    await a.editItem({ product: null });
    const options = { size: "42" };
    await a.refused(/Name its product too/, { options });
    await a.editItem({ options, product: a.unused });
  },
  "uses-repeated": corrected(
    () => ({ uses: [{ name: "FishCo" }, { id: 1 }] }),
    /lists "(\w+)" twice. Add its units up/,
    (_, name) => ({ uses: [{ name, units: 2 }] }),
  ),
  "uses-nested": after(
    (a) => a.addItem(a.bought, { uses: [{ name: "FishCo" }] }),
    corrected(
      (a) => ({ uses: [{ name: a.bought }] }),
      /list the items that hold the stock/,
      () => ({ uses: [{ name: "FishCo" }] }),
    ),
  ),
  "no-own-stock on holds|exchange":
    "These requests buy, which takes the stock of the items that a bundle uses.",
  "no-own-stock on PATCH": async (a) => {
    await addBundle(a);
    a.body = { delta: 1 };
    await wrongParameter(`${a.name}-set`, /Name the items that it uses/)(a);
  },
  "no-own-stock": after(
    addBundle,
    corrected(
      (a) => ({ ...naming(a, `${a.name}-set`), ...(a.route === "POST /orders" && { type: "sell" }) }),
      /Name the items that it uses/,
      (a) => naming(a, a.name),
    ),
  ),
  "product-exists": async (a) => {
    await a.addItem(a.unused);
    await a.editItem({ product: await a.refused(/product "(.+)" already.*move the variants into it/) });
  },
  "product-not-found": async (a) => {
    a.parameter = a.bought;
    if (a.route === "GET /live") a.body = { product: a.bought };
    if (a.route === "POST /sales") a.body = { name: a.name, products: [a.bought] };
    await a.editItem({ product: await a.refused(/No item has the product "(.+)"/) });
    await a.retry();
  },
  "item-protected on product-groups": "Takes a product with 100,000 variants and customers.",
  "item-protected on PATCH": async (a) => {
    await a.addItem(a.bought, { quantity: 1, product: a.name });
    await a.addSale({ items: undefined, products: [a.name] });
    await a.ok(await a.refused(/use (PATCH \S+)\./, { product: a.unused }), { name: a.unused });
  },
  "item-protected": async (a) => {
    await a.addItem(a.bought);
    await a.addSale();
    await a.addSale({ name: a.bought, items: undefined, products: [a.bought] });
    const edit = a.route.endsWith("import")
      ? `name,price,product,options,uses\n${a.name},1,${a.bought},size=M,\n`
      : { product: a.bought, uses: [{ name: a.name }] };
    await a.ok(`POST /sales/${await a.refused(/two running sales, "(.+)" and another. End one/, edit)}/end`);
    await a.retry();
  },

  "insufficient-stock on waiting-list": "A customer joins because the stock is insufficient.",
  "insufficient-stock on cancel": unblocked(
    after(sellInstead, (a) => a.editItem({ delta: -13 })),
    /wait for more/,
    (a) => a.editItem({ delta: 3 }),
  ),
  "insufficient-stock on stocks": async (a) => {
    const { id } = await a.ok("POST /holds", a.units(2));
    await a.refused(/release these with "restock": false/, { onHand: 0, expected: 10 });
    await a.ok(`DELETE /holds/${id}`, { restock: false });
    await a.retry({ expected: 8 });
  },
  "insufficient-stock on transfers": askForFewer(11, /it has (\d+) units free/),
  "insufficient-stock": askForFewer(11, /Only (\d+) .*Ask for fewer/),
  "stock-changed": corrected(
    () => ({ onHand: 5, expected: 9 }),
    /has (\d+) of.*ount again/,
    (_, units) => ({ expected: Number(units) }),
  ),
  "max-quantity-exceeded on cancel": "Only under the rules of early releases.",
  "max-quantity-exceeded on stocks": corrected(
    () => ({ delta: 5_000 }),
    /allows (\d+)/,
    (_, room) => ({ delta: Number(room) }),
  ),
  "max-quantity-exceeded on transfers": async (a) => {
    await a.editItem({ delta: 5_000, location: "damaged" });
    await a.retry(a.units(await a.refused(/allows (\d+)/, { ...a.units(5_000), from: "damaged" })));
  },
  "max-quantity-exceeded": after((a) => a.editItem({ maxPerOrder: 1 }), askForFewer(2, /allows (\d+)/)),

  "location-not-found on PATCH /holds": "A change of a hold names no location.",
  "location-not-selling on PATCH /holds": "A change of a hold names no location.",
  "location-not-found on stocks|return": async (a) => {
    await a.ok(await a.refused(/add it with (POST \S+)\./, located(a, a.unused)), { name: a.unused });
    await a.retry();
  },
  "location-not-found": corrected(
    (a) => located(a, "defualt"),
    /Correct the name/,
    (a) => located(a, "default"),
  ),
  "location-not-selling": corrected(
    (a) => located(a, "damaged"),
    /Name another location/,
    (a) => located(a, "default"),
  ),
  "location-taken": corrected(
    () => ({ name: "north" }),
    /choose another name/,
    (a) => ({ name: a.unused }),
  ),

  "out-of-range on GET /(orders|purchases|stocks|changes|reports/cash-book)$":
    "Takes an export over HTTP/1.0 that exceeds its temporary file.",
  "out-of-range on cancel|return": "Takes a stock near 2^53, or returns with thousands of parts.",
  "out-of-range on import": {
    market: {},
    async steps(a) {
      // In a market without any sku, the import would first ask whether its items are new.
      await a.editItem({ sku: "FIRST" });
      a.world.market.overrideRules({ importBytesMax: 400 });
      const rows = Array.from({ length: 6 }, (_, i) => `${"x".repeat(70)}${i},S${i},1,1\n`);
      const file = (part: readonly string[]): string => `name,sku,price,quantity\n${part.join("")}`;
      await a.refused(/Split the file/, file(rows));
      for (const row of rows) await a.retry(file([row]));
    },
  },
  "out-of-range on POST /stocks": corrected(
    () => ({ quantity: 5_001 }),
    /Give it fewer units/,
    () => ({ quantity: 5_000 }),
  ),
  "out-of-range on PATCH /stocks": corrected(
    () => ({ delta: 5_001, location: "damaged" }),
    /Give it fewer units/,
    () => ({ delta: 5_000 }),
  ),
  "out-of-range on transfers": after(
    (a) => a.editItem({ delta: 4_999, location: "damaged" }),
    corrected(
      () => ({ to: "damaged" }),
      /Give it fewer units/,
      (a) => a.units(1),
    ),
  ),
  "out-of-range on locations": {
    market: {},
    isLong: true,
    async steps(a) {
      await repeat(200, (i) => a.send(a.route, { name: `shelf${i}` }));
      await a.refused(/Use one that exists/);
      await a.editItem({ delta: 1, location: "shelf1" });
    },
  },
  "out-of-range": {
    market: {},
    async steps(a) {
      a.world.market.overrideRules({ purchaseCountsMax: 1, purchaseCountsKept: 0 });
      await a.addItem("Past", { quantity: 1, maxPerCustomer: 1 });
      await a.ok("POST /orders", { name: "Past", quantity: 1, customer: "ann" });
      await a.editItem({ maxPerCustomer: 2 });
      await a.refused(/retire the items of past sales.*a second later/);
      await a.ok("PATCH /stocks/Past", { retired: true });
      a.world.market.tick();
      await a.retry();
    },
  },
};
