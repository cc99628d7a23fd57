import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { schema } from "../../src/app/schema.ts";
import { generators } from "./commands.test-support.ts";

/**
 * The commands that have no random generator, because each property test bootstraps its own market and chooses its own
 * rules version. bootstrap.test.ts and rules.test.ts in src/market/core test these commands.
 */
const commandsWithoutGenerator = ["found", "found-items", "adopt-rules"];

for (const { name } of schema.commands.filter((each) => !commandsWithoutGenerator.includes(each.name))) {
  test(`the command ${name} has a random generator for property tests`, async () => {
    const feature = schema.features.find(({ commands }) => commands.some((each) => each.name === name));
    const file = feature === undefined ? "commands" : `${feature.name}/generator`;
    const { weight, arbitrary } =
      generators[name] ??
      assert.fail(`${name} has no generator: add one to lab/features/${file}.test-support.ts`);
    assert.ok(weight > 0);
    await fc.assert(fc.property(arbitrary, ({ kind }) => kind === name));
  });
}
