import assert from "node:assert/strict";
import type { TestContext } from "node:test";

/** Runs a subtest that later subtests depend on. If it fails, the whole test ends instead of letting each of them time out. */
export async function runDependentStep(
  t: TestContext,
  name: string,
  act: () => Promise<void>,
): Promise<void> {
  let hasPassed = false;
  await t.test(name, async () => {
    await act();
    hasPassed = true;
  });
  assert(hasPassed, `ended after: ${name}`);
}
