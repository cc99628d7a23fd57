import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { type FakeAnswer, type SeenRequest, startFakeHttp } from "../../src/client/fake-http.test-support.ts";
import { FakeMarket } from "../../src/client/fake-market.test-support.ts";
import { startFakeService } from "../../src/client/fake-service.test-support.ts";
import { readSection } from "../../src/ui/manual/read-section.test-support.ts";
import { verifyHistory } from "../check/main.ts";
import { bazaar } from "../harness/processes.ts";
import { resolveDialect } from "../shopper/dialects/all.ts";
import { fakeSystems } from "../shopper/dialects/fakes.test-support.ts";
import { startShop } from "../shopper/main.ts";
import { shopExitCode } from "../shopper/report.ts";
import { chooseDialect } from "./dialect-choice.ts";

const guide = readSection("docs/course/your-own-server.md#check-your-own-server");
const [example, errors] = [...guide.matchAll(/```json\n(.*?)```/gs)].map(([, json = ""]) => JSON.parse(json));

const directory = mkdtempSync(join(tmpdir(), "bazaar-mapping-"));
after(() => rmSync(directory, { recursive: true }));
const historyPath = join(directory, "history.jsonl");

function writeMappingFile(content: unknown): string {
  const path = join(directory, "mine.json");
  writeFileSync(path, Buffer.isBuffer(content) ? content : JSON.stringify(content));
  return path;
}

const exampleWithChangedCall = (call: string, fields: object): object => ({
  ...example,
  [call]: { ...example[call], ...fields },
});

type FakeServerHandler = (seen: SeenRequest, body: string) => FakeAnswer;

async function startFakeServer(t: TestContext, server: FakeServerHandler): Promise<string> {
  const service = await startFakeHttp(server);
  t.after(() => service.close());
  return service.url;
}

function stockServer(): FakeServerHandler {
  const market = new FakeMarket(fakeSystems.asterix.market);
  return (seen, body) => fakeSystems.asterix.answer(market, seen, body);
}

/**
 * Returns the handler of a fake toy store with an unusual API: it takes orders as forms, confirms them with status 201
 * and a bare number, and sends the stock as a string. `fault` makes it misbehave.
 */
function toyServer(
  errorStatus: number,
  fault?: "stale cache" | "false refusal" | "overselling",
): FakeServerHandler {
  let stock = 30;
  const orders: object[] = [];
  return ({ method, path }, body) => {
    if (path === "/toys/Tom%20%26%20Jerry")
      return { status: 200, body: { left: `${fault === "stale cache" ? 30 : stock}` } };
    if (method === "GET") return { status: 200, body: orders[Number(path.split("=")[1])] };
    const order = Object.fromEntries(new URLSearchParams(body));
    if (fault === "false refusal" || (fault !== "overselling" && Number(order.n) > stock))
      return { status: errorStatus, body: { error: { code: "404", message: "Not enough toys" } } };
    stock -= Number(order.n);
    return { status: 201, body: `${orders.push(order) - 1}\n` };
  };
}

const toyOrderFields = { toy: "{name}", n: "{quantity}" };
const toyStoreMapping = {
  items: ["Tom & Jerry"],
  lookup: { request: "GET /toys/{name}", reply: { left: "{quantity}" } },
  order: { request: "POST /buy", form: toyOrderFields, reply: "{number}", ...errors },
  query: { request: "GET /order?id={number}", reply: toyOrderFields },
};

async function shopAndVerify(t: TestContext, mapping: object, server: FakeServerHandler, exitCode = 0) {
  const options = {
    url: await startFakeServer(t, server),
    dialect: await chooseDialect(writeMappingFile(mapping)),
    record: historyPath,
  };
  const report = await startShop({
    ...options,
    clients: 1,
    iterations: 30,
    mode: "mixed",
    p: 0.5,
    alone: true,
  }).done;
  assert.deepEqual([shopExitCode(report), report.ordersUnknown], [exitCode, 0]);
  return { report, verdict: (await verifyHistory(historyPath)).kind };
}

test("the `shop` and `verify` commands printed in your-own-server.md succeed against a correct server", async (t) => {
  const url = await startFakeServer(t, stockServer());
  const local: Record<string, string> = {
    "mine.json": writeMappingFile(example),
    "history.jsonl": historyPath,
  };
  let printed = "";
  for (const [, line = ""] of guide.matchAll(/^bazaar (.*)$/gm)) {
    const words = line.split(" ").map((word) => (word.startsWith("http:") ? url : (local[word] ?? word)));
    const { code, stdout, stderr } = await bazaar(...words);
    assert.equal(code, 0, stderr);
    printed += stdout;
  }
  assert.match(printed, /^verified: every order.*\nnot checked: .*`bazaar verify` on the recording\n./m);
});

test("if a server's API is not the expected one, `shop` prints its reply and points to the guide on mapping files", async (t) => {
  const url = await startFakeServer(t, () => ({ status: 200, body: { stock: 5 } }));
  const { code, stderr } = await bazaar("shop", "--url", url);
  assert.equal(code, 4);
  assert.match(stderr, /answers, but not as expected: GET .* 200 \{"stock":5\}\n.*your-own-server\.md/);
});

