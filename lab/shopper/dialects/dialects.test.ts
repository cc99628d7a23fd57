import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import {
  type FakeAnswer,
  type FakeHttp,
  type Fault,
  startFakeHttp,
} from "../../../src/client/fake-http.test-support.ts";
import { FakeMarket } from "../../../src/client/fake-market.test-support.ts";
import { longTest } from "../../../src/lib/depth.test-support.ts";
import { startShop } from "../main.ts";
import type { ShopOptions } from "../options.ts";
import { type ShopReport, shopExitCode } from "../report.ts";
import { formatShopReport } from "../report-text.ts";
import { type DialectName, dialects } from "./all.ts";
import { fakeSystems } from "./fakes.test-support.ts";

const dialectNamesUnderTest = Object.keys(dialects) as DialectName[];

interface FakeServerRun {
  readonly report: ShopReport;
  readonly market: FakeMarket;
  readonly service: FakeHttp;
}

interface FakeServerFaults {
  /** Makes the fake server misbehave: `fault` injects a failure into the nth order, and `twist` rewrites answers. */
  readonly fault?: (order: number) => Fault | undefined;
  readonly twist?: (answer: FakeAnswer) => FakeAnswer;
  /** Overrides the names of the fake server's items. */
  readonly names?: readonly string[];
}

/** Run clients against a fake of the published system. */
async function shopAtFakeServer(
  t: TestContext,
  dialect: DialectName,
  options: Partial<ShopOptions> = {},
  { fault, twist = (answer) => answer, names }: FakeServerFaults = {},
): Promise<FakeServerRun> {
  const system = fakeSystems[dialect];
  const market = new FakeMarket({ ...system.market, ...(names && { names }) });
  let orders = 0;
  const service = await startFakeHttp(
    (seen, body) => twist(system.answer(market, seen, body)),
    ({ method, path }) => (method === "POST" || path.startsWith("/buy") ? fault?.(orders++) : undefined),
  );
  t.after(() => service.close());
  const report = await startShop({ url: service.url, dialect, clients: 3, iterations: 30, p: 1, ...options })
    .done;
  return { report, market, service };
}

for (const dialect of dialectNamesUnderTest) {
  test(`against a fake ${dialect} server, \`shop\` reads and orders without errors or mismatches`, async (t) => {
    const { report, market } = await shopAtFakeServer(t, dialect);
    assert.deepEqual([report.errors, report.errorMessages, report.mismatches], [0, [], []]);
    assert(report.ordersPlaced > 20);
    assert.equal(report.ordersPlaced, market.orders.length);
    const asksForOrders = "query" in dialects[dialect];
    assert(asksForOrders ? report.ordersVerified >= report.ordersPlaced : report.ordersVerified === 0);
    assert.equal(shopExitCode(report), 0);
  });

  longTest(
    `\`shop\` counts orders that a fake ${dialect} server refuses as refusals, not as errors`,
    async (t) => {
      const { report } = await shopAtFakeServer(t, dialect, {
        mode: "order",
        sides: "buy",
        iterations: 120,
        quantity: { low: 100, high: 100 },
      });
      const refused = Object.values(report.ordersRefused).reduce((sum, count) => sum + count, 0);
      assert(refused > 0);
      assert.equal(refused + report.ordersPlaced, 360);
      assert.equal(shopExitCode(report), 0);
    },
  );

  test(`if the connection to a ${dialect} server breaks during an order, \`shop\` counts an unknown outcome and does not retry`, async (t) => {
    const { report, market } = await shopAtFakeServer(
      t,
      dialect,
      { mode: "order", sides: "buy", quantity: { low: 1, high: 1 }, iterations: 10 },
      { fault: (order) => (order % 5 === 0 ? { kind: "drop-after" } : undefined) },
    );
    assert.deepEqual([report.ordersUnknown, report.ordersPlaced, report.errors], [6, 24, 0]);
    assert.equal(market.orders.length, 30);
    assert.match(formatShopReport(report), new RegExp(`6 orders of unknown outcome.*${dialect} has no key`));
  });
}

test("`bazaar shop` falls back to Bazaar's sample item names if a Flask server does not know the usual ones", async (t) => {
  const { report } = await shopAtFakeServer(t, "flask", {}, { names: ["FishCo", "BoarCo"] });
  assert(report.ordersPlaced > 20);
  assert.equal(shopExitCode(report), 0);
});

