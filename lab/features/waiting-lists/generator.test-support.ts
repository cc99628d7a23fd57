/**
 * Generates random waiting-list commands for property tests. An offer to a waiting customer is a hold with the id of
 * their waiting-list entry. The entries use the same ids as the generated holds, so that generated hold commands also
 * confirm and release offers.
 */
import * as fc from "fast-check";
import type { CommandOf } from "../../../src/app/schema.ts";
import type { waitingLists } from "../../../src/features/waiting-lists/feature.ts";
import { itemId } from "../../../src/lib/units.ts";
import { type CommandGenerator, requestId } from "../generator.test-support.ts";
import { holdId } from "../holds/generator.test-support.ts";
import { placeCommand } from "../orders/generator.test-support.ts";

const joinCommand: fc.Arbitrary<CommandOf<"join-waiting-list">> = fc
  .tuple(
    placeCommand,
    holdId,
    fc.constantFrom(1, 2, 11),
    fc.constantFrom("ann", "Bob", "cy"),
    fc.integer({ min: 1, max: 3 }),
  )
  .map(([{ id, lines }, hold, quantity, customer, ticks]) => {
    const item = lines[0]?.item ?? { kind: "name", name: "Äpfel" };
    return { kind: "join-waiting-list", id, item, quantity, customer, hold, ticks };
  });

const leaveCommand: fc.Arbitrary<CommandOf<"leave-waiting-list">> = fc
  .tuple(requestId, holdId)
  .map(([id, hold]) => ({ kind: "leave-waiting-list", id, hold }));

const makeOffersCommand: fc.Arbitrary<CommandOf<"make-offers">> = fc
  .array(fc.integer({ min: 1, max: 6 }).map(itemId), { minLength: 1, maxLength: 4 })
  .map((items) => ({ kind: "make-offers", items }));

export const generator: CommandGenerator<typeof waitingLists> = {
  "join-waiting-list": { weight: 9, arbitrary: joinCommand },
  "leave-waiting-list": { weight: 1, arbitrary: leaveCommand },
  "make-offers": { weight: 2, arbitrary: makeOffersCommand },
  "set-offers": {
    weight: 1,
    arbitrary: fc
      .tuple(requestId, fc.boolean())
      .map(([id, isPaused]) => ({ kind: "set-offers", id, isPaused })),
  },
  "remove-entries": {
    weight: 1,
    arbitrary: fc
      .tuple(requestId, fc.constantFrom({ name: "Äpfel" }, { name: "Nothing" }, { customer: "ann" }))
      .map(([id, filter]) => ({ kind: "remove-entries", id, ...filter })),
  },
};
