/**
 * Checks that the OpenAPI document is valid, and that it matches the requests that the API accepts and the replies that
 * it sends.
 */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { before, describe, test } from "node:test";
import { runInNewContext } from "node:vm";
import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";
import { longTest } from "../../lib/depth.test-support.ts";
import { setUpSharedWorld } from "../../processes/frontend/test-support/fake-world.test-support.ts";
import { isValidTime } from "../http/schemas/reader.test-support.ts";
import { addKey, jsonRequest, localTokenHeaders } from "../routes/access/access.test-support.ts";

type Schema = Readonly<Record<string, unknown>>;

interface Parameter {
  readonly name: string;
  readonly in: "query" | "path" | "header";
  readonly schema: Schema;
}

interface OpenApiOperation {
  readonly parameters: Parameter[];
  readonly responses: { readonly 200: { readonly headers: Schema } };
  readonly requestBody?: { readonly content: { readonly "application/json": { readonly schema: Schema } } };
}

interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, OpenApiOperation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** The schema published by the OpenAPI Initiative (spec.openapis.org/oas/3.1/schema). */
const officialSchemaUrl = new URL("./openapi-3.1.test-support.json", import.meta.url);

const sampleQueryValues = [
  "",
  "0",
  "1",
  "5",
  "1000",
  "1001",
  "-1",
  "1.5",
  "x",
  "stale",
  "a\0b",
  "é",
  "x".repeat(129),
];

const fishOrder = { name: "FishCo", quantity: 1 };
const unknownHoldId = "0".repeat(32);

/** Converts a query parameter's text to the type that its schema expects. */
function toSchemaType(value: string, { type }: Schema): unknown {
  return type === "integer" && /^-?[0-9.]+$/.test(value) ? Number(value) : value;
}

