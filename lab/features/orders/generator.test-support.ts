/** Generates random commands that place and cancel orders, for property tests. */

import * as fc from "fast-check";
import { named } from "../../../src/app/fixture.test-support.ts";
import type { CommandOf } from "../../../src/app/schema.ts";
import type { orders } from "../../../src/features/orders/feature.ts";
import type { LineRequest } from "../../../src/features/orders/order-request.ts";
import { anyCharacter } from "../../../src/lib/characters.test-support.ts";
import { orderNumber } from "../../../src/lib/units.ts";
import { type CommandGenerator, handBack, requestId, writeOff } from "../generator.test-support.ts";
import { itemReference, locationNames } from "../items/generator.test-support.ts";

const lineRequest: fc.Arbitrary<LineRequest> = fc.record(
  {
    item: itemReference,
    quantity: fc.integer({ min: 1, max: 45 }),
    limitMinor: fc.integer({ min: 0, max: 600 }),
  },
  { requiredKeys: ["item", "quantity"], noNullPrototype: true },
);
const sourcingOptions = fc.record(
  { from: fc.array(locationNames, { minLength: 1, maxLength: 3 }), isWhole: fc.boolean() },
  { requiredKeys: ["isWhole"], noNullPrototype: true },
);
const plainPlaceCommand: fc.Arbitrary<CommandOf<"place">> = fc
  .record(
    {
      kind: fc.constant("place" as const),
      id: requestId,
      side: fc.constantFrom("buy" as const, "sell" as const),
      shape: fc.constant("lines" as const),
      lines: fc.array(lineRequest, { minLength: 1, maxLength: 4 }),
      reference: fc.string({ unit: anyCharacter, maxLength: 20 }),
      customer: fc.oneof(
        fc.constantFrom("Ann", " Ann", "Bob"),
        fc.string({ unit: anyCharacter, maxLength: 20 }),
      ),
    },
    { requiredKeys: ["kind", "id", "side", "shape", "lines"], noNullPrototype: true },
  )
  .map((command) => (command.lines.length === 1 ? { ...command, shape: "single" as const } : command));
/**
 * Generates an order with a waiting-room admission. The admission is valid for any generated sale, because all
 * generated sales have the same nonce (the random id that an admission must name).
 */
const placeWithAdmissionCommand = fc
  .tuple(plainPlaceCommand, fc.constantFrom("Lamp", "Äpfel"), fc.nat(2), fc.nat(3))
  .map(
    ([command, name, arrival, lot]): CommandOf<"place"> => ({
      ...command,
      ...{ side: "buy", lines: [named(name, 1)], customer: "Ann" },
      admission: { sale: [1, 2, 3, 4], customer: "Ann", arrival, lot },
    }),
  );
export const placeCommand: fc.Arbitrary<CommandOf<"place">> = fc.oneof(
  { weight: 5, arbitrary: plainPlaceCommand },
  placeWithAdmissionCommand,
  plainPlaceCommand.map(
    (command): CommandOf<"place"> => ({
      ...command,
      side: "buy",
      adjustments: [
        { kind: "shipping", amountMinor: 49 },
        { kind: "discount", amountMinor: -101 },
      ],
      metadata: [{ key: "address", value: "1 High St" }],
    }),
  ),
  fc.tuple(plainPlaceCommand, sourcingOptions).map(([command, choice]) => ({ ...command, sourcing: choice })),
);
const cancelCommand: fc.Arbitrary<CommandOf<"cancel">> = fc
  .tuple(requestId, fc.constantFrom(0, 0, 0, 1, 1, 2, 3, 9), writeOff, handBack)
  .map(([id, number, more, paid]) => ({ kind: "cancel", id, order: orderNumber(number), ...more, ...paid }));

export const generator: CommandGenerator<typeof orders> = {
  place: { weight: 24, arbitrary: placeCommand },
  cancel: { weight: 12, arbitrary: cancelCommand },
  "skip-orders": {
    weight: 1,
    arbitrary: fc.constantFrom(2, 3, 9).map((next) => ({ kind: "skip-orders", next: orderNumber(next) })),
  },
};
