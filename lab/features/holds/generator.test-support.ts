/** Generates random hold commands for property tests. */

import * as fc from "fast-check";
import type { CommandOf } from "../../../src/app/schema.ts";
import type { holds } from "../../../src/features/holds/feature.ts";
import type { Hash128 } from "../../../src/lib/hash128.ts";
import { orderNumber } from "../../../src/lib/units.ts";
import { type CommandGenerator, metadataChange, requestId, writeOff } from "../generator.test-support.ts";
import { placeCommand } from "../orders/generator.test-support.ts";

/** Generates one of only six hold ids, so that commands often refer to an existing hold, and repeat each other. */
export const holdId = fc.integer({ min: 1, max: 6 }).map((word): Hash128 => [word, 0, 0, 9]);
const holdTicks = fc.integer({ min: 1, max: 4 });
const holdCommand: fc.Arbitrary<CommandOf<"hold">> = fc
  .tuple(placeCommand, holdId, holdTicks)
  .map(([{ kind: _, side: __, adjustments: ___, ...terms }, hold, ticks]) => ({
    kind: "hold",
    ...terms,
    hold,
    ticks,
    ticksMax: 3,
    unitsMax: 40,
  }));
const confirmCommand: fc.Arbitrary<CommandOf<"confirm-hold">> = fc
  .tuple(
    requestId,
    holdId,
    fc.option(fc.constantFrom("paid", "paid again")),
    fc.option(fc.constantFrom(1, 2), { freq: 2 }),
    fc.constantFrom({}, {}, { order: orderNumber(0) }),
  )
  .map(([id, hold, reference, version, loaded]) => ({
    ...loaded,
    kind: "confirm-hold",
    id,
    hold,
    ...(reference !== null && { reference }),
    ...(version !== null && { version }),
  }));
const releaseCommand: fc.Arbitrary<CommandOf<"release-hold">> = fc
  .tuple(requestId, holdId, writeOff)
  .map(([id, hold, more]) => ({ kind: "release-hold", id, hold, ...more }));
const extendCommand: fc.Arbitrary<CommandOf<"extend-hold">> = fc
  .tuple(requestId, holdId, holdTicks)
  .map(([id, hold, ticks]) => ({ kind: "extend-hold", id, hold, ticks, ticksMax: 5 }));

const changeCommand: fc.Arbitrary<CommandOf<"change-hold">> = fc
  .tuple(placeCommand, holdId, fc.constantFrom({}, {}, { ticksMax: 2 }))
  .map(([{ id, lines, admission }, hold, limit]) => ({
    kind: "change-hold",
    ...limit,
    id,
    hold,
    lines,
    unitsMax: 40,
    ...(admission && { admission }),
  }));
const releaseManyCommand: fc.Arbitrary<CommandOf<"release-holds">> = fc.record(
  {
    kind: fc.constant("release-holds" as const),
    id: requestId,
    customer: fc.constantFrom("ann", "Bob"),
    name: fc.constantFrom("Lamp", "Rope"),
    ids: fc.array(holdId, { minLength: 1, maxLength: 3 }),
    writeOff: fc.constant(true as const),
    version: fc.constantFrom(1, 2),
  },
  { requiredKeys: ["kind", "id"], noNullPrototype: true },
);

export const generator: CommandGenerator<typeof holds> = {
  hold: { weight: 9, arbitrary: holdCommand },
  "confirm-hold": { weight: 4, arbitrary: confirmCommand },
  "release-hold": { weight: 4, arbitrary: releaseCommand },
  "extend-hold": { weight: 4, arbitrary: extendCommand },
  "change-hold": { weight: 6, arbitrary: changeCommand },
  "annotate-hold": {
    weight: 2,
    arbitrary: fc
      .tuple(requestId, holdId, metadataChange)
      .map(([id, hold, metadata]) => ({ kind: "annotate-hold", id, hold, metadata })),
  },
  "release-holds": { weight: 1, arbitrary: releaseManyCommand },
  "expire-holds": { weight: 3, arbitrary: fc.constant({ kind: "expire-holds" }) },
};
