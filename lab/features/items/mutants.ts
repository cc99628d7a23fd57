/** Deliberate bugs in items and their sale dates. The simulator must detect each of them. */
import type { MutantTable } from "../../sim/mutant.ts";

export const mutants: MutantTable = {
  "time-never-goes-back": {
    rule: "sale dates are right again when a wrong clock is gone",
    file: "market/state/transaction.ts",
    from: " || market.time - at >= clockStepMsMax",
    to: "",
  },
  "new-item-unsearched": {
    rule: "a search finds what was added since the last one",
    file: "market/items/item-table.ts",
    from: "indexLinks(table, item, undefined);\n  invalidateTextBlock(table, item.id);",
    to: "indexLinks(table, item, undefined);",
  },
};
