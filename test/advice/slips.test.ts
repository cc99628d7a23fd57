/** A misspelled or misplaced name is answered with the name that was meant, for every field and parameter in OpenAPI. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { readValue } from "../../src/api/http/schemas/reader.ts";
import { unknownNameAdvice } from "../../src/api/http/schemas/unknown-name-advice.ts";
import { createQueryParser } from "../../src/api/http/schemas/url.ts";
import { convertToJsonSchema } from "../../src/api/openapi/json-schema.ts";
import { featureApis } from "../../src/api/routes/index.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import {
  startWorldForTest,
  stocks,
} from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { Attempt, type Json } from "./attempt.ts";

const routes = featureApis.flatMap((api) => api.routes);

/** Other conventions for a name, and each omission, doubling, replacement and swap of a letter. */
function slipsOf(name: string, known: readonly string[]): readonly string[] {
  const snake = name.replace(/[A-Z]/g, "_$&").toLowerCase();
  const cases = [
    snake,
    snake.replaceAll("_", "-"),
    snake.toUpperCase(),
    name.toLowerCase(),
    name.charAt(0).toUpperCase() + name.slice(1),
  ];
  const typos = [...name].flatMap((letter, i) => {
    if (i % byDepth(4, 1) !== 0) return [];
    const [head, tail] = [name.slice(0, i), name.slice(i + 1)];
    return [tail, letter + letter + tail, `x${tail}`, tail.charAt(0) + letter + tail.slice(1)].map(
      (rest) => head + rest,
    );
  });
  // A single letter resembles too much to be recognized.
  return [...new Set([...cases, ...typos.filter(({ length }) => length > 1)])].filter(
    (slip) => !known.includes(slip),
  );
}

/** The fields of an object's JSON Schema, in all its alternative forms. */
const fieldsOf = (schema: Json): Record<string, Json> =>
  Object.assign({}, ...(schema.oneOf ?? schema.anyOf ?? []).map(fieldsOf), schema.properties);

function assertSuggests(message: string, suggestion: string): void {
  assert.ok(/did you mean (.*)\?/.exec(message)?.[1]?.includes(suggestion), `${suggestion}: ${message}`);
}

test("every slip in the name of a field or query parameter is told the right name", async (t) => {
  const world = await startWorldForTest(t);
  let count = 0;
  const check = (names: readonly string[], read: (slip: string) => Json): void => {
    for (const name of names)
      for (const slip of slipsOf(name, names)) {
        assertSuggests(read(slip).message, `"${name}"`);
        count++;
      }
  };
  for (const { method, path, query = {}, body } of routes) {
    const readQuery = createQueryParser(query);
    check(Object.keys(query), (slip) => readQuery(`${slip}=1`));
    if (body === undefined) continue;
    const fields = fieldsOf(convertToJsonSchema(body));
    check(Object.keys(fields), (slip) => readValue(body, { [slip]: 1 }));
    const valid = new Attempt(
      world,
      `${method} ${path.replace("{items}", "stocks")}`,
      "malformed",
    ).validBody();
    for (const [list, { items = {} }] of Object.entries(fields))
      check(Object.keys(fieldsOf(items)), (slip) =>
        readValue(body, { ...Object(valid), [list]: [{ [slip]: 1 }] }),
      );
  }
  t.diagnostic(`${count} slips`);
  assert.ok(count > 1_000);
});

test("every route says where a misplaced field or query parameter belongs", async (t) => {
  const a = new Attempt(await startWorldForTest(t), "", "malformed");
  for (const { method, path, query = {}, unreadBody, body = unreadBody?.["application/json"] } of routes) {
    const request = `${method} ${path.replace("{items}", "stocks")}`;
    a.parameter = /holds|waiting-list/.test(path) ? "0".repeat(32) : 1;
    for (const name of Object.keys(body ? fieldsOf(convertToJsonSchema(body)) : {}))
      assertSuggests((await a.send(`${request}?${name}=1`)).error.message, `"${name}" in the JSON body`);
    for (const name of Object.keys(query)) {
      if (body)
        assertSuggests((await a.send(request, { [name]: 1 })).error.message, `"${name}" in the query string`);
      // A list and its export have different parameters, and each knows those of the other.
      for (const more of "format" in query ? [{}, { format: "csv" }] : [])
        assertSuggests(
          (await a.send(request, { ...more, [name.toUpperCase()]: 1 })).error.message,
          `"${name}"`,
        );
    }
  }
});

