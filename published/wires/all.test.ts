/** The laws of the four wires: nothing that a tier writes is lost, and nothing that it receives makes it throw. */
import assert from "node:assert/strict";
import { validateHeaderValue } from "node:http";
import { test } from "node:test";
import * as fc from "fast-check";
import { dialectNames } from "../../src/protocol/dialects.ts";
import { servedWire } from "../adapter/routes.ts";
import type { Reply, Request } from "../protocol/messages.ts";
import { parseLiteral, writeLiteral } from "../pyro/literal.ts";
import { createCodecs } from "./all.ts";

const names = [
  "FishCo",
  "two words",
  'a, "b"; qty: 3',
  "=1+1",
  "50%/ü?&#+",
  " x 1 buy 2 ",
  "{name}",
  "本\u2028😀",
];
const market = { currency: "USD", items: names.map((name) => ({ name, priceMinor: 999, quantity: 5 })) };
const servers = [1, 2, 3].map((id) => ({ id, name: `order-${id}`, host: "", port: 7_000 + id }));

const absent = { nil: undefined, freq: 2 };
const name = fc.constantFrom(...names, "unknown", "77");
const count = fc.nat(1_000_000_000);
const reference = fc.option(fc.constantFrom("Buy", "SELL", "buy", ...names), absent);
const wishFields = {
  name,
  side: fc.constantFrom("buy", "sell"),
  quantity: fc.integer({ min: 1, max: 1_000_000 }),
  reference,
};
const wish = fc.record(wishFields);
const order = fc.record({ ...wishFields, number: count, changedPriceMinor: fc.option(count, absent) });
const item = fc.record({
  name,
  topic: fc.option(name, absent),
  priceMinor: count,
  quantity: fc.integer(),
  volume: count,
});
const change = fc.record({
  name,
  delta: fc.integer(),
  priceMinor: fc.option(count, absent),
  traded: fc.nat(9),
  reference,
});
const id = fc.constantFrom(1, 2);
const fieldsByKind: Record<string, Record<string, fc.Arbitrary<unknown>>> = {
  trade: { wish },
  "leader-is": { id },
  "has-crashed": { id },
  "look-up": { name },
  invalidate: { name },
  search: { topic: name },
  "invalidate-topic": { topic: name },
  update: { change, isChecked: fc.constantFrom(true, undefined) },
  copy: { change, number: count, origin: id },
  resync: { fileTimeMs: count },
  query: { number: count },
  record: { order },
  missed: { after: count, limit: fc.constant(7) },
  item: { item },
  items: {
    items: fc.array(item, { maxLength: 3 }),
    lastChanges: fc.array(count, { minLength: 1, maxLength: 3 }),
  },
  traded: { number: count, changedPriceMinor: fc.option(count, absent) },
  order: { order },
  // A log gives each number once, in rising order.
  orders: {
    orders: fc
      .uniqueArray(order, { maxLength: 3, selector: ({ number }) => number })
      .map((all) => all.toSorted((a, b) => a.number - b.number)),
  },
  server: { id },
  time: { ms: count },
  error: { status: fc.constantFrom(400, 404, 409, 500, 503), message: name },
  refused: {
    reason: fc.constantFrom(
      "item-not-found",
      "insufficient-stock",
      "max-quantity-exceeded",
      "side-not-allowed",
    ),
    available: count,
  },
};
const message = (kind: string) => fc.record({ kind: fc.constant(kind), ...fieldsByKind[kind] });
const assertSame = (a: unknown, b: unknown) =>
  assert.deepEqual(JSON.parse(JSON.stringify([a])), JSON.parse(JSON.stringify([b])));

const modes = dialectNames.flatMap((system) => [false, true].map((isExact) => ({ system, isExact })));

