/**
 * How thorough the tests are: `quick` under `npm test`, `standard` under `npm run test:all` and `node --test`, and
 * `full` under `npm run prove`. scripts/test.ts passes the depth in `BAZAAR_TEST_DEPTH`.
 */
import { type TestContext, test } from "node:test";

const testDepth = process.env.BAZAAR_TEST_DEPTH;

export const isQuickRun = testDepth === "quick";

/**
 * Chooses a test's size (such as its number of seeds, or its list of cases) according to whether this is a quick,
 * standard or full test run.
 */
export function byDepth<Size>(quick: Size, standard: Size, full: Size = standard): Size {
  if (isQuickRun) return quick;
  return testDepth === "full" ? full : standard;
}

/** Declares a costly test that cannot be scaled down. `npm test` leaves it out. */
export const longTest: (name: string, body: (t: TestContext) => void | Promise<void>) => unknown = isQuickRun
  ? () => {}
  : test;

/** Declares a slow variant of a test, for behaviour that other tests also check. Only `npm run prove` runs it. */
export const fullTest: typeof longTest = testDepth === "full" ? test : () => {};
