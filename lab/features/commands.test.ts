import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { schema } from "../../src/app/schema.ts";
import { generators } from "./commands.test-support.ts";

/**
 * These commands are never drawn, because each test chooses its own market and rules. bootstrap.test.ts and
 * rules.test.ts in src/market/core test these commands.
 */
const notDrawn = ["found", "found-items", "adopt-rules"];

for (const { name } of schema.commands.filter((each) => !notDrawn.includes(each.name))) {
  test(`property tests draw the command ${name}`, () => {
    const feature = schema.features.find(({ commands }) => commands.some((each) => each.name === name));
    const file = feature === undefined ? "commands" : `${feature.name}/generator`;
    const { weight, arbitrary } =
      generators[name] ??
      assert.fail(`${name} has no generator: add one to lab/features/${file}.test-support.ts`);
    assert.ok(weight > 0);
    fc.assert(fc.property(arbitrary, ({ kind }) => kind === name));
  });
}
