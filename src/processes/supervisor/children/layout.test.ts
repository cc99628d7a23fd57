import assert from "node:assert/strict";
import { test } from "node:test";
import { present } from "../../../lib/assert.ts";
import { builtinMarkets } from "../../../market/definition/builtin-markets.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import type { TierAddress } from "../../../protocol/course.ts";
import type { DialectName } from "../../../protocol/dialects.ts";
import { buildCourseConfigs } from "./layout.ts";

const frontend: TierAddress = {
  role: "frontend",
  name: "frontend-1",
  id: 1,
  host: "127.0.0.1",
  port: 1,
  isExternal: false,
};

function maximumOf(protocol: DialectName, isExact: boolean, market: MarketDefinition): number | undefined {
  const settings = { protocol, isExact, cache: 0, dialect: protocol };
  const [config] = buildCourseConfigs("data", settings, { tiers: [frontend] }, { cluster: "a", market });
  return (present(config, "a tier").market as MarketDefinition).maxQuantity;
}

test("only exact Asterix on the built-in market runs without the market's maximum stock", () => {
  const stocks = JSON.parse(JSON.stringify(builtinMarkets.get("stocks")));
  assert.equal(maximumOf("asterix", true, stocks), undefined);
  assert.equal(maximumOf("asterix", true, { ...stocks, items: stocks.items.slice(1) }), 5_000);
  assert.equal(maximumOf("asterix", false, stocks), 5_000);
  assert.equal(maximumOf("flask", true, stocks), 5_000);
});
