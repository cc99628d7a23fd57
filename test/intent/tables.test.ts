/**
 * A table changes only what it says without doubt. Each case draws a shop and an intended change, and writes the change
 * as a table, perhaps with a trap. A table without a trap must do exactly what was meant. One with a trap must do the
 * same, or be refused and change nothing. The books here are plain numbers, and the market is seen only through HTTP.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { testSeed } from "../../scripts/test-seed.ts";
import { allItems } from "../../src/api/routes/imports/import.test-support.ts";
import { shareWorkbookThread } from "../../src/imports/read/xlsx/shared-thread.test-support.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { Dice, errorValues, saveTable, spellInteger, type Table } from "./table-spellings.ts";

shareWorkbookThread();

type Shop = Awaited<ReturnType<typeof shopFor>>;

interface Case {
  readonly path: string;
  readonly table: Table;
  readonly hasTrap: boolean;
  /** The state that the table means, and a function that reads the real one. */
  readonly meant: unknown;
  read(): Promise<unknown>;
  /** The headings that the reply must name for its columns. */
  readonly columns: Readonly<Record<string, string>>;
  readonly needsWarning?: boolean;
  /** How many parcels are in doubt, so that they are refused while the others ship. */
  readonly doubtful?: number;
}

async function judge({ world }: Shop, dice: Dice, drawn: Case): Promise<boolean> {
  const before = await drawn.read();
  for (const query of ["dryRun=true", "dryRun=false", "dryRun=false"]) {
    const body = saveTable(dice, drawn.table);
    const response = await fetch(`${world.url}${drawn.path}${query}`, { method: "POST", body });
    const reply = (await response.json()) as { data?: { problems: []; warnings: []; columns: object } };
    const [now, shown] = [await drawn.read(), JSON.stringify([drawn.table, reply])];
    const isRefused = reply.data === undefined;
    const expected = isRefused || query === "dryRun=true" ? before : drawn.meant;
    assert(isDeepStrictEqual(now, expected), `misread: ${shown}\n${JSON.stringify({ now, expected })}`);
    const refusals = drawn.doubtful ?? 0;
    assert(drawn.hasTrap || reply.data?.problems.length === refusals, `not ${refusals} refusals: ${shown}`);
    if (reply.data === undefined) {
      assert.equal(response.status, 422, shown);
      return false;
    }
    if (!drawn.hasTrap) assert.partialDeepStrictEqual(reply.data.columns, drawn.columns, shown);
    if (drawn.needsWarning) assert(reply.data.warnings.length > 0, `no warning: ${shown}`);
  }
  return true;
}

async function checkCases(
  t: TestContext,
  draw: (shop: Shop, dice: Dice, id: number) => Promise<Case>,
  cases = byDepth(15, 40, 300),
): Promise<void> {
  const shop = await shopFor(t);
  const outcomes = new Set<boolean>();
  for (let seed = testSeed; seed < testSeed + cases; seed++) {
    const dice = new Dice(seededRandom(seed));
    try {
      outcomes.add(await judge(shop, dice, await draw(shop, dice, seed)));
    } catch (cause) {
      throw new Error(`Replay: BAZAAR_TEST_SEED=${seed} node --test test/intent/tables.test.ts`, { cause });
    }
  }
  assert.equal(outcomes.size, 2, "some tables are accepted, and some are refused");
}

/** An order in the books: the units that each line has to ship, and the tracking text of each parcel. */
interface Books {
  open: number[];
  parcels: (string | undefined)[];
}

/** Places an order of plain items and bundles. One of its units may be returned. */
async function drawOrder(
  { ok }: Shop,
  dice: Dice,
  names: readonly string[],
): Promise<Books & { number: number }> {
  const lines = dice
    .shuffle(names)
    .slice(dice.between(0, names.length - 1))
    .map((name) => ({ name, quantity: dice.between(2, 4) }));
  const { number } = await ok("POST /orders", { lines });
  const open = lines.map(({ quantity }) => quantity);
  if (dice.chance(0.2)) {
    await ok(`POST /orders/${number}/return`, { lines: [{ line: 0, quantity: 1 }] });
    open[0] = (open[0] ?? 0) - 1;
  }
  return { number, open, parcels: [] };
}

