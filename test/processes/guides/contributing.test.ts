/** Pastes the examples of a feature and of a field in CONTRIBUTING.md into a copy of the sources, and runs them. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { waitForExit } from "../../../lab/harness/processes.ts";
import { root } from "../../../scripts/check.ts";
import { registerCleanup, temporaryDirectory } from "../market.test-support.ts";
import { Terminal } from "../terminal.test-support.ts";

const featureImports = `
import { optional, record } from "../../lib/codec.ts";
import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { reply } from "../../market/state/reply.ts";
import { putRow } from "../../market/state/transaction.ts";
import { unknownItem } from "../../market/stock/stock-refusals.ts";
import { table } from "../../market/tables/table.ts";
import { existingItemId, text } from "../../market/values/field-codecs.ts";
import { singleItemWork } from "../../market/values/work.ts";
`;

const apiImports = `
import { itemId } from "../../../lib/units.ts";
import { featureApi } from "../../http/feature-api.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { route, submit } from "../../http/route.ts";
import { integerIn, text } from "../../http/schemas/fields.ts";
import { object } from "../../http/schemas/reader.ts";
import { data, reply, string } from "../../http/schemas/replies.ts";
`;

const guide = readFileSync(join(root, "CONTRIBUTING.md"), "utf8");
const [feature = "", api = "", ...fieldBlocks] = Array.from(
  guide.matchAll(/^```ts\n([\s\S]*?)^```/gm),
  ([, code]) => code,
);

function pasteExample(copy: string): void {
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(copy, path)), { recursive: true });
    writeFileSync(join(copy, path), text);
  };
  const edit = (path: string, head: string, place: RegExp, added: string): void =>
    write(path, head + readFileSync(join(copy, path), "utf8").replace(place, `${added}$&`));
  write("src/features/notes/feature.ts", featureImports + feature);
  write("src/api/routes/notes/api.ts", apiImports + api);
  edit(
    "src/app/features.ts",
    'import { notes } from "../features/notes/feature.ts";',
    /^] as const/m,
    "notes",
  );
  edit("src/app/policies.ts", "", /found: \[]/, '"add-note": [],');
  edit("src/api/routes/index.ts", 'import { api as notes } from "./notes/api.ts";', /^] /m, "notes");
}

test("the examples belong to a version of the rules that is not released yet", () => {
  const released = JSON.parse(readFileSync(join(root, "test/frozen/rules.json"), "utf8")).length;
  const versions = Array.from(guide.matchAll(/since: (\d+)/g), ([, version]) => Number(version));
  assert.ok(versions.length > 0 && versions.every((version) => version > released), `${versions}`);
});

const fieldSteps = fieldBlocks.map((block = "") => {
  const [, path = "", table = ""] = /^\/\/ (\S+): (\w+)/.exec(block) ?? [];
  return { path, table, block };
});

/** The same field once more, but an item's value overrides its product's. */
const overridingSteps = fieldSteps
  .filter(({ table }) => !table.endsWith("Refusals"))
  .map((step) => ({
    ...step,
    block: step.block
      .replaceAll("minPerOrder", "ownMinimum")
      .replace(/"min per order.*"/, '"own minimum"')
      .replace(/32768(.*)"higher"/, '16384$1"own"'),
  }));

