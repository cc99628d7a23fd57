import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import type { ArchiverOwner } from "./archiver.ts";
import { startArchiver } from "./start-archiver.ts";

test("a market that stops before its first maintenance has named its folder", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const data = mkdtempSync(join(tmpdir(), "bazaar-archiver-"));
  t.after(() => rmSync(data, { recursive: true }));
  const [metadata, entries] = [{ market: "tools", tokenHash: "f".repeat(64) }, [] as object[]];
  const owner = {
    name: "order-1",
    log: { leadership: { leading: true }, read: async () => entries },
    applied: () => ({ index: entries.length, stateHash: "0".repeat(32) }),
    warn: () => {},
  } as unknown as ArchiverOwner;
  const archiver = startArchiver({ location: data, data, keepDays: 1, metadata }, "shop", owner);
  entries.push({ index: 1, term: 1, payload: new Uint8Array(0) });
  await archiver.shipper.flush();
  await archiver.close();
  assert.deepEqual(readdirSync(join(data, "shop")).sort(), ["log", "market.json"]);
  assert.deepEqual(JSON.parse(readFileSync(join(data, "shop", "market.json"), "utf8")), metadata);
});
