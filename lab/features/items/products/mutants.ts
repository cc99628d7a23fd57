/** Deliberate bugs in products (groups of variants). The simulator must detect each of them. */
import type { MutantTable } from "../../../sim/mutant.ts";

export const mutants: MutantTable = {
  "limit-counted-for-each-variant": {
    rule: "a product's limit counts an order's units of all its variants",
    file: "features/orders/check-terms-of-sale.ts",
    from: "const requested = unitsIn(lines)",
    to: "const requested = unitsIn(lines.filter(({ id }) => id === taken.id))",
  },
  "purchases-counted-for-each-variant": {
    rule: "a customer's earlier purchases count for all variants of the product",
    file: "features/customers/limit-counts.ts",
    from: "subject.key, customerId(market, given),",
    to: "line.id, customerId(market, given),",
  },
  "new-variant-not-announced": {
    rule: "caches drop a product's page before an item joins it",
    file: "features/items/feature.ts",
    from: "terms?.hidden, product]",
    to: "terms?.hidden]",
  },
};