function copyWithField(t: TestContext, steps: typeof fieldSteps): string {
  const copy = temporaryDirectory(t);
  for (const path of ["bin", "src", "package.json"])
    cpSync(join(root, path), join(copy, path), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  for (const { path, table, block } of steps) {
    const entries = new RegExp(`const ${table}\\b.*?\\n(?=[}\\]][; ])`, "s");
    writeFileSync(
      join(copy, path),
      readFileSync(join(copy, path), "utf8").replace(entries, (found) => found + block),
    );
  }
  return copy;
}

function checkTypes(copy: string, files: readonly string[]): ReturnType<typeof waitForExit> {
  const config = { extends: join(root, "tsconfig.json"), include: [], files };
  writeFileSync(join(copy, "tsconfig.json"), JSON.stringify(config));
  const tsc = join(root, "node_modules/typescript/bin/tsc");
  return waitForExit(spawn(process.execPath, [tsc, "--noEmit", "--checkers", "1"], { cwd: copy }));
}

test("the type check reports each table that lacks a declared field or its refusal", async (t) => {
  const declarations = fieldSteps.filter(({ table }) => /termDeclarations|termsRefusals/.test(table));
  const omitted = fieldSteps.filter((step) => !declarations.includes(step)).map(({ path }) => path);
  const { stdout } = await checkTypes(copyWithField(t, declarations), omitted);
  assert.deepEqual([...new Set(stdout.match(/^src[^(]+/gm))].sort(), omitted.sort(), stdout);
});

test("the examples pass the type check, and work", async (t) => {
  const copy = copyWithField(t, [...fieldSteps, ...overridingSteps]);
  pasteExample(copy);
  const checked = await checkTypes(copy, ["src/api/routes/index.ts", ...fieldSteps.map(({ path }) => path)]);
  assert.equal(checked.code, 0, checked.stdout);

  const market = {
    ...{ name: "shop", resource: "items", currency: "EUR" },
    products: [
      { name: "Pen", minPerOrder: 5, coversBundles: true },
      { name: "Cap", ownMinimum: 5, coversBundles: true },
    ],
    items: [
      { name: "Red", price: 1, quantity: 50, product: "Pen", minPerOrder: 2 },
      { name: "Blue", price: 1, quantity: 50, product: "Pen" },
      { name: "Ink", price: 1, quantity: 50, minPerOrder: 777 },
      { name: "Small", price: 1, quantity: 50, product: "Cap", ownMinimum: 2 },
      { name: "Large", price: 1, quantity: 50, product: "Cap" },
    ],
  };
  writeFileSync(join(copy, "shop.json"), JSON.stringify(market));
  const terminal = new Terminal("empty");
  registerCleanup(t, () => terminal.close());
  const { url } = await terminal.startMarket(
    `exec '${process.execPath}' '${copy}/bin/bazaar.mjs' up --standalone --port 0 --console off --access open --market '${copy}/shop.json'`,
  );
  const send = async (method: string, path: string, body?: object | string) => {
    const [type, text] =
      typeof body === "string" ? ["text/csv", body] : ["application/json", JSON.stringify(body)];
    const reply = await fetch(url + path, { method, headers: { "content-type": type }, body: text });
    return (await reply.json()) as Partial<Record<"data" | "error", Record<string, unknown>>>;
  };
  const minimumOf = async (name: string) => (await send("GET", `/items/${name}`)).data?.minPerOrder;

  await t.test("a note is stored", async () => {
    assert.deepEqual(await send("POST", "/notes", { item: 1, text: "fragile" }), {
      data: { text: "fragile" },
    });
  });

  await t.test("items, variants and bundles show the minimum that applies", async () => {
    await send("POST", "/items", { name: "Pair", priceMinor: 1, uses: [{ name: "Red" }, { name: "Blue" }] });
    await send("POST", "/items", { name: "Box", priceMinor: 1, uses: [{ name: "Red", units: 4 }] });
    await send("PATCH", "/items/Blue", { minPerOrder: 3 });
    for (const [name, quantity] of Object.entries({ Red: 5, Pair: 3, Box: 2 })) {
      assert.equal(await minimumOf(name), quantity, name);
      assert.equal(
        (await send("POST", "/orders", { name, quantity: quantity - 1 })).error?.reason,
        "too-few-units",
      );
      assert.equal((await send("POST", "/orders", { name, quantity })).error, undefined);
    }
  });

  await t.test("an item's own value overrides its product's, and bundles inherit neither", async () => {
    for (const [name, quantity] of Object.entries({ Small: 2, Large: 5 })) {
      assert.equal((await send("GET", `/items/${name}`)).data?.ownMinimum, quantity);
      assert.equal(
        (await send("POST", "/orders", { name, quantity: quantity - 1 })).error?.reason,
        "too-few-units",
      );
      assert.equal((await send("POST", "/orders", { name, quantity })).error, undefined);
    }
    await send("POST", "/items", { name: "Gift", priceMinor: 1, uses: [{ name: "Large" }] });
    assert.equal((await send("POST", "/orders", { name: "Gift", quantity: 1 })).error, undefined);
    const lines = [
      { name: "Gift", quantity: 1 },
      { name: "Large", quantity: 4 },
    ];
    assert.equal((await send("POST", "/orders", { lines })).error?.reason, "too-few-units");
  });

  await t.test("a hold cannot shrink below the minimum", async () => {
    const basket = (quantity: number) => ({
      lines: [
        { name: "Small", quantity: 2 },
        { name: "Red", quantity },
      ],
    });
    const path = `/holds/${(await send("POST", "/holds", basket(6))).data?.id}`;
    assert.equal((await send("PATCH", path, basket(5))).error, undefined);
    assert.partialDeepStrictEqual((await send("PATCH", path, basket(4))).error, {
      reason: "too-few-units",
      line: 1,
    });
  });

  await t.test("an import of an export changes the minimum only if its cell was edited", async () => {
    const file = await (await fetch(`${url}/items?format=csv`)).text();
    assert.match(file, /,min per order,.*min per order=5/s);
    await send("PATCH", "/items/Ink", { minPerOrder: 8 });
    for (const [cell, expected] of [
      ["777", 8],
      ["9", 9],
      ["", undefined],
    ] as const) {
      assert.equal(
        (await send("POST", "/items/import", file.replace(",777,", `,${cell},`))).error,
        undefined,
      );
      assert.equal(await minimumOf("Ink"), expected);
    }
  });
});
