/** Deliberate bugs in holds and in the journal of changes. The simulator must detect each of them. */
import { assertionDisablingEdits, type MutantTable } from "../../sim/mutant.ts";

export const mutants: MutantTable = {
  "expired-units-not-returned": {
    rule: "an expired hold returns its units",
    file: "features/holds/rules.ts",
    from: 'freeHeldUnits(transaction, hold);\n  return endHold(transaction, hold, "expired")',
    to: 'return endHold(transaction, hold, "expired")',
  },
  "released-units-returned-twice": {
    rule: "a hold returns its units once",
    file: "features/holds/rules.ts",
    from: 'moveLine(transaction, line, "held", "free");',
    to: 'for (const from of ["held", "customers"]) moveLine(transaction, line, from, "free");',
  },
  "expired-hold-confirmed": {
    rule: "a hold cannot be confirmed after it has expired",
    file: "features/holds/rules.ts",
    from: "if (hold.expires <= tick)",
    to: "if (hold.expires + 2 <= tick)",
  },
  "confirmed-at-the-current-price": {
    rule: "a confirmed hold becomes an order at the price of the hold",
    file: "features/holds/rules.ts",
    from: "return sellHeldUnits(transaction, hold, () => addOrderFromHold(transaction, hold, request, hold.lines));",
    to: `const lines = hold.lines.map((line) => ({ ...line, priceMinor: transaction.market.items[line.id - 1].priceMinor }));
  const totalMinor = lines.reduce((sum, line) => sum + line.quantity * line.priceMinor, 0);
  return sellHeldUnits(transaction, hold, () => addOrderFromHold(transaction, { ...hold, totalMinor }, request, lines));`,
  },
  "held-units-for-sale": {
    rule: "held units cannot be bought",
    file: "features/holds/rules.ts",
    from: 'moveLine(transaction, line, "free", "held");',
    to: 'moveLine(transaction, line, "customers", "held");',
  },
  "hold-confirmed-twice": {
    rule: "a hold becomes one order",
    file: "features/holds/rules.ts",
    from: 'if (end.how === "confirmed")',
    to: 'if (end.how === "confirmed") return hold;\n  if (end.how === "confirmed")',
    without: assertionDisablingEdits.stock,
  },
  "extension-forgotten": {
    rule: "an extended hold lasts for the whole extension",
    file: "features/holds/rules.ts",
    from: "{\n    ...hold,\n    expires,\n    extended:",
    to: "{ ...hold, extended:",
  },
  "holds-not-restored": {
    rule: "a state that is restored or copied has all holds",
    file: "market/state/market.ts",
    from: "new MemoryTable(table, rowsIn(state, table))",
    to: 'new MemoryTable(table, rowsIn(state, table).slice(table.name === "holds" ? 1 : 0))',
  },
  "expiry-not-announced": {
    rule: "caches drop an item before a hold of it expires",
    file: "features/holds/feature.ts",
    from: "else for (const { id } of lines) writeSet.items.add(id);",
    to: "",
    without: assertionDisablingEdits.writeSet,
  },
  "release-not-announced": {
    rule: "caches drop an item before a hold of it ends",
    file: "features/holds/feature.ts",
    from: "affectsWithdrawnOffers : affectsHeldItems",
    to: "affectsWithdrawnOffers : affectsNoItems",
    without: assertionDisablingEdits.writeSet,
  },
  "confirmed-whatever-the-version": {
    rule: "a hold is confirmed only in the version that its client knows",
    file: "features/holds/confirmation.ts",
    from: "version === holdVersion(hold) && ",
    to: "",
  },
  "confirmed-whatever-the-total": {
    rule: "a hold is confirmed only at the total that was paid",
    file: "features/holds/confirmation.ts",
    from: " && totalMinor === hold.totalMinor",
    to: "",
  },
  "added-units-at-the-old-price": {
    rule: "units that are added to a hold cost the present price",
    file: "market/tables/order-line.ts",
    from: "[id, priceMinor, form(from),",
    to: "[id, form(from),",
  },
  "new-lines-not-foreseen": {
    rule: "an entry's write set allows for a change of the hold that is appended and not yet applied",
    file: "features/holds/feature.ts",
    from: "writeSet.forecast.revised.push(request.hold[0]);",
    to: "",
  },
  "journal-lacks-the-second-change": {
    rule: "the journal has every change",
    file: "market/state/transaction.ts",
    from: "last.entries.push(change);",
    to: "return;",
  },
  "journal-has-changes-twice": {
    rule: "the journal has every change once",
    file: "features/holds/rules.ts",
    from: "recordChange(transaction, kind, { hold });",
    to: "recordChange(transaction, kind, { hold });\n  if (kind === holdExtended) recordChange(transaction, holdMade, { hold });",
  },
};
