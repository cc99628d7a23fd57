/**
 * How thorough the tests are: `quick` under `npm test`, `standard` under `npm run test:all` and `node --test`, and
 * `full` under `npm run prove`. scripts/test.ts passes the depth in `BAZAAR_TEST_DEPTH`.
 */
import { type TestContext, test } from "node:test";

const depth = process.env.BAZAAR_TEST_DEPTH;

export const isQuick = depth === "quick";

/** The size of a test at the depth of this run: its number of seeds or rows, or its list of cases. */
export function byDepth<Size>(quick: Size, standard: Size, full: Size = standard): Size {
  if (isQuick) return quick;
  return depth === "full" ? full : standard;
}

/** Declares a costly test that cannot be scaled down. `npm test` leaves it out. */
export const longTest: (name: string, body: (t: TestContext) => void | Promise<void>) => unknown = isQuick
  ? () => {}
  : test;

/** Declares a costly variant of a test whose behaviour is covered elsewhere. Only `npm run prove` runs it. */
export const fullTest: typeof longTest = depth === "full" ? test : () => {};
