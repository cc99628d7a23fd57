/** The market of `delays.ts`, and the large things in it that several cases need. Each is made when first needed. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { Agent, request } from "node:http";
import type { Market } from "../lab/harness/market.ts";

export const token = "the-token-of-the-delay-benchmark";
/** The item that the lone buyer orders. */
export const loneItem = "Ticket";
/** The customer who has placed every tenth order. */
export const regularCustomer = "regular@example.com";

const agent = new Agent({ keepAlive: true, timeout: 30_000 });
const plenty = 100_000_000;

/** Sends a request such as `GET /orders`. A body that is a string is sent as CSV. */
export function sendRequest(
  url: string,
  line: string,
  body?: object | string,
  more: Readonly<Record<string, string>> = {},
): Promise<{ readonly status: number; readonly text: string }> {
  const [method, path] = [line.split(" ", 1)[0], line.slice(line.indexOf(" ") + 1)];
  const type = typeof body === "string" ? "text/csv" : "application/json";
  const headers = { ...more, authorization: `Bearer ${token}`, ...(body && { "content-type": type }) };
  return new Promise((resolve, reject) => {
    request(url + path, { method, headers, agent }, (response) => {
      const read = response.toArray().then((chunks) => Buffer.concat(chunks).toString());
      read.then((text) => resolve({ status: response.statusCode ?? 0, text }), reject);
    })
      .on("error", reject)
      .end(typeof body === "object" ? JSON.stringify(body) : body);
  });
}

export const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));

export const table = (heading: string, count: number, row: (i: number) => string): string =>
  `${heading}\n${times(count, row).join("\n")}\n`;

/** Calls `run` with each number below `count`, 32 calls at a time. */
export async function repeat(count: number, run: (i: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  await Promise.all(
    times(32, async () => {
      while (next < count) await run(next++);
    }),
  );
}

function lazy<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => (made ??= make());
}

/** The fields of replies that cases use. */
export interface Data {
  readonly id: string;
  readonly number: number;
  readonly [field: string]: unknown;
}

export const fullMetadata = (letter: string): object =>
  Object.fromEntries(times(20, (i) => [`key${i}`, letter.repeat(95)]));

/** Distinct taxes on the whole order cost the most, because each refund is split among all taxes of all lines. */
export const fullAdjustments = times(250, (i) => ({
  kind: "tax",
  amountMinor: 700_000,
  label: `Tax ${i}`.padEnd(128, "x"),
}));

/** One unit of each line of the largest order. */
export const everyLine = times(100, (line) => ({ line, quantity: 1 }));

export class Shop {
  readonly market: Market;
  /** An address on this machine that accepts every delivery of a webhook. Its path `picky` refuses every other order. */
  readonly receiverUrl: string;
  readonly #scale: number;

  /** `scale` multiplies every large count; 1 is the full size. */
  constructor(market: Market, scale: number, receiverUrl: string) {
    this.receiverUrl = receiverUrl;
    this.market = market;
    this.#scale = scale;
  }

