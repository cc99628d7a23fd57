import assert from "node:assert/strict";
import type { TestContext } from "node:test";

/** A subtest on which the following ones build: if it fails, the test ends, instead of waiting for each of them in vain. */
export async function step(t: TestContext, name: string, act: () => Promise<void>): Promise<void> {
  let hasPassed = false;
  await t.test(name, async () => {
    await act();
    hasPassed = true;
  });
  assert(hasPassed, `ended after: ${name}`);
}