for (const { system, isExact } of modes) {
  const protocol = `${system}${isExact ? " with --exact" : ""}`;
  const { http, orderFile, catalogFile } = createCodecs(
    system,
    market,
    { id: 2, port: 7_002 },
    servers,
    servedWire(system, isExact),
  );
  const routes = Object.values(http).flatMap((codec) => codec.routes.map((route) => ({ codec, route })));

  test(`every request and reply of ${protocol} arrives as it was sent`, async () => {
    for (const { codec, route } of routes) {
      const replies = route.replies.map(([meaning]) => message(meaning.includes("-") ? "refused" : meaning));
      const arrives = (request: Request, drawn: Reply) => {
        const reply =
          drawn.kind === "traded" && request.kind === "trade" ? { ...drawn, wish: request.wish } : drawn;
        const sent = codec.writeRequest(request);
        assert.match(sent.http.url, /^[!-~]+$/);
        const received = codec.readRequest(sent.http);
        assert.ok("request" in received);
        assertSame(received.request, request);
        const answer = codec.writeReply(received, reply);
        for (const { headers } of [sent.http, answer])
          for (const [header, value] of Object.entries(headers)) validateHeaderValue(header, value);
        assertSame(codec.readReply(sent.call, answer), reply);
      };
      await fc.assert(
        fc.property(
          message(route.kind),
          fc.oneof(...replies, message("failed"), message("error")),
          (request, reply) => arrives(request as Request, reply as Reply),
        ),
      );
    }
  });

  test(`a request of ${protocol} with any value in any place is refused, or can be passed on`, async () => {
    const odd = fc.oneof(
      fc.jsonValue({ maxDepth: 1 }),
      fc.constantFrom(1, "1", "buy", "FishCo", "7001", "\u001b", { toString: 1 }),
    );
    for (const { codec, route } of routes)
      await fc.assert(
        fc.property(fc.iterator(odd, { minLength: Infinity }), (values) => {
          const next = () => JSON.stringify(values.next().value);
          const [method = "", template = ""] = route.line.split(" ");
          const url = template.replace(/\{\w+\}/g, () => next().replaceAll('"', ""));
          const body = JSON.stringify(route.body ?? "").replace(/"\{\w+\??\}"/g, next);
          const read = codec.readRequest({ method, url, body, headers: {} });
          if ("status" in read) assert.match(`${read.status} ${read.message}`, /^400 .* Send /s);
          else assertSame(codec.writeRequest(read.request).call.request, read.request);
        }),
      );
  });

  test(`the files of ${protocol} keep every order and item, also with a byte order mark and CRLF`, async () => {
    await fc.assert(
      fc.property(fc.array(order), fc.array(item), fc.boolean(), (orders, items, isResaved) => {
        const saved = (text: string) => (isResaved ? `\uFEFF${text.replaceAll("\n", "\r\n")}` : text);
        assertSame(orderFile.read(saved(orderFile.write(orders))), { rows: orders, unreadable: 0 });
        assertSame(catalogFile.read(saved(catalogFile.write(items))), { rows: items, unreadable: 0 });
      }),
    );
  });
}

test("another author's reply may be worded differently, but a refusal with the status 200 is no success", () => {
  const { catalog } = createCodecs("flask", market, { id: 1, port: 0 }).http;
  const { call } = catalog.writeRequest({
    kind: "trade",
    wish: { name: "FishCo", side: "buy", quantity: 1 },
  });
  const bodies = ['{"message":"ok"}', '{"message":"Trade failed!"}', '{"error":{"code":404}}'];
  assert.deepEqual(
    bodies.map((body) => catalog.readReply(call, { status: 200, headers: {}, body }).kind),
    ["traded", "unreadable", "unreadable"],
  );
});

const overSerpent = <Value>(value: Value) => parseLiteral(writeLiteral(value)) as Value;

test("every PyRO call and result of Asterix arrives as it was sent", async () => {
  const { pyro } = createCodecs("asterix", market, { id: 2, port: 7_002 }, servers);
  for (const codec of [pyro.catalog, pyro.order]) {
    assert.ok(codec);
    for (const route of codec.methods) {
      const replies = route.replies.map(([meaning]) => message(meaning.includes("-") ? "refused" : meaning));
      const arrives = (request: Request, drawn: Reply) => {
        const reply =
          drawn.kind === "traded" && request.kind === "trade" ? { ...drawn, wish: request.wish } : drawn;
        const sent = codec.writeRequest(request);
        assert.ok(sent);
        const received = codec.readRequest(overSerpent(sent.pyro));
        assert.ok("request" in received);
        assertSame(received.request, request);
        assertSame(codec.readReply(sent.call, overSerpent(codec.writeReply(received, reply))), reply);
      };
      await fc.assert(
        fc.property(
          message(route.kind),
          fc.oneof(...replies, message("failed"), message("error")),
          (request, reply) => arrives(request as Request, reply as Reply),
        ),
      );
    }
  }
});

