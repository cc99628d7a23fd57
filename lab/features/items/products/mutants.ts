/** Bugs in products. */
import type { MutantTable } from "../../../sim/mutant.ts";

export const mutants: MutantTable = {
  "limit-counted-for-each-variant": {
    rule: "a product's limit counts an order's units of all its variants",
    file: "features/orders/terms-refusal.ts",
    from: "const units = variants.reduce((sum, variant) => sum + variant.requested, 0);",
    to: "const units = requested;",
  },
  "purchases-counted-for-each-variant": {
    rule: "a customer's earlier purchases count for all variants of the product",
    file: "features/customers/purchases.ts",
    from: "addUnits(transaction, foldName(links.product.name),",
    to: "addUnits(transaction, id,",
  },
  "new-variant-not-announced": {
    rule: "caches drop a product's page before an item joins it",
    file: "features/items/feature.ts",
    from: "terms?.hidden, product]",
    to: "terms?.hidden]",
  },
};