  scaled(count: number): number {
    return Math.ceil(count * this.#scale);
  }

  get itemCount(): number {
    return this.scaled(100_000);
  }

  /** Sends a request, requires the status 200, and returns the reply's text. */
  async text(line: string, body?: object | string, headers = {}): Promise<string> {
    const { status, text } = await sendRequest(this.market.url, line, body, headers);
    assert.equal(status, 200, `${line}: ${status} ${text.slice(0, 500)}`);
    return text;
  }

  async data<T = Data>(line: string, body?: object | string): Promise<T> {
    return (JSON.parse(await this.text(line, body)) as { data: T }).data;
  }

  /** Runs a subcommand, requires the exit code 0, and returns its output. */
  async run(subcommand: string, ...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.market.run(subcommand, ...words);
    assert.equal(code, 0, `${subcommand} ended with ${code}: ${stderr}${stdout.slice(-1_000)}`);
    return stdout;
  }

  /** Places a batch, and returns the numbers of its orders. As the manual says, it is repeated if its time ran out. */
  async place(orders: readonly object[]): Promise<readonly number[]> {
    const key = { "idempotency-key": randomUUID() };
    for (let attempt = 1; ; attempt++) {
      const text = await this.text("POST /orders/batch", { orders }, key);
      const replies = (JSON.parse(text) as { data: readonly { data?: Data; error?: { code: number } }[] })
        .data;
      if (attempt === 20 || !replies.some(({ error }) => error?.code === 503 || error?.code === 504))
        return replies.map((reply) => reply.data?.number ?? assert.fail(JSON.stringify(reply)));
    }
  }

  smallOrder(i: number): object {
    const customer = i % 10 === 0 ? regularCustomer : `buyer.${i}@example.com`;
    const metadata = { address: `${i} Harbour Street` };
    return { name: `Item ${i % this.itemCount}`, quantity: 1, customer, reference: `pi_${i}`, metadata };
  }

  /** Adds the 100,000 items and the 200,000 orders. */
  async fill(): Promise<void> {
    await this.data("PATCH /item-defaults", { requiresShipping: true });
    const row = (i: number): string => `Item ${i},SKU-${i},10.00,${plenty}`;
    await this.data("POST /items/import?similar=new", table("name,sku,price,quantity", this.itemCount, row));
    const size = this.scaled(1_000);
    for (let batch = 0; batch < 200; batch++)
      await this.place(times(size, (i) => this.smallOrder(batch * size + i)));
  }

  async addItem(name: string, fields: object): Promise<Data> {
    return await this.data("POST /items", { name, priceMinor: 1_000, ...fields });
  }

  /** Adds bundles that share no component, and returns their names. */
  async #addBundles(prefix: string, count: number, uses: number): Promise<readonly string[]> {
    await repeat(count * uses, (i) => this.addItem(`${prefix} part ${i}`, { quantity: plenty }));
    const partsOf = (i: number): object[] => times(uses, (j) => ({ name: `${prefix} part ${i * uses + j}` }));
    await repeat(count, (i) => this.addItem(`${prefix} ${i}`, { uses: partsOf(i) }));
    return times(count, (i) => `${prefix} ${i}`);
  }