for (const [dialect, status, message, isOutOfStock] of [
  ["asterix", 500, "Insufficient volume for FishCo stock", true],
  ["asterix", 400, "not enough", true],
  ["toystore", 400, "Out of stock", true],
  ["toystore", 400, "insufficient funds", false],
] as const) {
  test(`${status} "${message}" from ${dialect} ${isOutOfStock ? "is" : "is not"} a refusal for lack of stock`, async (t) => {
    const field = dialect === "asterix" ? "transaction_number" : "order_number";
    const faults = replaceRepliesWithField(field, status, { error: { code: status, message } });
    const { report } = await shopAtFakeServer(t, dialect, { sides: "buy", iterations: 1 }, faults);
    assert.deepEqual(report.ordersRefused, { [isOutOfStock ? "insufficient-stock" : message]: 3 });
  });
}

test("errors that a flask server sends with status 200 are recorded in the history as 409 or 404", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-dialect-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const record = join(directory, "history.jsonl");
  const twist = (answer: FakeAnswer): FakeAnswer =>
    bodyText(answer.body).includes(`"data":{"order_no":0,`)
      ? { status: 200, body: { error: { code: 404, message: "order not found" } } }
      : answer;
  const options = {
    record,
    sides: "buy",
    mode: "order",
    iterations: 120,
    quantity: { low: 100, high: 100 },
  } as const;
  const { report } = await shopAtFakeServer(t, "flask", options, { twist });
  assert.deepEqual([report.errors, report.mismatches[0]?.message], [0, "order 0 is lost"]);
  const lines = readFileSync(record, "utf8").trimEnd().split("\n").slice(1);
  const kinds = lines.map((line) => JSON.parse(line)).map(({ op, status }) => `${op} ${status}`);
  assert.deepEqual([...new Set(kinds)].sort(), ["order 200", "order 409", "query 200", "query 404"]);
});

test("`shop` retries an order after a 504 if the reply supplies an idempotency key, and sends that key", async (t) => {
  const unknown = { kind: "status", status: 504, headers: { "idempotency-key": "bz-7" } } as const;
  const { report, service } = await shopAtFakeServer(
    t,
    "asterix",
    { mode: "order", clients: 1, iterations: 2 },
    { fault: (order) => (order === 0 ? unknown : undefined) },
  );
  assert.deepEqual([report.ordersPlaced, report.ordersUnknown, report.retries504], [2, 0, 1]);
  assert.deepEqual(
    service.requests.filter(({ method }) => method === "POST").map(({ key }) => key),
    [undefined, "bz-7", undefined],
  );
});

