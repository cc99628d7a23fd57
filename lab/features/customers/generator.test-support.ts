/**
 * Generates `forget-customer` commands for property tests. They erase Ann or Bob, the customers that the generated
 * orders and holds use, or the rows that name nobody.
 */

import * as fc from "fast-check";
import type { CommandOf } from "../../../src/app/schema.ts";
import type { customers } from "../../../src/features/customers/feature.ts";
import { orderNumber, position } from "../../../src/lib/units.ts";
import type { CommandGenerator } from "../generator.test-support.ts";

const forgetCommand = fc
  .tuple(fc.constantFrom("Ann", "Bob", ""), fc.boolean(), fc.boolean())
  .map(([customer, sharedNotes, isConditional]): CommandOf<"forget-customer"> => {
    const orders = Array.from({ length: 9 }, (_, number) => orderNumber(number));
    const changes = Array.from({ length: 40 }, (_, at) => position(at + 1));
    return {
      kind: "forget-customer",
      customer,
      orders,
      changes,
      ...(sharedNotes && { sharedNotes }),
      ...(isConditional && { ifFinished: { linkedOrders: [orderNumber(9)] } }),
      ...(customer === "" && { ownerless: changes }),
    };
  });

export const generator: CommandGenerator<typeof customers> = {
  "forget-customer": { weight: 3, arbitrary: forgetCommand },
};
