import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { latestRules } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { bootstrapCommand } from "../../market/core/bootstrap.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { createBootstrapFileReader, encodeBootstrapFile } from "./bootstrap-file.ts";

const directory = mkdtempSync(join(tmpdir(), "bazaar-founding-"));
after(() => rmSync(directory, { recursive: true }));
const path = join(directory, "founding");

const definition: MarketDefinition = {
  name: "large",
  resource: "goods",
  currency: "USD",
  sides: ["buy"],
  items: Array.from({ length: 2_500 }, (_, i) => ({ name: `item ${i}.`, priceMinor: i, quantity: i })),
};

test("loading a new market's initial items from the bootstrap file can resume after the items that are already loaded", async () => {
  writeFileSync(path, encodeBootstrapFile(definition));
  const read = createBootstrapFileReader(path);
  for (const there of [undefined, 2_000, 1_000]) {
    assert.deepEqual(await read(there), bootstrapCommand(latestRules, definition, there));
  }
});

test("reading a missing, truncated or corrupted bootstrap file fails with `wrong-data`", async () => {
  const refused = (error: unknown) => error instanceof OperatingFailure && error.code === "wrong-data";
  await assert.rejects(createBootstrapFileReader(join(directory, "none"))(undefined), refused);
  writeFileSync(path, encodeBootstrapFile(definition));
  const bytes = readFileSync(path);
  writeFileSync(path, bytes.subarray(0, -1));
  await assert.rejects(createBootstrapFileReader(path)(undefined), refused);
  bytes.writeUInt8(bytes.readUInt8(bytes.length - 1) ^ 1, bytes.length - 1);
  writeFileSync(path, bytes);
  await assert.rejects(createBootstrapFileReader(path)(2_000), refused);
  const read = createBootstrapFileReader(path);
  assert.ok(await read(1_000));
  await assert.rejects(read(2_000), refused);
  writeFileSync(path, encodeBootstrapFile(definition));
  assert.deepEqual(await read(2_000), bootstrapCommand(latestRules, definition, 2_000));
});
