import assert from "node:assert/strict";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInThisContext } from "node:vm";
import { openShop } from "../../app/fixture.test-support.ts";

test("a large number in any field of one item leaves all items with the same layout in V8", () => {
  setFlagsFromString("--allow-natives-syntax");
  const haveSameLayout = runInThisContext("(a, b) => %HaveSameMap(a, b)");
  const [changed = assert.fail(), untouched] = openShop().market.items;
  for (const field of Object.keys(changed)) {
    Object.assign(changed, { [field]: 2 ** 40 });
    assert.ok(haveSameLayout(changed, untouched), field);
  }
});