async function drawTrackingTable(shop: Shop, dice: Dice, id: number): Promise<Case> {
  const names = [`Game ${id}`, `Dice ${id}`, `Box ${id}`];
  for (const name of names.slice(0, 2)) await shop.add(name, { quantity: 99, requiresShipping: true });
  await shop.add(`Box ${id}`, { uses: [{ name: `Dice ${id}`, units: 2 }] });
  const bystander = await drawOrder(shop, dice, names);
  const orders = [bystander];
  const columns = {
    order: dice.pick(["order", "Order #", "Order - Number", "order_number", "ORDER NO.", "Order ID"]),
    tracking: dice.pick(["tracking", "Tracking Number", "Shipment - Tracking Number", "trackingCode"]),
  };
  const counts = dice.pick(["nothing", "orders", "lines"]);
  const rows: Record<string, string>[] = [];
  let needsWarning = false;
  for (let left = dice.between(1, 3); left > 0; left--) {
    const order = await drawOrder(shop, dice, names);
    orders.push(order);
    const tracking = dice.pick([`DHL ${id}-${left}`, `00340${id}${left}`, `1Z,${id};${left}`]);
    const fate = dice.pick(["ships", "ships", "ships", "left already", "void", "no label"]);
    const units = order.open.map((open) => (counts === "lines" ? dice.between(1, open) : open));
    const common = {
      order: dice.pick([spellInteger(dice, order.number), `#${order.number}`, `="${order.number}"`]),
      tracking:
        fate === "no label" ? dice.pick(["", "-", "N/A", "0"]) : dice.pick([tracking, `="${tracking}"`]),
      status: dice.pick(
        fate === "void" ? ["Cancelled", "Void", "VOIDED", "Label canceled"] : ["Shipped", ""],
      ),
    };
    const total =
      counts === "orders"
        ? spellInteger(
            dice,
            units.reduce((a, b) => a + b),
          )
        : "";
    if (counts !== "lines") rows.push({ ...common, quantity: total });
    else
      rows.push(...units.map((n, line) => ({ ...common, line: `${line}`, quantity: spellInteger(dice, n) })));
    needsWarning ||= fate === "void";
    if (fate === "void" || fate === "no label") continue;
    if (fate === "left already") {
      // A line that keeps enough units would leave in doubt whether the row means a further parcel.
      if (counts === "lines")
        for (const row of rows.slice(-units.length)) row.quantity = `${order.open[Number(row.line)]}`;
      await shop.ok(`POST /orders/${order.number}/fulfillments`, {});
    }
    order.open = order.open.map((open, line) => (fate === "ships" ? open - (units[line] ?? 0) : 0));
    order.parcels.push(tracking);
  }
  const cells: [string, (row: Record<string, string>) => string | undefined][] = [
    [columns.order, (row) => row.order],
    [columns.tracking, (row) => row.tracking],
    [dice.pick(["Status", "Label Status"]), (row) => row.status],
    [dice.pick(["Line 1", "metadata.order", "State"]), () => dice.pick(["1 High St", "1"])],
  ];
  if (counts !== "nothing") cells.push([dice.pick(["Quantity", "Qty"]), (row) => row.quantity]);
  if (counts === "lines") cells.push(["line", (row) => row.line]);
  const trap = dice.pick(["", "", "", "error", "order", "tracking", "copy"]);
  if (trap === "error") rows.push({ order: `${bystander.number}`, tracking: dice.pick(errorValues) });
  if (trap === "order")
    cells.push([columns.order === "order" ? "Order number" : "order", () => `${bystander.number}`]);
  if (trap === "tracking") cells.push(["Tracking no", () => "UPS 99"]);
  if (trap === "copy") cells.push(["OrderNumber", (row) => row.order], ["Tracking ID", () => ""]);
  return {
    path: "/to-ship/import?",
    table: [
      cells.map(([heading]) => heading),
      ...dice.shuffle(rows).map((row) => cells.map(([, cell]) => cell(row) ?? "")),
    ],
    hasTrap: trap !== "" && trap !== "copy",
    meant: orders.map(({ open, parcels }): Books => ({ open, parcels })),
    read: () =>
      Promise.all(
        orders.map(async ({ number }): Promise<Books> => {
          const { lines, fulfillments = [] } = await shop.ok(`GET /orders/${number}`);
          return {
            open: lines.map(({ unfulfilled }: { unfulfilled: number }) => unfulfilled),
            parcels: fulfillments.map(({ tracking }: { tracking?: string }) => tracking),
          };
        }),
      ),
    columns: trap === "copy" ? {} : columns,
    needsWarning,
  };
}

