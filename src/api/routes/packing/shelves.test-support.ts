/**
 * A shop with physical shelves, for testing the pick list through the API. It counts what really lies at each location
 * by plain arithmetic, and knows nothing about where the market has booked a unit.
 */
import assert from "node:assert/strict";
import { integerBetween, type Random } from "../../../lib/random.ts";
import type { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

type Shop = Awaited<ReturnType<typeof shopFor>>;

interface Part {
  readonly line: number;
  readonly name: string;
  readonly quantity: number;
  readonly location: string;
}

interface Listed {
  readonly number: number;
  readonly parts: readonly Part[];
  readonly parcel?: {
    readonly lines: readonly { line: number; quantity: number }[];
    readonly parts: readonly Part[];
  };
}

/** One shipped unit of a line: its parcel, and the shelf that each of its pieces left. */
interface ShippedUnit {
  readonly parcel: number;
  readonly pieces: readonly (readonly [name: string, location: string])[];
}

interface Order {
  readonly number: number;
  readonly lines: { readonly kind: string; open: number; shipped: ShippedUnit[] }[];
  parcels: number;
  readonly returnedParcels: Set<number>;
}

export const locations = ["north", "south", "east (2)"];
const goods = ["Tea", "Tin"];
/** The goods in one unit of each item. The e-book is none, and the set also contains one. */
const contents: Readonly<Record<string, readonly string[]>> = {
  Tea: ["Tea"],
  Tin: ["Tin"],
  Box: ["Tea", "Tin"],
  Set: ["Tea", "Tea"],
  Ebook: [],
};

export class Shelves {
  readonly #shop: Shop;
  readonly #random: Random;
  /** Ends the names of this history's items, so that histories can share a market. */
  readonly #suffix: string;
  readonly #lying = new Map<string, number>();
  readonly #orders = new Map<number, Order>();

  constructor(shop: Shop, random: Random, suffix: string) {
    this.#shop = shop;
    this.#random = random;
    this.#suffix = suffix;
  }

  #between = (low: number, high: number): number => integerBetween(this.#random, low, high);
  #any = <T>(all: readonly T[]): T => all[this.#between(0, all.length - 1)] as T;
  #named = (kind: string): string => `${kind}${this.#suffix}`;
  #at = (name: string, location: string): number => this.#lying.get(`${name} ${location}`) ?? 0;
  #piecesOf = (kind: string): readonly string[] => (contents[kind] ?? []).map(this.#named);

  #put(name: string, location: string, units: number): void {
    assert.ok(this.#at(name, location) + units >= 0, `${location} has no ${name} to take`);
    this.#lying.set(`${name} ${location}`, this.#at(name, location) + units);
  }

  /** The pieces of this name that open orders still need. */
  #owed(name: string): number {
    return [...this.#orders.values()]
      .flatMap(({ lines }) => lines)
      .reduce(
        (sum, { kind, open }) => sum + open * this.#piecesOf(kind).filter((each) => each === name).length,
        0,
      );
  }

  async open(): Promise<void> {
    const { add } = this.#shop;
    const [tea, tin, ebook] = ["Tea", "Tin", "Ebook"].map(this.#named);
    for (const name of goods.map(this.#named)) {
      for (const location of locations) this.#put(name, location, this.#between(1, 3));
      const stocks = locations.map((location) => ({ name: location, quantity: this.#at(name, location) }));
      await add(name, { requiresShipping: true, locations: stocks });
    }
    await add(this.#named("Ebook"), { quantity: 1_000 });
    await add(this.#named("Box"), { uses: [{ name: tea }, { name: tin }] });
    await add(this.#named("Set"), {
      requiresShipping: true,
      uses: [{ name: tea, units: 2 }, { name: ebook }],
    });
  }

  /** Ships what is left, so that the next history starts with an empty list. */
  async close(): Promise<void> {
    for (const order of await this.#list()) await this.#ship(order.number, order.parts, {});
    await this.check();
  }

  async step(): Promise<void> {
    const actions = [
      ...[
        this.#buy,
        this.#buy,
        this.#buy,
        this.#buy,
        this.#shipElsewhere,
        this.#shipElsewhere,
        this.#shipElsewhere,
      ],
      ...[
        this.#packOne,
        this.#packTable,
        this.#packPlainTable,
        this.#packPlainTable,
        this.#supplyParts,
        this.#move,
        this.#takeBack,
        this.#undo,
        this.#mistake,
        this.#mistake,
        this.#cancel,
        this.#lose,
      ],
    ];
    await this.#any(actions).call(this);
  }

  async #list(query = ""): Promise<readonly Listed[]> {
    return await this.#shop.ok(`GET /to-ship?${query}`);
  }

  async #upload(path: string, body: string): Promise<unknown> {
    return (
      await this.#shop.world.get(path, { method: "POST", headers: { "content-type": "text/csv" }, body })
    ).body;
  }

  #basket() {
    const kinds = Array.from({ length: this.#between(1, 3) }, () => this.#any(Object.keys(contents)));
    const lines = kinds.map((kind) => ({ kind, open: this.#between(1, 2), shipped: [] }));
    return { lines, body: lines.map(({ kind, open }) => ({ name: this.#named(kind), quantity: open })) };
  }

  async #buy(): Promise<void> {
    const { lines, body } = this.#basket();
    const from = [...locations];
    from.push(...from.splice(0, this.#between(0, 2)));
    const { data, error } = await this.#shop.send("POST /orders", {
      lines: body,
      ...(this.#between(0, 2) && { from }),
    });
    const number = data?.number ?? -1;
    this.#orders.set(number, { number, lines, parcels: 0, returnedParcels: new Set() });
    const isPossible = goods
      .map(this.#named)
      .every((name) => this.#owed(name) <= locations.reduce((sum, at) => sum + this.#at(name, at), 0));
    assert.equal(error?.reason, isPossible ? undefined : "insufficient-stock", error?.message);
    this.#orders.delete(-1);
  }

  /** Takes the parts from the shelves, and puts them into the order's next parcel. */
  #pack(number: number, parts: readonly Part[]): void {
    const order = this.#orders.get(number) as Order;
    const parcel = ++order.parcels;
    for (const [index, listed] of Map.groupBy(parts, ({ line }) => line)) {
      const line = order.lines[index] as Order["lines"][number];
      const picked = listed.flatMap((part) =>
        Array.from({ length: part.quantity }, () => [part.name, part.location] as const),
      );
      for (const [name, location] of picked) this.#put(name, location, -1);
      while (picked.length > 0) {
        const pieces = this.#piecesOf(line.kind).flatMap((name) => {
          const i = picked.findIndex((piece) => piece[0] === name);
          assert.notEqual(i, -1, `a unit of order ${number} lacks ${name}`);
          return picked.splice(i, 1);
        });
        line.shipped.push({ parcel, pieces });
        line.open--;
      }
    }
  }

  async #ship(number: number, parts: readonly Part[], body: object): Promise<void> {
    this.#pack(number, parts);
    await this.#shop.ok(`POST /to-ship/${number}/fulfillments`, body);
  }

  /** Ships one line from any shelf, whatever the pick list says. If it is refused, follows the advice. */
  async #shipElsewhere(): Promise<void> {
    const listed = this.#any(await this.#list());
    if (listed === undefined) return;
    const { number } = listed;
    const { line } = this.#any(listed.parts);
    const { kind, open } = (this.#orders.get(number) as Order).lines[line] as Order["lines"][number];
    const location = this.#any(locations);
    const parts = [...Map.groupBy(this.#piecesOf(kind), (name) => name)].map(([name, { length }]) => ({
      ...{ line, name, location },
      quantity: length * open,
    }));
    const lines = [{ line, quantity: open }];
    if (parts.every(({ name, quantity }) => quantity <= this.#at(name, location)))
      return await this.#ship(number, parts, { lines, location });
    const path = `POST /to-ship/${number}/fulfillments`;
    assert.match((await this.#shop.refused("not-at-location", path, { lines, location })).message, /"parts"/);
    const advised = listed.parts.filter((part) => part.line === line);
    if (this.#between(0, 2) === 0) await this.#ship(number, advised, { lines, parts: advised });
  }

  /** Packs any order without naming shelves, or with its parts, or packs one location's share of an order. */
  async #packOne(): Promise<void> {
    const way = this.#between(0, 2);
    const all = await this.#list(way === 2 ? `location=${encodeURIComponent(this.#any(locations))}` : "");
    const order = this.#any(all);
    const body = [{}, { parts: order?.parts }, order?.parcel][way];
    if (order && body) await this.#ship(order.number, order.parcel?.parts ?? order.parts, body);
  }

  /** Fills in the export for some orders, and imports it. */
  async #packTable(): Promise<void> {
    const query = this.#between(0, 1) ? `location=${encodeURIComponent(this.#any(locations))}` : "";
    const chosen = (await this.#list(query)).filter(
      ({ parcel }) => (parcel || !query) && this.#between(0, 1),
    );
    const text = await (
      await fetch(`${this.#shop.world.url}/orders?format=csv&shipping=true${query && `&${query}`}`)
    ).text();
    const [header, ...rows] = text.trimEnd().split(/\r?\n/);
    const filled = rows.map((row) => {
      const order = chosen.find(({ number }) => number === Number.parseInt(row, 10));
      return order ? row.replace(/,,(?=,$)/, `,T${this.#orders.get(order.number)?.parcels},`) : row;
    });
    for (const { number, parts, parcel } of chosen) this.#pack(number, parcel?.parts ?? parts);
    const table = [header, ...filled].join("\n");
    await this.#import(table, chosen);
    if (query) await this.#importCorrected(table.replaceAll(/,(T\d+),(?=,$)/gm, ",$1 corrected,"), query);
  }

  /**
   * A location's share has left, so its table with corrected tracking texts ships nothing more. If the location has since
   * got another share of an order, the same rows may mean that share. They must not ship it unasked.
   */
  async #importCorrected(table: string, query: string): Promise<void> {
    const shares = (await this.#list(query)).filter(({ parcel }) => parcel).map(({ number }) => number);
    const [header, ...rows] = table.split("\n");
    const byShare = Map.groupBy(rows, (row) => shares.find((each) => row.startsWith(`${each},`)));
    for (const [share, own] of byShare) {
      const part = [header, ...own].join("\n");
      if (share === undefined) await this.#import(part, []);
      else if (part.includes(" corrected,")) {
        const reply = JSON.stringify(await this.#upload("/to-ship/import?dryRun=true", part));
        assert.match(reply, /"shipped":0/);
      }
    }
  }

  /** Packs some orders as listed, whole or one location's share, and imports a table that names no lines. */
  async #packPlainTable(): Promise<void> {
    const location = this.#between(0, 1) ? this.#any(locations) : "";
    const listed = await this.#list(location && `location=${encodeURIComponent(location)}`);
    // A location that only hands parts to another one packs nothing, so its row cannot mean a parcel.
    for (const { number } of listed.filter(({ parcel }) => location && !parcel))
      await this.#import(`order,tracking,location\n${number},S1,${location}`, []);
    const chosen = listed.filter(({ parcel }) => (parcel || !location) && this.#between(0, 1));
    const rows = chosen.map(({ number }) => `${number},T${this.#orders.get(number)?.parcels},${location}`);
    for (const { number, parts, parcel } of chosen) this.#pack(number, parcel?.parts ?? parts);
    await this.#import(["order,tracking,location", ...rows].join("\n"), chosen);
  }

  /** Sells a box from several shelves. Each shelf then gets all its parts, and still packs only what its list says. */
  async #supplyParts(): Promise<void> {
    const body = { name: this.#named("Box"), quantity: 1, from: locations };
    const { data } = await this.#shop.send("POST /orders", body);
    if (data === undefined) return;
    const { number } = data;
    const lines = [{ kind: "Box", open: 1, shipped: [] }];
    this.#orders.set(number, { number, lines, parcels: 0, returnedParcels: new Set() });
    for (const { location } of (await this.#shop.ok(`GET /to-ship/${number}`)).parts as readonly Part[]) {
      for (const name of this.#piecesOf("Box")) {
        await this.#shop.ok(`PATCH /stocks/${name}`, { location, delta: 1 });
        this.#put(name, location, 1);
      }
      const listed = await this.#list(`location=${encodeURIComponent(location)}`);
      if (listed.some((order) => order.number === number && !order.parcel))
        await this.#import(`order,tracking,location\n${number},S1,${location}`, []);
    }
  }

  /** Imports a table of parcels twice. Only the first import may ship, and only the orders that were `packed`. */
  async #import(table: string, packed: readonly Listed[]): Promise<void> {
    const further = packed.filter(({ number }) => (this.#orders.get(number) as Order).parcels > 1);
    const path = `/to-ship/import?${further.map(({ number }) => `answer=parcel-${number}=further`).join("&")}`;
    for (const shipped of [packed.length, 0])
      assert.partialDeepStrictEqual(await this.#upload(path, table), { data: { shipped } });
  }

  async #move(): Promise<void> {
    const [name, from, to] = [this.#named(this.#any(goods)), this.#any(locations), this.#any(locations)];
    if (from === to) await this.#shop.ok(`PATCH /stocks/${name}`, { location: to, delta: 2 });
    else if ((await this.#shop.send("POST /transfers", { from, to, lines: [{ name, quantity: 1 }] })).error)
      return;
    else this.#put(name, from, -1);
    this.#put(name, to, from === to ? 2 : 1);
  }

  /** Returns or exchanges one unit. Unshipped units stay where they lie. */
  async #takeBack(): Promise<void> {
    const order = this.#any([...this.#orders.values()]);
    const line = order && this.#any(order.lines);
    if (!line || line.open + line.shipped.length === 0) return;
    const fulfilled = line.shipped.length > 0;
    const hasLocation = fulfilled || line.kind === "Ebook";
    const shelves = new Set(line.shipped.map(({ pieces }) => `${pieces.toSorted()}`));
    if (shelves.size > 1) {
      const lines = [{ line: order.lines.indexOf(line), quantity: 1, fulfilled }];
      await this.#shop.refused("field-required", `POST /orders/${order.number}/return`, { lines });
    }
    // Which of several parcels a unit came in is the market's choice, so such a return names its shelf.
    const isKnown = line.shipped.every(({ parcel }) => parcel === line.shipped[0]?.parcel);
    const location =
      hasLocation && (!isKnown || this.#between(0, 2) === 0) ? this.#any(locations) : undefined;
    const quantity = isKnown ? 1 : line.shipped.length;
    const returned = [{ line: order.lines.indexOf(line), quantity, fulfilled }];
    if (this.#between(0, 1))
      await this.#shop.ok(`POST /orders/${order.number}/return`, { lines: returned, location });
    else {
      const { lines, body } = this.#basket();
      const exchange = { return: returned, lines: body, location, from: locations };
      const { data, error } = await this.#shop.send(`POST /orders/${order.number}/exchange`, exchange);
      if (error) return assert.equal(error.reason, "insufficient-stock", error.message);
      this.#orders.set(data.number, { number: data.number, lines, parcels: 0, returnedParcels: new Set() });
    }
    if (!fulfilled) line.open--;
    for (const { parcel, pieces } of line.shipped.splice(-quantity)) {
      order.returnedParcels.add(parcel);
      for (const [name, shelf] of pieces) this.#put(name, location ?? shelf, 1);
    }
  }

  async #undo(): Promise<void> {
    const order = this.#any([...this.#orders.values()].filter(({ parcels }) => parcels > 0));
    if (order === undefined || order.returnedParcels.has(order.parcels)) return;
    await this.#shop.ok(`POST /to-ship/${order.number}/fulfillments/cancel`, { id: order.parcels });
    order.returnedParcels.add(order.parcels);
    for (const line of order.lines) {
      const back = line.shipped.filter(({ parcel }) => parcel === order.parcels);
      for (const [name, shelf] of back.flatMap(({ pieces }) => pieces)) this.#put(name, shelf, 1);
      line.shipped = line.shipped.filter((unit) => !back.includes(unit));
      line.open += back.length;
    }
  }

  /**
   * Records an order's parcels, of which only one really leaves. Some of its units come back, before or after the others
   * are undone.
   */
  async #mistake(): Promise<void> {
    const { ok } = this.#shop;
    const kind = this.#any(["Tea", "Box", "Set"]);
    const names = this.#piecesOf(kind);
    const parcels = Array.from({ length: this.#between(2, 3) }, (_, i) => ({
      id: i + 1,
      quantity: this.#between(1, 2),
      location: this.#any(locations),
    }));
    for (const { quantity, location } of parcels)
      for (const name of names) {
        await ok(`PATCH /stocks/${name}`, { location, delta: quantity });
        this.#put(name, location, quantity);
      }
    const open = parcels.reduce((sum, { quantity }) => sum + quantity, 0);
    const { number } = await ok("POST /orders", { name: this.#named(kind), quantity: open });
    const [path, real] = [`POST /orders/${number}`, this.#any(parcels)];
    for (const { quantity, location } of parcels)
      await ok(`${path}/fulfillments`, { lines: [{ line: 0, quantity }], location });
    for (const name of names) this.#put(name, real.location, -real.quantity);
    const pieces = names.map((name) => [name, real.location] as const);
    const shipped = Array.from({ length: real.quantity }, () => ({ parcel: real.id, pieces }));
    const mistaken = parcels.filter((parcel) => parcel !== real);
    while (mistaken.length > 0)
      if (shipped.length > 0 && this.#between(0, 2) > 0) {
        const way = this.#any<{ location?: string; restock?: false }>([
          {},
          { location: this.#any(locations) },
          { restock: false },
        ]);
        const back = { lines: [{ line: 0, quantity: 1, fulfilled: true }], ...way };
        // The market may ask for the shelf while a mistaken parcel has another.
        const mayAsk = mistaken.some(({ location }) => location !== real.location);
        const { error } = await this.#shop.send(`${path}/return`, back);
        assert.ok(error === undefined || (mayAsk && error.field === "location"), error?.message);
        if (error) await ok(`${path}/return`, { ...back, location: real.location });
        shipped.pop();
        if (way.restock !== false)
          for (const name of names) this.#put(name, way.location ?? real.location, 1);
      } else {
        const [undone] = mistaken.splice(this.#between(0, mistaken.length - 1), 1);
        await ok(`${path}/fulfillments/cancel`, { id: undone?.id });
      }
    this.#orders.set(number, {
      number,
      lines: [{ kind, open: open - real.quantity, shipped }],
      parcels: parcels.length,
      returnedParcels: new Set(parcels.map(({ id }) => id)),
    });
  }

  async #cancel(): Promise<void> {
    const order = this.#any([...this.#orders.values()].filter(({ parcels }) => parcels === 0));
    if (order === undefined) return;
    await this.#shop.ok(`POST /orders/${order.number}/cancel`);
    this.#orders.delete(order.number);
  }

  /** Loses a sold unit, counts its shelf, and does what the refusal advises. */
  async #lose(): Promise<void> {
    const listed = this.#any(await this.#list());
    const part = listed && this.#any(listed.parts);
    const line = part && this.#orders.get(listed.number)?.lines[part.line];
    if (!line || !goods.includes(line.kind)) return;
    const { name, location } = part;
    const count = { location, expected: this.#at(name, location), onHand: this.#at(name, location) - 1 };
    const { error } = await this.#shop.send(`PATCH /stocks/${name}`, count);
    this.#put(name, location, -1);
    if (error === undefined) return;
    const [, quantity, fields] =
      /return (\d+) of the unshipped units, .*? with (.*?")\./.exec(error.message) ?? [];
    assert.ok(fields, error.message);
    await this.#shop.ok(`POST /orders/${listed.number}/return`, {
      lines: [{ line: part.line, quantity: Number(quantity), fulfilled: false }],
      ...JSON.parse(`{${fields.replace(" and ", ", ")}}`),
    });
    line.open--;
  }

  /** The pick list fits the shelves, however it is read, and true counts change nothing. */
  async check(): Promise<void> {
    const all = await this.#list();
    const parts = all.flatMap((order) => order.parts);
    const units = (some: readonly Part[], name: string, at?: string): number =>
      some.reduce(
        (sum, part) =>
          sum + (part.name === name && part.location === (at ?? part.location) ? part.quantity : 0),
        0,
      );
    assert.equal(units(parts, this.#named("Ebook")), 0, "a download is on the pick list");
    const ebook = await this.#shop.ok(`GET /stocks/${this.#named("Ebook")}`);
    assert.equal(ebook.locations, undefined, "a download is on a shelf");
    const rows: string[] = [];
    for (const name of goods.map(this.#named)) {
      assert.equal(units(parts, name), this.#owed(name));
      const before = await this.#shop.ok(`GET /stocks/${name}`);
      for (const [i, location] of locations.entries()) {
        const onHand = this.#at(name, location);
        const free = before.locations[i].quantity;
        assert.deepEqual(
          [before.locations[i].onHand, free + units(parts, name, location)],
          [onHand, onHand],
          `${name} at ${location}`,
        );
        rows.push(`${name},${location},${onHand}`);
      }
      const location = this.#any(locations);
      const onHand = this.#at(name, location);
      const after = await this.#shop.ok(`PATCH /stocks/${name}`, { location, onHand, expected: onHand });
      assert.deepEqual(after.locations, before.locations);
    }
    const counted = await this.#upload(
      "/stocks/import?setStock=true&column=quantity=on+hand",
      `name,location,on hand\n${rows.join("\n")}`,
    );
    assert.partialDeepStrictEqual(counted, { data: { changed: 0 } });
    const last = all.at(-1);
    if (last === undefined) return;
    assert.deepEqual((await this.#shop.ok(`GET /to-ship/${last.number}`)).parts, last.parts);
    if (all.length > 1) assert.deepEqual(await this.#list(`after=${all[0]?.number}`), all.slice(1));
    const limited = await Promise.all(
      locations.map((at) => this.#list(`location=${encodeURIComponent(at)}`)),
    );
    const packed = limited.flat().flatMap(({ parcel }) => parcel?.parts ?? []);
    for (const [i, location] of locations.entries()) {
      assert.deepEqual(
        limited[i]?.flatMap((order) => order.parts),
        parts.filter((part) => part.location === location),
      );
      for (const name of goods.map(this.#named))
        assert.equal(units(packed, name, location), units(parts, name, location));
    }
  }
}