test("if a server's reply to an order is malformed, `shop` quotes that reply in its report, even without --dialect", async (t) => {
  const service = await startFakeService({
    fault: ({ method }) => (method === "POST" ? { kind: "body", body: '{"id":\n7}' } : undefined),
  });
  t.after(() => service.close());
  const report = await startShop({ url: service.url, clients: 1, iterations: 1, mode: "order" }).done;
  for (const text of [report.errorMessages[0], report.firstUnknown])
    assert.match(text ?? "", /status 200: .*; the reply was \{"id": 7\}$/);
});

test("with a mapping file, `shop` can use a server that takes forms, sends numbers as strings, and refuses with status 200 or 500", async (t) => {
  const refused = [{ status: 500, reply: { error: { code: 404, message: "{reason}" } } }];
  for (const [status, reason] of [
    [200, "insufficient-stock"],
    [500, "Not enough toys"],
  ] as const) {
    const { report, verdict } = await shopAndVerify(
      t,
      { ...toyStoreMapping, order: { ...toyStoreMapping.order, refused } },
      toyServer(status),
    );
    assert.deepEqual(
      [verdict, report.everyOrderQueried, Object.keys(report.ordersRefused)],
      ["ok", true, [reason]],
    );
  }
});

for (const fault of ["stale cache", "false refusal", "overselling"] as const) {
  test(`\`verify\` detects ${fault} in a third-party server, even if that server cannot look up orders`, async (t) => {
    const { report, verdict } = await shopAndVerify(
      t,
      { ...toyStoreMapping, query: undefined },
      toyServer(200, fault),
      fault === "overselling" ? 3 : 0,
    );
    assert.deepEqual([verdict, report.everyOrderQueried], ["illegal", false]);
  });
}

test("`shop` fails if the mapping file lists an item for which the server answers 404", async (t) => {
  await assert.rejects(
    shopAndVerify(t, { ...example, items: ["FishCo", "NoCo"] }, stockServer()),
    /NoCo was answered with 404/,
  );
});

test("a dialect's mapping file may be in UTF-16, and its request template is filled in correctly", async () => {
  const order = {
    request: "POST /{type}?s={name}",
    json: { a: ["{quantity}", "{quantity:text}"], s: "{name}" },
  };
  const text = JSON.stringify({ ...exampleWithChangedCall("order", order), types: { buy: "B", sell: "S" } });
  const dialect = resolveDialect(
    await chooseDialect(writeMappingFile(Buffer.from(`\ufeff${text}`, "utf16le"))),
  );
  assert.deepEqual(dialect.order.ask({ name: '"&{type}', quantity: 2, type: "sell" }), {
    method: "POST",
    path: "/S?s=%22%26%7Btype%7D",
    body: { a: [2, "2"], s: '"&{type}' },
  });
});

test("an invalid mapping file is refused with a message that names the wrong field and the problem", async () => {
  for (const [content, message] of [
    [null, /the file must be an object/],
    [{ ...example, order: undefined }, /order is missing/],
    [{ ...example, items: ["a", "a"] }, /items must name at least one item, and none twice/],
    [
      exampleWithChangedCall("order", { body: {} }),
      /order.body is unknown; the fields here are request, json/,
    ],
    [exampleWithChangedCall("order", { form: {} }), /both "json" and "form"/],
    [exampleWithChangedCall("order", { request: "GET /orders" }), /order.request must be a POST/],
    [exampleWithChangedCall("order", { reply: "ok" }), /order.reply must contain \{number\}/],
    [exampleWithChangedCall("order", { refused: [{ reply: "no" }] }), /order.refused.0.status is missing/],
    [
      exampleWithChangedCall("lookup", { request: "GET stocks/{name}" }),
      /lookup.request must be GET or POST and a path/,
    ],
    [exampleWithChangedCall("lookup", { request: "GET /stocks/<name>" }), /lookup must send \{name\}/],
    [
      exampleWithChangedCall("lookup", { reply: "{quantiy}" }),
      /cannot contain \{quantiy\}; use \{quantity\}/,
    ],
    [
      exampleWithChangedCall("lookup", { reply: ["{quantity}", "{quantity}"] }),
      /contains \{quantity\} twice/,
    ],
    [exampleWithChangedCall("query", { reply: "{name} {quantity}" }), /query.reply must contain \{type\}/],
    [Buffer.from('{"items": [], "items": []}'), /items appears twice/],
    [Buffer.from("{'items': []}"), /is not JSON: .*line 1/],
    [Buffer.from("[".repeat(20_000) + "]".repeat(20_000)), /nested more than 32/],
    [Buffer.alloc(70_000, " "), /larger than 64 KiB/],
  ] as const) {
    await assert.rejects(chooseDialect(writeMappingFile(content)), { exitCode: 2, message });
  }
  await assert.rejects(chooseDialect("pigmy"), { advice: ["Did you mean --dialect pygmy?"] });
});