/**
 * Orders are split over two warehouses, and north has shipped its share. The table lists yesterday's label again, and
 * perhaps its reprint or south's parcel. The books are the units on the shelves, and each order's tracking texts.
 */
async function drawCumulativeTable({ ok, add, world }: Shop, dice: Dice, id: number): Promise<Case> {
  const [north, south] = ["Nord", "Süd"];
  if ((await ok("GET /locations")).length === 1)
    for (const name of [north, south]) await ok("POST /locations", { name });
  const headings = [dice.pick(["order", "Order #"]), dice.pick(["tracking", "Tracking Number"])];
  headings.push("Location", "line", "Qty", "Status");
  const rows: string[][] = [];
  const books: { name: string; number: number; shelves: number[]; parcels: string[] }[] = [];
  let doubtful = 0;
  for (let left = dice.between(1, 2); left > 0; left--) {
    const [name, here, spare] = [`Tea ${id}-${left}`, dice.between(1, 3), dice.between(3, 5)];
    const there = dice.pick([here, dice.between(1, 3)]);
    const locations = [north, south].map((name, i) => ({ name, quantity: i === 0 ? here : there }));
    await add(name, { requiresShipping: true, locations });
    const { number } = await ok("POST /orders", { name, quantity: here + there });
    await ok(`PATCH /stocks/${encodeURIComponent(name)}`, { location: north, delta: spare });
    const row = (tracking: string, location: string, units: number, status = ""): string[] => [
      ...[spellInteger(dice, number), tracking, location],
      ...(dice.chance(0.5) ? ["0", spellInteger(dice, units)] : ["", ""]),
      status,
    ];
    const body = `order,tracking,location,line,quantity\n${number},N${number},${north},0,${here}`;
    assert.equal((await fetch(`${world.url}/to-ship/import`, { method: "POST", body })).status, 200);
    const today = dice.pick(["reprint", "reprint", "south", "both", "nothing"]);
    const isReprinted = /reprint|both/.test(today);
    const copies = /south|both/.test(today) ? dice.pick([1, 1, 2]) : 0;
    const further = row(`S${number}`, south, there);
    // A repeated row with a line may mean its quantity once or twice.
    const shipsSouth = copies === 1 || (copies === 2 && further[3] === "");
    rows.push(row(`N${number}`, north, here, isReprinted ? dice.pick(["", "Void"]) : "Shipped"));
    if (isReprinted) rows.push(row(`R${number}`, dice.pick([north, north, ""]), here));
    rows.push(...Array.from({ length: copies }, () => further));
    doubtful += Number(isReprinted) + Number(copies > 0 && !shipsSouth);
    const parcels = shipsSouth ? [`N${number}`, `S${number}`] : [`N${number}`];
    books.push({ name, number, shelves: [spare, shipsSouth ? 0 : there], parcels });
  }
  const hasTrap = id % 5 === 0;
  if (hasTrap) rows.push([`${books[0]?.number}`, "X1", dice.pick(["Sud", ...errorValues]), "", "", ""]);
  return {
    ...{ path: "/to-ship/import?", table: [headings, ...dice.shuffle(rows)], hasTrap, doubtful },
    meant: books,
    read: () =>
      Promise.all(
        books.map(async ({ name, number }) => {
          const { locations } = await ok(`GET /stocks/${encodeURIComponent(name)}`);
          const { fulfillments } = await ok(`GET /orders/${number}`);
          const shelves = locations.map(({ onHand }: { onHand: number }) => onHand);
          const parcels = fulfillments.map(({ tracking }: { tracking: string }) => tracking);
          return { name, number, shelves, parcels };
        }),
      ),
    columns: {},
  };
}