  /** The lines of the largest order or hold: 100 lines with 1,000 parts. */
  readonly largestLines = lazy(async () =>
    (await this.#addBundles("Set", 100, 9)).map((name) => ({ name, quantity: 1_000 })),
  );

  async largestHold(): Promise<object> {
    return { lines: await this.largestLines(), customer: "wholesaler", metadata: fullMetadata("a") };
  }

  async largestOrder(): Promise<object> {
    return { ...(await this.largestHold()), adjustments: fullAdjustments };
  }

  /** The number of a largest order that has nearly all the parcels, refunds, corrections and returns that it may have. */
  readonly busiestOrder = lazy(async () => {
    const { number } = await this.data("POST /orders", await this.largestOrder());
    const path = `/orders/${number}`;
    for (let i = 0; i < this.scaled(90) + 4; i++) {
      await this.text(`POST ${path}/fulfillments`, { lines: [everyLine[i]], tracking: `DHL ${i}` });
      await this.text(`POST ${path}/fulfillments/tracking`, { id: i + 1, tracking: `UPS ${i}` });
      await this.text(`PATCH ${path}`, { metadata: fullMetadata(i % 2 ? "b" : "c") });
    }
    const lines = everyLine.map((line) => ({ ...line, fulfilled: false }));
    for (let i = 0; i < 3; i++) await this.text(`POST ${path}/return`, { lines });
    for (let i = 0; i < this.scaled(98); i++)
      await this.text(`POST ${path}/refunds`, { refundMinor: 100_000 });
    return number;
  });

  /** The batch with the most parts: 2,330 orders of 47 bundles with 20 uses. */
  readonly largestBatch = lazy(async () => {
    const lines = (await this.#addBundles("Kit", 47, 20)).map((name) => ({ name, quantity: 1 }));
    return times(this.scaled(2_330), () => ({ lines, customer: "kits" }));
  });

  /** Places that batch, and returns the numbers of its orders. */
  readonly largeOrders = lazy(async () => await this.place(await this.largestBatch()));

  /** The names of 199 locations, including `default`. That leaves room for one more. */
  readonly locations = lazy(async () => {
    const names = times(198, (i) => `Store ${i}`);
    await repeat(names.length, (i) => this.data("POST /locations", { name: names[i] }));
    return ["default", ...names];
  });

  /** The names of 100 items that lie at every location. */
  readonly spreadItems = lazy(async () => {
    const locations = (await this.locations()).map((name) => ({ name, quantity: 1_000 }));
    await repeat(100, (i) => this.addItem(`Spread ${i}`, { locations }));
    return times(100, (i) => `Spread ${i}`);
  });

  /** Adds the product `Shirt` with 2,048 variants. */
  readonly largestProduct = lazy(() =>
    repeat(this.scaled(2_048), (i) =>
      this.addItem(`Shirt ${i}`, { quantity: 100, product: "Shirt", options: { size: `${i}` } }),
    ),
  );

  /** Adds holds with 90,000 parts: half in largest holds, and half in holds of one unit of `Item 0`. */
  readonly manyHolds = lazy(async () => {
    const [largest, expiresIn] = [await this.largestHold(), 86_400];
    await repeat(this.scaled(50), () => this.text("POST /holds", { ...largest, expiresIn }));
    await repeat(this.scaled(45_000), (i) =>
      this.text("POST /holds", { name: "Item 0", quantity: 1, customer: `holder ${i}`, expiresIn }),
    );
  });

  /** Fills the waiting list of the item `Sold out` almost to the limit, and returns the id of its last entry. */
  readonly longestWaitingList = lazy(async () => {
    await this.addItem("Sold out", { quantity: 0 });
    const join = (i: number): Promise<Data> =>
      this.data("POST /waiting-list", { name: "Sold out", customer: `fan ${i}` });
    await repeat(this.scaled(99_990), join);
    return (await join(-1)).id;
  });

  /** Adds 10,000 bundles of `Gift box` and the sold-out `Ribbon`, each with a waiting list. The list of `Sold out` is emptied to make room. */
  readonly manyWaitingLists = lazy(async () => {
    while ((await this.data<readonly Data[]>("GET /waiting-list?limit=1&name=Sold%20out")).length > 0)
      await this.text("POST /waiting-list/remove", { name: "Sold out" });
    await this.addItem("Gift box", { quantity: plenty });
    await this.addItem("Ribbon", { quantity: 0 });
    await repeat(this.scaled(10_000), (i) =>
      this.addItem(`Gift ${i}`, { uses: [{ name: "Gift box" }, { name: "Ribbon" }] }),
    );
    await repeat(this.scaled(10_000), (i) =>
      this.data("POST /waiting-list", { name: `Gift ${i}`, customer: `collector ${i}` }),
    );
  });

  /** Adds what a sale with 200 items and 200 products needs, and returns that sale's body. */
  async largestSale(name: string): Promise<object> {
    const [items, products] = [times(200, (i) => `${name} item ${i}`), times(200, (i) => `${name} ${i}`)];
    await repeat(200, async (i) => {
      await this.addItem(`${name} item ${i}`, { quantity: 1_000 });
      await this.addItem(`${name} variant ${i}`, { quantity: 1_000, product: products[i] });
    });
    return { name, items, products, presale: true, unitsPerBuyer: 1 };
  }

  /** Starts 97 sales, of which `drop` is a largest one. That leaves room for the sales of the cases. */
  readonly manySales = lazy(async () => {
    await this.data("POST /sales", await this.largestSale("drop"));
    await repeat(96, async (i) => {
      await this.addItem(`Rare ${i}`, { quantity: 10 });
      await this.data("POST /sales", { name: `sale-${i}`, items: [`Rare ${i}`], unitsPerBuyer: 1 });
    });
  });

  /** Adds 195 keys. */
  readonly manyKeys = lazy(() =>
    repeat(195, (i) => this.data("POST /keys", { name: `key ${i}`, scopes: ["read"] })),
  );
}
