import assert from "node:assert/strict";
import { test } from "node:test";
import { builtinMarkets } from "../../market/definition/builtin-markets.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { requireAccessToJoin } from "./own-market.ts";

const sample = builtinMarkets.get("stocks") as MarketDefinition;
const older = { ...sample, name: "mugs" };
const join = (market: MarketDefinition, flags: object) => () =>
  requireAccessToJoin({ host: "0.0.0.0", log: { engine: "etcd" }, ...flags } as never, "no-data", market);

test("an empty host exposes an older market of one's own only if it is told the access", () => {
  assert.throws(join(older, {}), /may be open/);
  for (const flags of [{ access: "open" }, { "min-access": "shop" }, { host: "127.0.0.1" }])
    assert.doesNotThrow(join(older, flags));
  for (const market of [sample, { ...older, access: "open" as const }]) assert.doesNotThrow(join(market, {}));
});
