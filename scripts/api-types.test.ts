import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { adaptForGenerators } from "../src/api/openapi/for-generators.ts";
import { longTest } from "../src/lib/depth.test-support.ts";
import {
  clientParsers,
  clientParsersFile,
  clientTypes,
  clientTypesFile,
  description,
  typesOf,
} from "./api-types.ts";
import { environment, root } from "./check.ts";

test("the client's generated types and parsers match the routes (update them with `npm run api-types`)", async () => {
  assert.equal(readFileSync(clientTypesFile, "utf8"), await clientTypes());
  assert.equal(readFileSync(clientParsersFile, "utf8"), clientParsers());
});

const program = `
import createClient from "openapi-fetch";
import type { paths, webhooks } from "./api.ts";

const client = createClient<paths>({ baseUrl: "http://127.0.0.1:8000" });

export async function buy(): Promise<number> {
  const { data, error } = await client.POST("/orders", { body: { name: "FishCo", quantity: 1 } });
  if (data) return data.data.number;
  if (error.error.reason === "insufficient-stock") return error.error.available;
  if (error.error.reason === "price-changed") return error.error.priceMinor;
  // @ts-expect-error: not every error has it
  return error.error.available;
}

export async function others(): Promise<unknown[]> {
  const hold = await client.POST("/holds", { body: { lines: [{ sku: "7", quantity: 2 }], expiresIn: 60 } });
  const path = { id: hold.data?.data.id ?? "" };
  return [
    await client.POST("/holds/{id}/confirm", { params: { path } }),
    await client.POST("/orders/{number}/return", { params: { path: { number: "0" } }, body: { lines: [{ line: 0, quantity: 1 }] } }),
    await client.PATCH("/stocks/{name}", { params: { path: { name: "FishCo" } }, body: { maxPerOrder: null } }),
    (await client.GET("/stocks", { params: { query: { sort: "stock", limit: 3 } } })).data,
    // @ts-expect-error: an order of one item needs a quantity
    await client.POST("/orders", { body: { name: "FishCo", type: "sell" } }),
  ];
}

export async function stock(): Promise<unknown[]> {
  const added = await client.POST("/stocks", { body: { name: "Box", priceMinor: 1, uses: [{ name: "Tea", units: 2 }] } });
  const made = await client.POST("/holds", { body: { name: "Box", quantity: 1, from: ["north"], split: false } });
  const params = { path: { id: made.data?.data.id ?? "" } };
  const changed = await client.PATCH("/holds/{id}", { params, body: { lines: [{ id: 1, quantity: 2 }], version: 1 } });
  const { error } = await client.POST("/holds/{id}/confirm", { params, body: { version: changed.data?.data.version } });
  return [
    added.data?.data.locations?.[0]?.held,
    error?.error.reason === "hold-changed" && error.error.totalMinor,
    await client.PATCH("/holds/{id}", { params, body: { expiresIn: 60 } }),
    await client.POST("/holds/release", { body: { name: "Box" } }),
    await client.POST("/transfers", { body: { from: "default", to: "north", lines: [{ sku: "7", quantity: 1 }] } }),
    await client.PATCH("/product-groups/{name}", { params: { path: { name: "Air" } }, body: { maxPerCustomer: null } }),
  ];
}

type Delivery = webhooks["change"]["post"]["requestBody"]["content"]["application/json"];

export function receive({ data: change }: Delivery): number | string {
  if (change.kind === "order-placed") return change.order.totalMinor;
  if (change.kind === "hold-ended") return change.hold.status;
  if (change.kind === "units-transferred") return change.transfer.to;
  // @ts-expect-error: not every change has it
  return change.order;
}
`;

longTest(
  "a client that openapi-typescript generates needs no casts, and tells errors and changes apart",
  async (t) => {
    const directory = mkdtempSync(join(tmpdir(), "bazaar-api-types-"));
    t.after(() => rmSync(directory, { recursive: true }));
    symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
    writeFileSync(join(directory, "api.ts"), await typesOf(adaptForGenerators(description)));
    writeFileSync(join(directory, "program.mts"), program);
    const flags = [
      "--strict",
      "--noEmit",
      "--skipLibCheck",
      "--module",
      "nodenext",
      "--allowImportingTsExtensions",
    ];
    const { status, stdout } = spawnSync("tsc", [...flags, "program.mts"], {
      cwd: directory,
      env: environment,
      encoding: "utf8",
    });
    assert.deepEqual([stdout, status], ["", 0]);
  },
);
