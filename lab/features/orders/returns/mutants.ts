/** Deliberate bugs in returns of ordered units. The simulator must detect each of them. */
import { assertionDisablingEdits, type MutantTable } from "../../../sim/mutant.ts";

export const mutants: MutantTable = {
  "returned-units-doubled": {
    rule: "returned units come back once",
    file: "features/orders/returns.ts",
    from: 'moveLine(transaction, line, "customers", restock',
    to: 'for (const twice of [line, line]) moveLine(transaction, twice, "customers", restock',
  },
  "return-not-announced": {
    rule: "caches drop an item before units of it are returned",
    file: "features/orders/returns.ts",
    from: "writeSet.addItemsOfOrder(order)",
    to: "undefined",
    without: assertionDisablingEdits.writeSet,
  },
};
