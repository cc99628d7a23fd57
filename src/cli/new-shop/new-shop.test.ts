import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import { shopDefaults } from "../../market/definition/definition.ts";
import { marketDefinition } from "../../market/definition/definition-codec.ts";
import { isDefinitionOf, parseDefinition } from "../../market/definition/definition-file.ts";
import { requireNoShop, writeShop } from "./shop-files.ts";
import { collectShopChoices } from "./shop-questions.ts";

const noFlags = { name: undefined, currency: undefined, shipping: undefined, "card-refunds": undefined };
const shopChoices = { name: 'The "B" Side', currency: "JPY", ships: true };

function createTempDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-init-"));
  t.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

test("`init` asks again after an invalid answer, and takes the default for an empty one", async () => {
  const [answers, prompts] = [["", "euro", " eur ", "maybe", "N", "", "Staff"], [] as string[]];
  const choices = await collectShopChoices(
    noFlags,
    "tickets",
    async (prompt) => answers[prompts.push(prompt) - 1] ?? assert.fail(prompt),
  );
  assert.deepEqual(choices, { name: "tickets", currency: "EUR", ships: false, cardRefunds: "staff" });
  assert.match(prompts[2] ?? "", /"euro" is not a current ISO 4217 code/);
});

test("`init` writes who makes card refunds only if it was told", async (t) => {
  for (const refunder of ["staff", "program", undefined] as const) {
    const directory = createTempDirectory(t);
    const flags = { ...noFlags, currency: "EUR", "card-refunds": refunder };
    writeShop(directory, await collectShopChoices(flags, "shop"));
    const settings = readFileSync(join(directory, "bazaar.json"), "utf8");
    assert.equal(/^ *"card-refunds": "(\w+)"/m.exec(settings)?.[1], refunder);
  }
});

test("without a terminal, `init` requires --currency, and refuses an invalid currency or an empty name", async () => {
  await assert.rejects(collectShopChoices(noFlags, "shop"), /needs --currency/);
  await assert.rejects(collectShopChoices({ ...noFlags, currency: "€" }, "shop"), /--currency "€" is not/);
  await assert.rejects(collectShopChoices({ ...noFlags, name: " " }, "shop"), /--name " " is empty/);
});

test("items added to the market.json that `init` wrote get a shop's defaults, unless they override them", (t) => {
  const directory = createTempDirectory(t);
  writeShop(directory, shopChoices);
  const items = [
    { name: "LP", price: 3_000, quantity: 3 },
    { name: "Download", price: 900, quantity: 9, requiresShipping: false },
  ];
  const file = {
    ...JSON.parse(readFileSync(join(directory, "market.json"), "utf8")),
    items,
    locations: [{ name: "north" }],
  };
  const parsed = parseDefinition(file, shopDefaults);
  assert.ok(parsed.ok);
  const { definition } = parsed;
  assert.deepEqual(
    [definition.name, ...definition.items.map(({ terms }) => terms)],
    [shopChoices.name, { requiresShipping: true, coversBundles: true }, { coversBundles: true }],
  );
  const writer = new ByteWriter();
  marketDefinition.write(writer, definition);
  assert.deepEqual(marketDefinition.read(new ByteReader(writer.finish())), definition);
  assert.equal(isDefinitionOf(definition, { ...file, hideSalesFigures: false }), false);
  assert.equal(parseDefinition({ ...file, itemDefaults: { saleUnitsPerBuyer: 0 } }).ok, false);
  const unlimitedFile = { ...file, itemDefaults: { saleUnitsPerBuyer: null } };
  const unlimited = parseDefinition(unlimitedFile, shopDefaults);
  assert.ok(unlimited.ok);
  assert.deepEqual(unlimited.definition.itemDefaults, { requiresShipping: true, coversBundles: true });
  assert.equal(isDefinitionOf(unlimited.definition, unlimitedFile), true);
});

test("`init` overwrites no file, and leaves no partial shop after a failure", (t) => {
  const directory = createTempDirectory(t);
  mkdirSync(join(directory, "data"));
  assert.throws(() => requireNoShop(directory), /data already exists/);
  writeFileSync(join(directory, "bazaar.json"), "mine");
  assert.throws(() => requireNoShop(directory), /bazaar.json already exists/);
  assert.throws(() => writeShop(directory, shopChoices), /cannot be written/);
  assert.deepEqual(readdirSync(directory).sort(), ["bazaar.json", "data"]);
  assert.equal(readFileSync(join(directory, "bazaar.json"), "utf8"), "mine");
});
