/** Deliberate bugs in waiting lists and their offers. The simulator must detect each of them. */
import { assertionDisablingEdits, type MutantTable, requiring } from "../../sim/mutant.ts";

export const mutants: MutantTable = requiring("needsScarceGoods", {
  "offers-wait-for-the-tick": {
    rule: "an offer is made by the command that frees its units",
    file: "features/waiting-lists/policies.ts",
    from: "if (items.length > 0) makeOffers(transaction, items);",
    to: "",
  },
  "one-list-for-each-item": {
    rule: "the oldest entry gets a shared quota, whichever item it waits for",
    file: "features/waiting-lists/offers.ts",
    from: "for (const [row, lines] of fillableEntries(market, groups)) {",
    to: "for (const group of groups) for (const [row, lines] of fillableEntries(market, [group])) {",
  },
  "offer-not-counted-for-limits": {
    rule: "an offer counts towards its customer's limit",
    file: "features/waiting-lists/offers.ts",
    from: "countTowardsLimits(transaction, lines, row.customer, 1, market.position);",
    to: "",
  },
  "buyers-overtake-the-list": {
    rule: "units are withheld while an entry fits them",
    file: "features/waiting-lists/policies.ts",
    from: "tableIndexOf(market, waitingListTable).byItem.size > 0",
    to: "false",
  },
  "list-before-the-queue": {
    rule: "while a sale has waiting buyers, freed units go to them",
    file: "features/waiting-lists/offers.ts",
    from: "isReservedForSaleQueue(market, item) ? [] : entryGroupsWithinStock(market, item)",
    to: "entryGroupsWithinStock(market, item)",
  },
  "offer-not-announced": {
    rule: "caches drop every stock from which an offer takes",
    file: "features/waiting-lists/policies.ts",
    from: "for (const { id } of waitlistedItemsUsing(market, items))",
    to: "for (const { id } of [])",
    without: assertionDisablingEdits.writeSet,
  },
  "entries-not-restored": {
    rule: "a replica that restarts or copies a state finds its entries in their order",
    file: "features/waiting-lists/tables.ts",
    from: "for (const row of rows) this.replace(undefined, row);",
    to: "for (const row of rows.slice(1)) this.replace(undefined, row);",
  },
});
