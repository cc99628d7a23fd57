/** Deliberate bugs in the handling of payments that arrive late or twice. The simulator must detect each of them. */
import { type MutantTable, requiring } from "../../../sim/mutant.ts";

const file = "features/holds/payments.ts";

export const mutants: MutantTable = requiring("needsScarceGoods", {
  "retaken-at-the-current-price": {
    rule: "a hold is taken again at its own prices",
    file,
    from: "priceMinor: hold.lines[i]?.priceMinor ?? 0",
    to: "priceMinor: line.priceMinor",
  },
  "refund-not-final": {
    rule: "once a refund is due, a hold never becomes an order, and the feed says so once",
    file,
    from: "if (hold.marks?.refundCause !== undefined)",
    to: "if (false)",
  },
  "refused-payment-forgotten": {
    rule: "a refused payment keeps its answer, and is in the feed once",
    file,
    from: "if (earlier !== undefined)",
    to: "if (false)",
  },
  "retaken-twice": {
    rule: "a hold that was taken again returns its order, under every key",
    file,
    from: 'end: { ...end, how: "confirmed", at, order: placed.order.number },',
    to: "end,",
  },
  "payment-overtakes-the-list": {
    rule: "a late payment passes over nobody on a waiting list",
    file: "features/waiting-lists/policies.ts",
    from: "lines, () => true)",
    to: "lines, () => false)",
  },
  "oldest-row-of-the-journal": {
    rule: "a forgotten hold is read as it was last stored",
    file: "api/routes/holds/recorded-hold.ts",
    from: "rows.at(-1) ?? {}",
    to: "rows.at(0) ?? {}",
  },
  "outdated-search-trusted": {
    rule: "a search of the journal is repeated if the market may have forgotten something newer",
    file,
    from: " || searched < forgottenThrough",
    to: "",
  },
});
