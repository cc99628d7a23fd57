import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { findShopSettings } from "./folder-settings.ts";

test("a settings file applies to the data directory beside it that it names, and to no other", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "bazaar-folder-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "bazaar.json");
  mkdirSync(join(folder, "live"));
  symlinkSync("live", join(folder, "link"));
  for (const [text, data, applies] of [
    ["{}", "data", true],
    ["{}", "live", false],
    ['{ "data": "./data/", "prot": 1 }', "data", true],
    ['{ "data": "live" }', "data", false],
    ['{ "data": "live" }', "link", true],
  ] as const) {
    writeFileSync(file, text);
    const found = await findShopSettings(join(folder, data));
    assert.equal(found?.path, applies ? file : undefined, `${text} for ${data}`);
  }
  for (const text of ['{ "data": "live', '{ "data": "data", "data": "live" }']) {
    writeFileSync(file, text);
    await assert.rejects(findShopSettings(join(folder, "data")), /"data" (cannot be read|appears twice)/);
  }
});
