/** Generates random commands that manage API keys and access settings, for property tests. */
import * as fc from "fast-check";
import type { access } from "../../../src/features/access/feature.ts";
import { scopes } from "../../../src/features/access/tables.ts";
import { position } from "../../../src/lib/units.ts";
import { accessKinds } from "../../../src/market/definition/definition.ts";
import { type CommandGenerator, requestId } from "../generator.test-support.ts";

const accessKindArbitrary = fc.constantFrom(...accessKinds);
const limitArbitrary = fc.integer({ min: 0, max: 6 });
const plainObjectOptions = { noNullPrototype: true } as const;

export const generator: CommandGenerator<typeof access> = {
  "add-key": {
    weight: 2,
    arbitrary: fc
      .record({
        id: requestId,
        name: fc.constantFrom("web", "till"),
        scopes: fc.subarray([...scopes], { minLength: 1 }),
      })
      .map((fields) => ({ kind: "add-key", ...fields, nonce: [1, 2, 3, 4] })),
  },
  "change-key": {
    weight: 2,
    arbitrary: fc
      // An API key's id is the log position of the command that added it. Those positions are low in these tests.
      .record({
        id: requestId,
        key: fc.integer({ min: 3, max: 12 }).map(position),
        status: fc.constantFrom("revoked", "active"),
      })
      .map((fields) => ({ kind: "change-key", ...fields })),
  },
  "set-access": {
    weight: 3,
    arbitrary: fc
      .tuple(
        requestId,
        fc.record(
          {
            kind: accessKindArbitrary,
            unitsPerBuyer: limitArbitrary,
            secondsPerItem: limitArbitrary,
            hideSalesFigures: fc.boolean(),
          },
          { requiredKeys: [], ...plainObjectOptions },
        ),
      )
      .map(([id, changes]) => ({ kind: "set-access", id, changes })),
  },
  "start-access": {
    weight: 1,
    arbitrary: fc
      .record(
        { access: accessKindArbitrary, run: limitArbitrary, isMinimum: fc.constant(true as const) },
        { requiredKeys: ["access", "run"] },
      )
      .map((fields) => ({ kind: "start-access", ...fields })),
  },
};
