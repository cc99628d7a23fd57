/**
 * Three laws, tried through the HTTP API of a real market with its database, catalog and cache: text can be found, notes
 * can be erased, and a limit that is shown can be bought. The tests share no code with the market.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { testSeed } from "../../../scripts/test-seed.ts";
import { byDepth } from "../../../src/lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../src/lib/random.ts";
import { shareMarket } from "../market.test-support.ts";

// biome-ignore lint/suspicious/noExplicitAny: tests look into replies of every shape
type Json = any;

const marketLimit = 9;
const goods = { priceMinor: 100, quantity: 100_000 };
const lamp = { name: "Lamp", quantity: 3 };
const market = shareMarket({
  ...{ orders: 1, frontends: 1, catalogs: 1 },
  definition: {
    ...{ name: "laws", resource: "items", currency: "EUR", maxPerOrder: marketLimit },
    items: [{ ...lamp, ...goods, requiresShipping: true }],
  },
});

async function sendForText(request: string, body?: object, key?: string): Promise<string> {
  const [method = "", path = ""] = request.split(" ");
  return (await call(market().url + path, { method, body, ...(key && { key }) })).body;
}

const send = async (...request: Parameters<typeof sendForText>): Promise<Json> =>
  JSON.parse(await sendForText(...request));

async function ok(...request: Parameters<typeof send>): Promise<Json> {
  const { data, error } = await send(...request);
  assert.equal(error, undefined, `${JSON.stringify(request)}: ${JSON.stringify(error)}`);
  return data;
}

async function erase(customer: string): Promise<void> {
  for (let after = "0"; after !== undefined;)
    after = (await ok("POST /customers/forget", { customer, after, force: true })).next;
}

const waitUntilStored = (): Promise<unknown> =>
  eventually("the database to be complete", async () =>
    /^bazaar_store_behind_entries.* 0$/m.test(await sendForText("GET /metrics")),
  );

function createDraws(seed: number) {
  const random = seededRandom(seed);
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  return { between, oneOf: <T>(...all: readonly T[]): T => all[between(0, all.length - 1)] as T };
}

function law(
  name: string,
  check: (draws: ReturnType<typeof createDraws>, seed: number) => Promise<void>,
): void {
  test(name, async () => {
    for (let seed = testSeed; seed < testSeed + byDepth(1, 1, 20); seed++)
      await check(createDraws(seed), seed).catch((cause: unknown) => {
        const replay = `BAZAAR_TEST_SEED=${seed} node --test test/processes/api/text-laws.test.ts`;
        throw new Error(`Replay: ${replay}`, { cause });
      });
  });
}

const words = [
  ...[
    "Mu\u0308ller",
    "Käse",
    "Straße",
    "GROẞ",
    "ΟΔΟΣ",
    "Οδυσσεύς",
    "İstanbul",
    "I\u0307zmir",
    "ışık",
    "Чайка",
  ],
  ...[
    "서울특별시",
    "한글".normalize("NFD"),
    "東京都",
    "ガイド",
    "ｶﾞｲﾄﾞ１２",
    "👩‍👩‍👧",
    "🇩🇪",
    "❤️",
    "𐐀𐐁",
    "ﬁn",
    "Ǆep",
  ],
  ...["Viê\u0323t", "مُحَم\u0651\u064eد", "किताब", "a.b*[c]?(d)\\", "100%_", "Plain"],
];

law(
  "any part of a stored text finds its order or item, in any case and normal form",
  async ({ between, oneOf }, seed) => {
    const drawText = (space = " "): string => [oneOf(...words), oneOf(...words)].join(oneOf("", space));
    const stored: { readonly text: string; readonly list: string; readonly id: number }[] = [];
    for (let i = 0; i < 4; i++) {
      const [name, title, customer, reference] = [drawText(), drawText(), drawText(), drawText()];
      const [address, tracking] = [drawText(oneOf("\n", "\r\n", "\t", "\u00a0")), drawText()];
      const item = await ok("POST /items", {
        ...goods,
        name: `${name} ${seed}-${i}`,
        title,
        requiresShipping: true,
      });
      const { number } = await ok("POST /orders", {
        name: item.name,
        quantity: 1,
        customer,
        reference,
        metadata: { address },
      });
      await ok(`POST /orders/${number}/fulfillments`, { tracking });
      for (const text of [name, customer, reference, address, tracking])
        stored.push({ text, list: "orders", id: number });
      for (const text of [name, title]) stored.push({ text, list: "items", id: item.id });
    }
    async function find(list: string, q: string): Promise<readonly number[]> {
      const found = await ok(`GET /${list}?q=${encodeURIComponent(q)}&limit=1000`);
      return found.map((each: Json) => each.number ?? each.id);
    }
    async function searchAll(): Promise<void> {
      for (const { text, list, id } of [...stored, ...stored]) {
        const characters = [...oneOf(text, text.normalize("NFC"), text.normalize("NFD"))];
        const start = between(0, characters.length - 1);
        const part = characters.slice(start, start + oneOf(1, 2, 3, 5, 30)).join("");
        if (!/[^\s\p{Default_Ignorable_Code_Point}]/u.test(part)) continue;
        const cased = oneOf(part, part.toUpperCase(), part.toLowerCase(), part.toLocaleUpperCase("tr"));
        const q = oneOf(cased, cased.normalize(oneOf("NFC", "NFD", "NFKC", "NFKD")));
        assert.ok(
          (await find(list, q)).includes(id),
          `${JSON.stringify(q)} misses ${JSON.stringify(text)} in ${list}`,
        );
        if (between(0, 3) === 0) assert.deepEqual(await find(list, `ж${q}ж`), [], q);
      }
    }
    await searchAll();
    // An erasure makes the database index the newest orders at once.
    await ok("POST /orders", { ...lamp, customer: "passer-by" });
    await erase("passer-by");
    await waitUntilStored();
    await searchAll();
  },
);

test("`u` with a combining diaeresis finds itself", async () => {
  const { number } = await ok("POST /orders", { ...lamp, metadata: { name: "Gu\u0308nther" } });
  assert.equal((await ok("GET /orders?q=gu%CC%88nther"))[0]?.number, number);
});

law(
  "an erasure removes the notes of all requests about the customer, and no others",
  async ({ between, oneOf }, seed) => {
    const customers = ["ann", "bob", "cy"].map((name) => `${name}-${seed}`);
    const { id, name } = await ok("POST /items", { ...goods, name: `Vase ${seed}`, requiresShipping: true });
    const start = (await call(`${market().url}/items/${id}`)).headers.get("bazaar-position");
    const notes = new Map<string, readonly (string | undefined)[]>();
    const retries: (() => Promise<string>)[] = [];
    const numbers: number[] = [];
    function sendNote(
      about: readonly (string | undefined)[],
      request: string,
      fields: object = {},
    ): Promise<Json> {
      const note = `note-${seed}-${notes.size}-end`;
      notes.set(note, about);
      retries.push(() => sendForText(request, { ...fields, note }, note));
      return ok(request, { ...fields, note }, note);
    }
    const drawCustomer = (): string | undefined => oneOf(...customers, undefined);
    const oneUnit = [{ line: 0, quantity: 1 }];
    for (let round = 0; round < 6; round++) {
      const [customer, heir] = [drawCustomer(), drawCustomer()];
      const { number } = await ok("POST /orders", { name, quantity: 3, customer });
      const change = (path: string, fields?: object) =>
        sendNote([customer], `POST /orders/${number}/${path}`, fields);
      const exchange = { return: oneUnit, lines: [{ name, quantity: 1 }], customer: heir };
      numbers.push(
        number,
        (await sendNote([customer, heir], `POST /orders/${number}/exchange`, exchange)).number,
      );
      await oneOf<() => Promise<unknown>>(
        () => change("return", { lines: oneUnit }),
        () => change("cancel"),
        () => sendNote([customer], `PATCH /orders/${number}`, { metadata: { wrap: "yes" } }),
        async () => {
          await change("refunds", { refundMinor: 1 });
          await change("refunds/correct", { refundId: 2, refundMinor: 0 });
        },
        async () => {
          await change("fulfillments", { tracking: "A" });
          await change("fulfillments/tracking", { id: 1, tracking: "B" });
          await change("fulfillments/cancel", { id: 1 });
        },
      )();
      const holders = Array.from({ length: between(1, 2) }, drawCustomer);
      const ids: string[] = [];
      for (const holder of holders)
        ids.push((await ok("POST /holds", { name, quantity: 1, customer: holder })).id);
      const byCustomer =
        new Set(holders).size === 1 && holders[0] !== undefined ? [{ customer: holders[0] }] : [];
      await sendNote(
        holders,
        "POST /holds/release",
        oneOf<object>({ ids }, { ids, restock: false }, { name }, ...byCustomer),
      );
      await sendNote([], `PATCH /items/${id}`, { delta: 1 });
    }
    const erased = new Set<string | undefined>();
    for (const customer of customers.slice(between(0, 1))) {
      if (between(0, 1) === 0) await waitUntilStored();
      await erase(customer);
      erased.add(customer);
      const kept = [...notes].flatMap(([note, about]) =>
        about.some((each) => erased.has(each)) ? [] : note,
      );
      const notesIn = (text: string) => [...new Set(text.match(/note-\d+-\d+-end/g))];
      assert.deepEqual(notesIn(await sendForText(`GET /changes?after=${start}&limit=1000`)), kept);
      const reads = ["changes?format=csv", ...numbers.map((number) => `orders/${number}/history`)];
      const texts = await Promise.all([
        ...reads.map((path) => sendForText(`GET /${path}`)),
        ...retries.map((retry) => retry()),
      ]);
      for (const text of texts) {
        assert.doesNotMatch(text, /"error"/);
        for (const note of notesIn(text).filter((each) => notes.has(each)))
          assert.ok(kept.includes(note), `${note} is left in ${text}`);
        assert.ok(!text.includes(customer), text);
      }
    }
  },
);

law(
  "an item's shown limit is the most that can be bought, also after edits",
  async ({ between, oneOf }, seed) => {
    const products = ["Shirt", "Cap"].map((name) => `${name}${seed}`);
    const parts: string[] = [];
    const bundles: string[] = [];
    const drawLimit = (): number | null => oneOf(null, null, between(1, 6), between(6, 14), between(6, 14));
    const drawTerms = () => ({
      maxPerOrder: drawLimit(),
      maxPerCustomer: drawLimit(),
      coversBundles: oneOf(true, true, null),
    });
    const drawUses = () =>
      parts.slice(between(0, 1), between(3, 5)).map((name) => ({ name, units: oneOf(1, 1, 1, 2) }));
    for (const [i, product] of [products[0], products[0], products[0], products[1], undefined].entries())
      parts.push(
        (
          await ok("POST /items", {
            ...goods,
            name: `Part${seed}-${i}`,
            product,
            ...oneOf<object>({}, {}, {}, drawTerms()),
          })
        ).name,
      );
    for (const product of [undefined, oneOf(...products)]) {
      const bundle = { name: `Set${seed}-${bundles.length}`, priceMinor: 1, product, uses: drawUses() };
      bundles.push((await ok("POST /items", bundle)).name);
    }
    let buyers = 0;
    const buy = (name: string, quantity: number, customer = `buyer-${seed}-${buyers++}`): Promise<Json> =>
      send("POST /orders", { name, quantity, customer });
    const limitsOf = ({ maxPerOrder, maxPerCustomer }: Json) => ({ maxPerOrder, maxPerCustomer });
    const read = async (name: string): Promise<Json> => {
      const shown = limitsOf(await ok(`GET /items/${name}`));
      assert.deepEqual(limitsOf((await ok(`GET /items?q=${name}`))[0]), shown);
      return shown;
    };
    await ok(`PATCH /product-groups/${products[0]}`, { maxPerOrder: between(3, 9), coversBundles: true });
    for (let round = 0; round < 8; round++) {
      const names = [...bundles, oneOf(...parts)];
      // Fill the cache, which the edit must invalidate.
      for (const name of names) await read(name);
      const edit = oneOf(
        () => ok(`PATCH /product-groups/${oneOf(...products)}`, drawTerms()),
        () => ok(`PATCH /items/${oneOf(...parts, ...bundles)}`, drawTerms()),
        () => ok(`PATCH /items/${oneOf(...bundles)}`, { uses: drawUses(), force: true }),
        () => ok(`PATCH /items/${parts[4]}`, { product: products[0] }),
      );
      if (round > 0) await edit();
      const shown: Json[] = [];
      for (const name of names) shown.push(await read(name));
      for (const [i, name] of names.entries()) {
        const { maxPerOrder = marketLimit, maxPerCustomer } = shown[i];
        const most = Math.min(maxPerOrder, maxPerCustomer ?? maxPerOrder);
        const what = `${name} shows ${JSON.stringify(shown[i])}`;
        const customer = `regular-${seed}-${buyers++}`;
        assert.match(
          (await buy(name, most + 1)).error?.reason ?? "sold",
          /^(max-quantity-exceeded|customer-limit)$/,
          what,
        );
        for (let left = maxPerCustomer ?? most; left > 0 && most > 0; left -= most)
          assert.equal((await buy(name, Math.min(most, left), customer)).error, undefined, what);
        if (maxPerCustomer !== undefined && most > 0)
          assert.equal((await buy(name, 1, customer)).error?.reason, "customer-limit", what);
      }
    }
  },
);