test("following the advice keeps a dry run dry, and a price limit in force", async (t) => {
  const a = new Attempt(await startWorldForTest(t, { catalogs: 1 }), "", "malformed");
  const meant = ({ error }: Json): string => `${/did you mean "(\w+)"/.exec(error.message)?.[1]}`;
  const upload = (name: string): Promise<Json> =>
    a.send(`POST /stocks/import?${name}=true`, "name,price,quantity\nMug,1,1\n");
  assert.equal((await upload(meant(await upload("dry_run")))).data.dryRun, true);
  assert.equal((await a.send("GET /stocks/Mug")).error.reason, "item-not-found");

  const buy = (name: string): Promise<Json> =>
    a.send("POST /orders", { name: "FishCo", quantity: 1, [name]: 1 });
  assert.equal((await buy(meant(await buy("max_price_minor")))).error.reason, "price-changed");
  assert.match((await buy("maxPrice")).error.message, /"maxPriceMinor", in the currency's smallest unit/);
  assert.match((await buy("preview")).error.message, /of an order; it takes only name, sku, /);
  assert.match((await buy("dryRun")).error.message, /did you mean "dryRun" in the query string/);
});

test("a shop points the README's path to its own items, and not to a dialect", async (t) => {
  const world = await startWorldForTest(t, { config: { market: { ...stocks, resource: "items" } } });
  for (const path of ["/stocks/FishCo", "/api/stocks?limit=1", "/products/FishCo"]) {
    const message = `${(await world.get(path)).body.error?.message}`;
    const [, wrong = "", right = ""] = /replace (\S+) with (\S+)\.$/.exec(message) ?? assert.fail(message);
    assert.equal((await world.get(path.replace(wrong, right))).status, 200);
  }
});

test("a minimum is not advised to become a maximum", () => {
  assert.equal(
    unknownNameAdvice("min_quantity", ["maxQuantity", "limit"]),
    "it takes only maxQuantity, limit",
  );
});

test("an unknown path is repeated in its error, also if it has a hold's id", async (t) => {
  const path = `/holds/${"0".repeat(32)}/capture`;
  const { body } = await (await startWorldForTest(t)).post(path, {});
  assert.ok(body.error?.message.includes(`"${path}"`), body.error?.message);
});

test("a time's offset may stand unescaped in a query, as it does in the error's example", async (t) => {
  const timeParameters = routes.flatMap(({ query = {} }) =>
    Object.entries(query).filter(([, schema]) => convertToJsonSchema(schema).format === "date-time"),
  );
  assert.notEqual(timeParameters.length, 0);
  for (const [, at] of timeParameters) {
    const read = (text: string): Json => createQueryParser({ at })(`at=${text}`);
    for (const clock of [
      "T10:00+01:00",
      "T10:00:00.000+0100",
      "+10:00:00++01",
      "T10:00%2B01:00",
      "T08:00-01:00",
    ])
      assert.equal(read(`2027-03-01${clock}`).value.at, Date.UTC(2027, 2, 1, 9), clock);
    assert.match(read("2027-03-01+10:00").message, /must be a time with its offset/);
  }
  assert.equal((await (await startWorldForTest(t)).get("/orders?since=2027-03-01T10:00+01:00")).status, 200);
});

test("other services' ways to page, retry and cancel are pointed to ours", async (t) => {
  const a = new Attempt(await startWorldForTest(t), "", "malformed");
  for (const name of ["page", "starting_after"])
    assert.match((await a.send(`GET /orders?${name}=2`)).error.message, /follow the reply's Link header/);
  assertSuggests((await a.send("GET /orders?since_id=2")).error.message, '"after"');
  assert.match((await a.send("DELETE /orders/batch")).error.message, /^[^/]*$/);
  const order = { name: "FishCo", quantity: 1 };
  assert.match(
    (await a.send("POST /orders", { ...order, idempotency_key: "k" })).error.message,
    /header Idempotency-Key/,
  );
  await a.send("POST /orders", order);
  assert.match((await a.send("DELETE /orders/0")).error.message, /POST to this path .*\/cancel\b/);
  assert.equal((await a.send("POST /orders/0/cancel", {})).data.status, "cancelled");
});