for (const dialect of dialectNamesUnderTest) {
  longTest(
    `\`shop\` reports a mismatch if a ${dialect} server describes an order with the wrong item`,
    async (t) => {
      const lie = (text: string): string =>
        text
          .replace("Bought RPCs", "Bought XPCs")
          .replace(/("(?:order_no|number)":\d+,"(?:stock_)?name":")\w+/, "$1NoCo");
      const twist = (answer: FakeAnswer): FakeAnswer => ({ ...answer, body: lie(bodyText(answer.body)) });
      const { report } = await shopAtFakeServer(t, dialect, {}, { twist });
      assert(report.mismatchesTotal > 0);
      assert.equal(shopExitCode(report), 3);
    },
  );
}

function bodyText(body: unknown): string {
  return typeof body === "string" ? body : JSON.stringify(body);
}

test("`shop` rejects a mode or option that the chosen server API does not support, and says why", async (t) => {
  const refuses = async (
    dialect: DialectName,
    options: Partial<ShopOptions>,
    message: RegExp,
  ): Promise<void> => {
    await assert.rejects(shopAtFakeServer(t, dialect, options), { name: "RangeError", message });
  };
  await refuses("asterix", { mode: "search" }, /asterix has no search; choose another mode/);
  await refuses("pygmy", { mode: "query" }, /pygmy has no order queries/);
  await refuses("pygmy", { record: "/dev/null" }, /pygmy returns no order numbers/);
  await refuses("toystore", { sides: "sell" }, /toystore takes no orders of type sell/);
  await refuses("flask", { items: ["NoCo"] }, /not found.*stock_name=NoCo was answered with 404/);
});

/** Makes the fake server replace every reply that mentions `field` with the given status and body. */
function replaceRepliesWithField(field: string, status: number, body: unknown): FakeServerFaults {
  return { twist: (answer) => (bodyText(answer.body).includes(`"${field}"`) ? { status, body } : answer) };
}

test("if a server's look-up reply has unexpected fields or a 404, `shop` fails with a message that quotes the reply", async (t) => {
  await assert.rejects(
    shopAtFakeServer(t, "asterix", {}, replaceRepliesWithField("price", 200, { data: { qty: 1 } })),
    {
      message: /^"data.quantity" is missing: GET \/stocks\/\w+ was answered with 200 \{"data":\{"qty":1\}\}$/,
    },
  );
  await assert.rejects(
    shopAtFakeServer(t, "asterix", {}, replaceRepliesWithField("price", 404, "bad URL")),
    /with 404 bad URL/,
  );
});

test("`shop --alone` refuses to start if an item's stock is already negative", async (t) => {
  const oversold = replaceRepliesWithField("price", 200, { data: { quantity: -4, price: 1 } });
  await assert.rejects(
    shopAtFakeServer(t, "asterix", { alone: true }, oversold),
    /already oversold: its stock is -4/,
  );
});

const confirmationField = "transaction_number";

for (const [what, field, status, body, exitCode, shown] of [
  [
    "confirmations have unexpected fields",
    confirmationField,
    200,
    { id: 1 },
    1,
    /"data" is missing: POST .* 200 \{"id":1\}/,
  ],
  [
    "every order fails",
    confirmationField,
    500,
    "KeyError",
    1,
    /500 KeyError\nFAILED: no order was confirmed/,
  ],
  ["a 503 follows each placed order", confirmationField, 503, "", 1, /3 orders of unknown outcome/],
  ["every order is refused", confirmationField, 400, "no qty", 0, /400 no qty\nnot checked: orders/],
  [
    "a refusal has control characters",
    confirmationField,
    400,
    { message: "\u001b[2J\nverified" },
    0,
    /3 {2}\[2J verified/,
  ],
  [
    "the order path gets an HTML 404",
    confirmationField,
    404,
    "<html>",
    1,
    /404 <html>\nFAILED: no order was confirmed/,
  ],
  [
    "order numbers are negative",
    confirmationField,
    200,
    { data: { [confirmationField]: -1 } },
    1,
    /is negative/,
  ],
  [
    "equal orders share a number",
    confirmationField,
    200,
    { data: { [confirmationField]: 0 } },
    3,
    /an earlier order has/,
  ],
  [
    "the query path gets an HTML 404",
    "number",
    404,
    "<html>",
    1,
    /not checked: whether every order is still there/,
  ],
  ["queries are forbidden", "number", 403, "who?", 1, /403 who\?/],
  ["queries find nothing", "number", 404, "gone", 3, /is lost.*404 gone/],
] as const) {
  test(`if ${what}, the report of \`shop\` shows the server's reply or the problem, and does not say "verified"`, async (t) => {
    const options = {
      iterations: 1,
      items: ["FishCo"],
      sides: "buy",
      quantity: { low: 1, high: 1 },
    } as const;
    const { report, market } = await shopAtFakeServer(
      t,
      "asterix",
      options,
      replaceRepliesWithField(field, status, body),
    );
    assert.deepEqual([shopExitCode(report), market.orders.length], [exitCode, 3]);
    assert.match(formatShopReport(report), shown);
    assert.doesNotMatch(formatShopReport(report), /^verified/m);
  });
}

test("`bazaar shop` tolerates an HTML 404 when placing an order, but fails if it gets one when reading an order back", async (t) => {
  for (const [field, exitCode] of [
    [confirmationField, 0],
    ["number", 3],
  ] as const) {
    let replies = 0;
    const twist = (answer: FakeAnswer): FakeAnswer =>
      bodyText(answer.body).includes(`"${field}"`) && ++replies === 2
        ? { status: 404, body: "<html>" }
        : answer;
    const { report } = await shopAtFakeServer(t, "asterix", { clients: 1, iterations: 3 }, { twist });
    assert.equal(shopExitCode(report), exitCode, field);
    assert.match(formatShopReport(report), /404 <html>/);
  }
});

test("`shop` retries an order when another system's server answers 503 with Retry-After", async (t) => {
  const busy = { kind: "status", status: 503, headers: { "retry-after": "0" } } as const;
  const { report } = await shopAtFakeServer(
    t,
    "asterix",
    { iterations: 1 },
    { fault: (order) => (order === 0 ? busy : undefined) },
  );
  assert.deepEqual([report.ordersPlaced, report.retries503], [3, 1]);
});

test("if `shop` did not query every order, its report lists what was and was not checked", async (t) => {
  for (const [dialect, options, ending] of [
    ["asterix", { mode: "lookup" }, /\n\nnot checked: orders.*\nnot checked: .*fresh; add --alone.*\n$/],
    [
      "asterix",
      { mode: "query", verify: "sample" },
      /ms\nchecked: \d+ answers to order queries.*\nnot checked: whether every/,
    ],
    ["pygmy", {}, /ms\nchecked: 12 confirmations.*\nnot checked: whether every.*\n.*needs order numbers/],
  ] as const) {
    const { report } = await shopAtFakeServer(t, dialect, { clients: 1, iterations: 12, ...options });
    assert.match(formatShopReport(report), ending);
  }
});

/** Rewrites the JSON of a fake server's answer. */
const replaceInAnswer = (answer: FakeAnswer, pattern: RegExp, by: string): FakeAnswer => ({
  ...answer,
  body: JSON.parse(JSON.stringify(answer.body).replaceAll(pattern, by)),
});

for (const dialect of dialectNamesUnderTest) {
  test(`a negative stock at a ${dialect} server fails the run, whichever reply shows it`, async (t) => {
    for (const mode of ["order", "lookup", ...(dialect === "pygmy" ? ["search" as const] : [])] as const) {
      // In order mode, only the initial look-ups show a stock. The other modes must find it without their help.
      let correctAnswers = mode === "order" ? 0 : dialects[dialect].items.length;
      const twist = (answer: FakeAnswer) =>
        correctAnswers-- > 0 ? answer : replaceInAnswer(answer, /"(stock|qty|quantity)":\d+/g, '"$1":-12');
      const { report } = await shopAtFakeServer(t, dialect, { mode, iterations: 1 }, { twist });
      assert.equal(shopExitCode(report), 3);
      assert.match(formatShopReport(report), /stock must never be negative.* got -12/);
    }
  });
}

test("the trace has each request with its reply and time, and each order's comparison", async (t) => {
  const lines: string[] = [];
  const trade = { mode: "order", items: ["Stock1"], sides: "buy", quantity: { low: 3, high: 3 } } as const;
  await shopAtFakeServer(t, "flask", {
    ...trade,
    clients: 1,
    iterations: 1,
    trace: (line) => lines.push(line),
  });
  assert.deepEqual(
    lines.map((line) => line.replace(/[\d.]+ ms/, "TIME")),
    [
      'client 0: POST /orders {"stock_name":"Stock1","trade_type":"Buy","quantity":3} -> 200 {"order_no":0} (TIME)',
      'client 0: GET /orders?order_no=0 -> 200 {"data":{"order_no":0,"stock_name":"Stock1","trade_type":"Buy","quantity":"3"}} (TIME)',
      'client 0: order 0 matches: {"number":0,"name":"Stock1","side":"buy","quantity":3}',
    ],
  );
});

test("a server's text cannot control the terminal through the trace", async (t) => {
  const lines: string[] = [];
  const twist = (answer: FakeAnswer) =>
    replaceInAnswer(answer, /Bought /g, "Bought \\u001b[2J\\u009b\\u202e");
  await shopAtFakeServer(t, "pygmy", { iterations: 1, trace: (line) => lines.push(line) }, { twist });
  assert.match(lines.join(), /Bought \[2J.*WRONG/);
  assert.doesNotMatch(lines.join(), /[\p{Cc}\p{Bidi_Control}]/u);
});

test("restocks go to the given catalog without the market's token, and a refused one fails the run", async (t) => {
  const system = fakeSystems.pygmy;
  const market = new FakeMarket(system.market);
  const frontEnd = await startFakeHttp((seen, body) => system.answer(market, seen, body));
  const updates: string[] = [];
  const catalog = createServer(
    (request, reply) =>
      void text(request).then((body) => {
        updates.push(`${request.method} ${request.url} ${body} ${request.headers.authorization}`);
        if (updates.length === 2) shop.stop();
        reply.writeHead(updates.length === 2 ? 404 : 200).end("{}");
      }),
  ).listen(0, "127.0.0.1");
  await once(catalog, "listening");
  t.after(() => frontEnd.close());
  t.after(() => catalog.close());
  const periodicRestock = {
    seconds: 0.01,
    url: `http://127.0.0.1:${(catalog.address() as AddressInfo).port}`,
  };
  const shop = startShop({
    url: frontEnd.url,
    dialect: "pygmy",
    items: ["2"],
    token: "sesame",
    seconds: 60,
    periodicRestock,
  });
  const report = await shop.done;
  assert.deepEqual(updates, Array(2).fill('POST /update?item=2 {"delta":2,"order":1} undefined'));
  assert.deepEqual([report.restocks, shopExitCode(report)], [1, 1]);
});