test("a reply with one missing or wrong field is refused by that field's name", () => {
  const lookUp = { kind: "look-up", name: "FishCo" } as const;
  const query = { kind: "query", number: 3 } as const;
  const cases = [
    ["flask", "catalog", lookUp, "data", { stock_name: "FishCo", price: 9.5, trade_volume: 1, quantity: 2 }],
    ["flask", "order", query, "data", { order_no: 3, stock_name: "FishCo", trade_type: "Buy", quantity: 2 }],
    ["toystore", "catalog", lookUp, "", { name: "FishCo", qty: 2, cost: 9.5 }],
    ["toystore", "order", query, "", { number: 3, name: "FishCo", qty: 2 }],
  ] as const;
  for (const [system, role, request, wrapper, right] of cases) {
    const codec = createCodecs(system, market, { id: 1, port: 0 }).http[role];
    const read = (fields: object) => {
      const body = JSON.stringify(wrapper ? { [wrapper]: fields } : fields);
      return codec.readReply(codec.writeRequest(request).call, { status: 200, headers: {}, body });
    };
    assert.notEqual(read({ ...right, further: 1 }).kind, "unreadable");
    for (const field of Object.keys(right))
      for (const wrong of [undefined, null, -0.5, true, [], { a: 1 }, "", "\u001b[2J\u009b"]) {
        const reply = read({ ...right, [field]: wrong });
        assert.ok(reply.kind === "unreadable", `${field}: ${JSON.stringify(wrong)}`);
        assert.match(reply.problem, new RegExp(`^the field ${wrapper && `${wrapper}.`}${field} is [ -~]+$`));
      }
  }
});

test("a malformed request is explained in the manual's notation", () => {
  const { clients } = createCodecs("flask", market, { id: 1, port: 0 });
  assert.partialDeepStrictEqual(
    clients.readRequest({ method: "POST", url: "/orders", headers: {}, body: "a=1" }),
    {
      message:
        'The request is wrong: the body is not JSON. Send POST /orders {"stock_name": "<name>", "trade_type": "<Buy or Sell>", "quantity": <quantity>}.',
    },
  );
});

test("a price with any decimals, and an error with any code and words, reach the client unchanged", async () => {
  const { pyro, clients } = createCodecs("asterix", market, { id: 1, port: 0 });
  const passOn = (code: number, response: unknown) => {
    const asked = clients.writeRequest({ kind: "look-up", name: "FishCo" }).call;
    const call = pyro.catalog?.writeRequest(asked.request)?.call;
    const reply = call && pyro.catalog?.readReply(call, { value: [code, response], headers: {} });
    assert.ok(reply && reply.kind !== "unreadable");
    const { status, body } = clients.writePlainReply(asked, reply);
    return [status, JSON.parse(body)];
  };
  await fc.assert(
    fc.property(
      count,
      fc.nat(7),
      fc.integer({ min: 400, max: 599 }),
      fc.string(),
      (digits, decimals, code, message) => {
        const data = { name: "FishCo", price: Number(`${digits}e-${decimals}`), quantity: 3 };
        assert.deepEqual(passOn(200, { data }), [200, { data }]);
        assert.deepEqual(passOn(code, message), [code, { error: { code, message } }]);
      },
    ),
  );
});

test("a student's tier may have its own books, refusals and a null error, but extras cannot make another route's reply", () => {
  const passOn = (
    system: "flask" | "pygmy",
    request: Request,
    status: number,
    body: object,
    headers = {},
  ) => {
    const { http, clients } = createCodecs(system, market, { id: 1, port: 0 });
    const reply = http.catalog.readReply(http.catalog.writeRequest(request).call, {
      status,
      headers,
      body: JSON.stringify(body),
    });
    if (reply.kind === "unreadable") return reply.problem;
    return JSON.parse(clients.writePlainReply(clients.writeRequest(request).call, reply).body);
  };
  const books = [{ title: "My book", id: 99, topic: "ds", cost: 1, stock: 2 }];
  const lookUp = { kind: "look-up", name: "99" } as const;
  assert.deepEqual(passOn("pygmy", lookUp, 200, { books, error: null }), { books });
  assert.match(passOn("pygmy", lookUp, 200, { books }, { "bazaar-extras": '{"kind":"done"}' }), /header/);
  const trade = { kind: "trade", wish: { name: "FishCo", side: "buy", quantity: 1 } } as const;
  assert.deepEqual(passOn("flask", trade, 404, { message: "Too few" }), { order_no: -1, message: "Too few" });
});
