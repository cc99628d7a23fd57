/** Compares what the market shows with what the model of the shop has. */
import { isDeepStrictEqual } from "node:util";
import { assert } from "../../../src/lib/assert.ts";

export function assertMatchesModel(what: string, shown: unknown, actual: unknown): void {
  assert(
    isDeepStrictEqual(shown, actual),
    () => `${what}: the market shows ${JSON.stringify(shown)}, the shop has ${JSON.stringify(actual)}`,
  );
}