describe("the OpenAPI document", () => {
  // The other formats are only documentation, and are not validated here.
  const ignored = Object.fromEntries(
    ["uri", "uri-reference", "email", "media-range", "regex", "int32", "int64"].map((name) => [name, true]),
  );
  const ajv = new Ajv2020({ strict: false, formats: { ...ignored, "date-time": isValidTime } });
  const world = setUpSharedWorld({ catalogs: 1, allowsPrivateWebhooks: true });
  let api: OpenApiDocument;
  before(async () => {
    api = (await (await fetch(`${world.url}/openapi.json`)).json()) as OpenApiDocument;
    ajv.addSchema(api, "api");
  });

  /** Compiles a validator for the schema at this path in the OpenAPI document. */
  function schemaAt(...path: readonly string[]): ValidateFunction {
    const pointer = path.map((part) => part.replaceAll("~", "~0").replaceAll("/", "~1")).join("/");
    return ajv.compile({ $ref: `api#/${pointer}` });
  }

  longTest("the published document is valid OpenAPI 3.1", () => {
    const validate = ajv.compile(JSON.parse(readFileSync(officialSchemaUrl, "utf8")) as Schema);
    assert.ok(validate(api), ajv.errorsText(validate.errors));
    for (const [name, schema] of Object.entries(api.components.schemas)) {
      assert.ok(ajv.validateSchema(schema), `${name}: ${ajv.errorsText()}`);
    }
  });

  test("the OpenAPI document has only schemas that code generators can turn into usable classes", () => {
    const problems: string[] = [];
    const visit = (node: unknown, path: string): void => {
      if (typeof node === "boolean" && /\/(properties\/\w+|items|not|\w+Of\/\d+)$/.test(path))
        problems.push(`${path} is a boolean`);
      if (typeof node !== "object" || node === null) return;
      const {
        type,
        format,
        maximum,
        oneOf,
        anyOf,
        allOf,
        operationId,
        security,
        properties = {},
      } = node as Schema;
      const isWideEnough = format === "int64" || (format === "int32" && Number(maximum) < 2 ** 31);
      if ([type].flat().includes("integer") && !isWideEnough) problems.push(`${path} may overflow`);
      if (oneOf && !/\/(allOf\/0|not)$/.test(path)) problems.push(`${path} would be its first alternative`);
      // Linters check these two; test/toolchains runs Redocly's.
      if ([oneOf, anyOf].some((union) => Array.isArray(union) && union.length < 2))
        problems.push(`${path} is a union of one`);
      if (/^\/paths.*\/responses\/[45]\d\d\/.*\/schema$/.test(path) && !("$ref" in node))
        problems.push(`${path} would be an error class without a name`);
      if (operationId && !security) problems.push(`${path} does not say who may call it`);
      if (allOf && Object.keys(properties as Schema).length === 0) problems.push(`${path} would be empty`);
      for (const [key, inner] of Object.entries(node)) visit(inner, `${path}/${key}`);
    };
    visit(api, "");
    assert.deepEqual(problems, []);
    assert.partialDeepStrictEqual(api.components.schemas.NewOrder?.properties, {
      sku: { type: "string" },
      lines: { items: { properties: { maxPriceMinor: { format: "int64" } }, required: ["quantity"] } },
    });
  });

  test("exactly the lists that take a cursor document a `Link` header", () => {
    for (const [path, { get }] of Object.entries(api.paths))
      if (get)
        assert.equal(
          "Link" in get.responses[200].headers,
          get.parameters.some(({ name }) => name === "after" || name === "before"),
          path,
        );
  });

  test("every request body that is not JSON has a binary form, which generated clients can send", () => {
    const uploads = Object.entries(api.paths).flatMap(([path, methods]) =>
      Object.values(methods).flatMap(({ requestBody }) => {
        const forms = Object.entries(requestBody?.content ?? {}).filter(
          ([type]) => type !== "application/json",
        );
        return forms.length === 0 ? [] : [[path, forms.some(([, { schema }]) => schema.format === "binary")]];
      }),
    );
    assert.deepEqual(Object.fromEntries(uploads), { "/stocks/import": true, "/to-ship/import": true });
  });

  test("the OpenAPI request schemas reject invalid combinations of fields, such as both a name and lines in an order", () => {
    const cases = [
      ["NewOrder", { ...fishOrder, type: "sell", minPriceMinor: 1 }, { ...fishOrder, minPriceMinor: 1 }],
      ["NewOrder", { lines: [fishOrder, { id: 2, quantity: 1 }] }, { ...fishOrder, lines: [fishOrder] }],
      ["NewWaitingListEntry", fishOrder, { ...fishOrder, sku: "7" }],
      ["HoldRelease", { customer: "ada" }, {}],
    ] as const;
    for (const [name, valid, invalid] of cases) {
      const validate = schemaAt("components", "schemas", name);
      assert.deepEqual([validate(valid), validate(invalid)], [true, false], name);
    }
  });

  test("the API accepts every example request body that the OpenAPI page shows", async () => {
    const page = await (await fetch(`${world.url}/openapi.html`)).text();
    const functions = ["resolve", "example"].map(
      (name) => new RegExp(`^function ${name}\\b.*?^}`, "ms").exec(page)?.[0],
    );
    const example = runInNewContext(`${functions.join("\n")}\nexample`, { api }) as (
      schema: Schema,
      name: string,
      item: string,
    ) => unknown;
    let sent = 0;
    await world.get(
      "/stocks/FishCo",
      jsonRequest("PATCH", localTokenHeaders, { product: "FishCo", requiresShipping: true }),
    );
    await world.post("/stocks", { name: "Rare", priceMinor: 1, quantity: 0 }, localTokenHeaders);
    for (const [path, calls] of Object.entries(api.paths)) {
      for (const [method, { requestBody }] of Object.entries(calls)) {
        // The webhook example names an external host, so it is skipped.
        if (requestBody === undefined || path.startsWith("/webhooks")) continue;
        const [[type, { schema }] = assert.fail("a body without content")] = Object.entries(
          requestBody.content,
        );
        const given = example(schema, "", "FishCo");
        const hold = path.startsWith("/holds/{") ? (await world.post("/holds", fishOrder)).body.data.id : "";
        const order = path.includes("{number}")
          ? (await world.post("/orders", fishOrder)).body.data.number
          : 0;
        // Like an id in the path, a version must be read from the market.
        if (
          typeof given === "object" &&
          Object.hasOwn(given as object, "version") &&
          path.includes("/purchase/")
        ) {
          const { data } = (await world.get(`/orders/${order}/purchase`, { headers: localTokenHeaders }))
            .body;
          Object.assign(given as object, { version: Reflect.get(data, "version") });
        }
        const body = typeof given === "string" ? given : JSON.stringify(given);
        if (path.includes("/fulfillments/"))
          await world.post(`/orders/${order}/fulfillments`, {}, localTokenHeaders);
        if (path.endsWith("/movements"))
          await world.post(`/orders/${order}/payment`, { paid: "unpaid" }, localTokenHeaders);
        if (path.includes("/refunds/")) await world.post(`/orders/${order}/cancel`, {}, localTokenHeaders);
        const id = path.startsWith("/keys/") ? `${(await addKey(world, "read")).id}` : hold;
        const entry = path === "/waiting-list/{id}" && (await world.get("/waiting-list")).body.list[0];
        const url = path
          .replace("{number}", `${order}`)
          .replace("{id}", entry ? Reflect.get(entry, "id") : id)
          .replace(/{\w+}/, path.startsWith("/sales") ? "drop" : "FishCo")
          // This market's items have no skus, so the import asks whether the example's item is new.
          .replace("/stocks/import", "$&?similar=new");
        const headers = { "content-type": type, ...localTokenHeaders };
        const answer = await world.get(url, { method: method.toUpperCase(), headers, body });
        assert.equal(answer.status, 200, `${method} ${path} ${body}: ${answer.body.error?.message}`);
        for (const slot of answer.body.list) assert.equal(slot.error, undefined, `${path} ${body}`);
        sent++;
      }
    }
    assert.ok(sent >= 4, `${sent} bodies`);
  });

  longTest(
    "the OpenAPI schema of each query parameter accepts exactly the values that the API accepts",
    async () => {
      for (let i = 0; i < 5; i++) await world.post("/orders", { name: "FishCo", quantity: 1 });
      const tried = Object.entries(api.paths).flatMap(([path, { get }]) =>
        (get?.parameters ?? [])
          .filter((parameter) => parameter.in === "query")
          .flatMap((parameter) => sampleQueryValues.map((value) => ({ path, parameter, value })))
          .filter(({ parameter: { name }, value }) => {
            // A cursor is opaque, so its schema can only say that it is a string.
            if (name === "after" && path !== "/orders") return false;
            // A schema cannot know which locations the market has.
            if (name === "location") return false;
            // Skip high values of `atLeast`: the read would wait for a log position that the market has not reached.
            return name !== "atLeast" || !(Number(value) > 5);
          }),
      );
      assert.ok(tried.length > 100);
      const wrong = await Promise.all(
        tried.map(async ({ path, parameter: { name, schema }, value }) => {
          const url = `${path.replace("{id}", unknownHoldId).replace(/{\w+}/, "1")}?${name}=${encodeURIComponent(value)}`;
          const taken = (await world.get(url)).status !== 400;
          return taken === ajv.validate(schema, toSchemaType(value, schema))
            ? []
            : [`${path} ${name}=${value}: ${taken}`];
        }),
      );
      assert.deepEqual(wrong.flat(), []);
    },
  );

  test("actual replies of the API, including errors, conform to their OpenAPI schemas", async () => {
    const placed = await world.post("/orders", { name: "FishCo", quantity: 1, customer: "carla" });
    const lines = [{ id: 1, quantity: 1 }];
    const orders = [{ lines }, { name: "FishCo", quantity: 1_000_000 }];
    const number = placed.body.data.order_number;
    const held = await world.post("/holds", { ...fishOrder, customer: "carla" });
    const hold = `/holds/${held.body.data.id}`;
    const replies = [
      ["POST", "/holds", "/holds", held],
      ["GET", "/holds/{id}", hold],
      ["DELETE", "/holds/{id}", hold, await world.get(hold, { method: "DELETE" })],
      ["DELETE", "/holds/{id}", hold, await world.get(hold, { method: "DELETE" })],
      ["GET", "/holds/{id}", hold],
      ["GET", "/holds/{id}", `/holds/${unknownHoldId}`],
      ["POST", "/orders", "/orders", placed],
      ["POST", "/orders", "/orders", await world.post("/orders", { name: "FishCo" })],
      ["POST", "/orders/batch", "/orders/batch", await world.post("/orders/batch", { orders })],
      ["GET", "/orders", "/orders?limit=2"],
      ["GET", "/orders/{number}", `/orders/${number}`],
      ["GET", "/orders/{number}", "/orders/99999"],
      ["GET", "/stocks", "/stocks?limit=2"],
      ["GET", "/stocks/{name}", "/stocks/FishCo"],
      ["GET", "/stocks/{name}", "/stocks/NoSuchCo"],
      ["POST", "/webhooks", "/webhooks", await world.post("/webhooks", { url: "http://127.0.0.1:9/" })],
      ["GET", "/webhooks", "/webhooks"],
      ["GET", "/leader", "/leader"],
      ["GET", "/cluster", "/cluster"],
      ["GET", "/readyz", "/readyz"],
    ] as const;
    for (const [method, path, url, given] of replies) {
      const { status, body } = given ?? (await world.get(url));
      const { list: _, ...sent } = body;
      const operation = ["paths", path, method.toLowerCase(), "responses", String(status)] as const;
      const validate = schemaAt(...operation, "content", "application/json", "schema");
      assert.ok(validate(sent), `${method} ${url}: ${status} ${ajv.errorsText(validate.errors)}`);
    }
  });
});