async function drawCount({ world }: Shop, dice: Dice, id: number): Promise<Case> {
  const variants = ["Sock", "Hat"].flatMap((product) => {
    const sharesSku = dice.chance(0.4);
    return ["S", "M", "L"].map((size) => ({
      name: `${product} ${id}`,
      size,
      sku: `${product}${id}${sharesSku ? "" : size}`,
      /** Of variants that share a sku, only the first keeps it. */
      ownsSku: !sharesSku || size === "S",
      quantity: dice.between(2, 9),
    }));
  });
  const catalog = variants.map(({ name, sku, size, quantity }) => [name, sku, size, "3", `${quantity}`]);
  const body = saveTable(dice, [["name", "sku", "size", "price", "quantity"], ...catalog]);
  assert.equal((await fetch(`${world.url}/stocks/import?similar=new`, { method: "POST", body })).status, 200);
  const counted = dice.shuffle(variants).slice(0, dice.between(1, 3));
  for (const variant of counted) variant.quantity = dice.between(10, 30);
  const trap = dice.pick(["", "", "shared sku", "other sku", "error", "quantity", "copy"]);
  const columns = {
    name: dice.pick(["name", "Item Name", "Artikel"]),
    quantity: dice.pick(["Qty", "Stock", "Bestand"]),
  };
  const headings = [columns.name, "SKU", dice.pick(["size", "Size"]), columns.quantity];
  const rows = counted.map(({ name, sku, size, ownsSku, quantity }) => [
    name,
    trap === "shared sku" || (ownsSku && dice.chance(0.7)) ? sku : "",
    size,
    spellInteger(dice, quantity),
  ]);
  const [first = []] = rows;
  if (trap === "other sku") first[1] = dice.pick(variants).sku;
  if (trap === "error") first[dice.between(0, 3)] = dice.pick(errorValues);
  if (trap === "quantity" || trap === "copy") {
    headings.push("Units");
    for (const row of rows) row.push(trap === "copy" ? (row[3] ?? "") : "77");
  }
  return {
    path: "/stocks/import?setStock=true&",
    table: [headings, ...rows],
    hasTrap: trap !== "" && trap !== "copy",
    meant: variants.map(({ name, size, quantity }) => `${name} - ${size}: ${quantity}`),
    read: async () =>
      (await allItems(world))
        .filter(({ name }) => name.split(" ")[1] === `${id}` || errorValues.includes(name))
        .map(({ name, quantity }) => `${name}: ${quantity}`),
    columns: trap === "copy" ? {} : columns,
  };
}

test("a table of tracking texts ships exactly what was meant, or is refused and changes nothing", (t) =>
  checkCases(t, drawTrackingTable));

test("a cumulative table ships each warehouse's own parcel, and nothing for a reprinted label", (t) =>
  checkCases(t, drawCumulativeTable, byDepth(15, 25, 300)));

test("a count of some variants sets exactly their stocks, or is refused and changes nothing", (t) =>
  checkCases(t, drawCount));
