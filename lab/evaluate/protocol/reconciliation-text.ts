/** Puts a reconciliation into words. Requests have no ids, so the texts say what matches, and assert no cause. */
import { formatCount } from "../../shopper/report-text.ts";
import type { Figure } from "../report.ts";
import type { Difference, Reconciliation } from "./reconcile.ts";

const kinds: Readonly<Record<Difference["kind"], readonly [label: string, unit: string, meaning: string]>> = {
  missing: [
    "confirmed but not logged",
    "order",
    "A client has a confirmation for which this log has no matching entry.",
  ],
  "extra-unknown": [
    "logged with unknown outcome",
    "order",
    "The entry has no confirmation. Its item, side and quantity match a request whose client never learned the outcome.",
  ],
  "extra-refused": [
    "logged but refused",
    "order",
    "The entry has no confirmation. Its item, side and quantity match a request that was refused.",
  ],
  "extra-confirmed": [
    "logged more often than confirmed",
    "order",
    "The entry has no confirmation of its own, and no failed request accounts for it. Its item, side and quantity match a confirmed order. A request that is executed twice leaves such an entry, but the log does not say which request wrote it.",
  ],
  "extra-unrequested": [
    "logged without a request",
    "order",
    "No request with this item, side and quantity is left to account for the entry.",
  ],
  unreadable: ["unreadable in a log", "line", "The line is not a valid order, and was not compared."],
  "stock-within-unknown": [
    "stock that unknown outcomes may explain",
    "unit",
    "The stock differs from what the confirmed orders leave. Requests of unknown outcome asked to move at least as many units of the same items in that direction.",
  ],
  "stock-beyond-unknown": [
    "stock that contradicts the replies",
    "unit",
    "The stock differs from what the confirmed orders leave, by this much more than requests of unknown outcome could explain.",
  ],
  "stock-against-log": [
    "stock that contradicts a log",
    "unit",
    "The stock differs from what this log's orders leave: the catalog and the log have not recorded the same changes.",
  ],
  "catalogs-differ": [
    "stock on which the catalogs disagree",
    "unit",
    "The catalogs hold different stock of the same items, so a look-up depends on which of them answers.",
  ],
};

/** Returns a name with the count, and an explanation, for each kind of difference that was found. */
function explain({ differences }: Reconciliation): readonly (readonly [name: string, text: string])[] {
  return Array.from(
    Map.groupBy(differences, ({ kind }) => kind),
    ([kind, found]) => {
      const [label, unit, meaning] = kinds[kind];
      const most = Math.max(...found.map(({ count }) => count));
      const bound = found.every(({ count }) => count === most) ? "" : "up to ";
      const places = found.map(({ where, count }) => `${formatCount(count, unit)} in ${where}`);
      return [`${label} (${bound}${formatCount(most, unit)})`, `${places.join(", ")}. ${meaning}`];
    },
  );
}

export function summarizeReconciliation(reconciliation: Reconciliation): string {
  const names = explain(reconciliation).map(([name]) => name);
  const confirmed = formatCount(reconciliation.confirmed, "confirmed order");
  return names.length === 0
    ? `The logs and the stock match the ${confirmed} exactly.`
    : `Comparing the logs and the stock with the ${confirmed} found: ${names.join("; ")}.`;
}

export function describeReconciliation(system: string, reconciliation: Reconciliation): Figure {
  const { confirmed, refused, unknown, logs, differences } = reconciliation;
  return {
    title: `${system}: replies, logs and stock`,
    legend: [],
    charts: [],
    table: {
      caption: "After both crashes",
      columns: ["orders", "count"],
      rows: [
        ["confirmed", confirmed],
        ["refused or not delivered", refused],
        ["of unknown outcome", unknown],
        ...logs.map(({ name, orders }) => [`logged by ${name}`, orders]),
      ],
    },
    notes:
      differences.length > 0
        ? explain(reconciliation)
        : [["no differences", summarizeReconciliation(reconciliation)]],
  };
}
