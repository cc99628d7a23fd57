/**
 * Generates random commands about waiting-room sales, for property tests. Most sales are of an item that other
 * generated commands seldom use.
 */
import * as fc from "fast-check";
import type { sales } from "../../../src/app/features.ts";
import type { CommandOf } from "../../../src/app/schema.ts";
import { position, ticks } from "../../../src/lib/units.ts";
import { type CommandGenerator, requestId } from "../generator.test-support.ts";

const saleName = fc.constantFrom("drop", "Drop", "late");

const createSaleCommand: fc.Arbitrary<CommandOf<"create-sale">> = fc
  .tuple(
    requestId,
    saleName,
    fc.constantFrom("Äpfel", "Äpfel", "Lamp", "Nothing"),
    fc.boolean(),
    fc.boolean(),
    fc.nat(2),
  )
  .map(([id, sale, item, isLater, presale, unitsPerBuyer]) => ({
    ...({ kind: "create-sale", id, name: sale, items: [item], products: [], admissionSeconds: 10 } as const),
    ...({ nonce: [1, 2, 3, 4], seedHash: "00" } as const),
    ...(isLater && { opensAt: 1_800_000_000_000 }),
    ...(presale && { presale }),
    ...(unitsPerBuyer > 0 && { unitsPerBuyer }),
    ...(presale && isLater && { pacing: "scarcest" as const }),
  }));

const changeSaleCommand: fc.Arbitrary<CommandOf<"change-sale">> = fc
  .tuple(requestId, saleName, fc.constantFrom("running", "paused", "ended"))
  .map(([id, sale, state]) => ({ kind: "change-sale", id, name: sale, state }));

const admitCommand: fc.Arbitrary<CommandOf<"admit">> = fc
  .tuple(fc.nat(2 ** 30), fc.nat(3), fc.boolean(), fc.nat(40))
  .map(([below, count, hasQueue, until]) => ({
    kind: "admit",
    // A sale's id is the log position at which it was created. The generator does not know that position, so the
    // command admits buyers to every possible sale id from 1 to 60.
    steps: Array.from({ length: 60 }, (_, i) => ({
      sale: position(i + 1),
      below,
      count,
      hasQueue,
      frontends: [7],
      ...(count === 1 && { barriers: [{ rank: 2 * below, until: ticks(until) }] }),
    })),
  }));

const rescheduleSaleCommand: fc.Arbitrary<CommandOf<"reschedule-sale">> = fc
  .tuple(requestId, saleName, fc.constantFrom(0, 1_900_000_000_000))
  .map(([id, sale, opensAt]) => ({ kind: "reschedule-sale", id, name: sale, opensAt }));

const paceSaleCommand: fc.Arbitrary<CommandOf<"pace-sale">> = fc
  .tuple(requestId, saleName, fc.constantFrom("scarcest", "total"))
  .map(([id, sale, pacing]) => ({ kind: "pace-sale", id, name: sale, pacing }));

const issueAdmissionCommand: fc.Arbitrary<CommandOf<"issue-admission">> = fc
  .tuple(requestId, saleName, fc.nat(3))
  .map(([id, sale, lot]) => ({ kind: "issue-admission", id, name: sale, nonce: [1, 2, 3, 4], lot }));

export const generator: CommandGenerator<typeof sales> = {
  "create-sale": { weight: 2, arbitrary: createSaleCommand },
  "change-sale": { weight: 2, arbitrary: changeSaleCommand },
  "reschedule-sale": { weight: 1, arbitrary: rescheduleSaleCommand },
  "pace-sale": { weight: 1, arbitrary: paceSaleCommand },
  "issue-admission": { weight: 2, arbitrary: issueAdmissionCommand },
  admit: { weight: 2, arbitrary: admitCommand },
};
