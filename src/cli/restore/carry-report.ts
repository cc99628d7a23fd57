/** Tells the operator which later changes of orders a restore has carried over, and which the market lacks. */
import { isoTime } from "../../lib/iso-time.ts";
import type { UncarriedChange } from "../../storage/archive/restore/later-changes.ts";
import type { FilledFromArchive } from "../../storage/archive/restore/restore-archive.ts";
import { notesIn, raiseWarning } from "../../storage/archive/shipping/local-notes.ts";
import { RecordFile } from "./record-file.ts";

const fileName = "not-carried.jsonl";

const dangers: Readonly<Record<UncarriedChange["reason"], string>> = {
  undone: "can be shipped or refunded again because of --undo",
  conflict: "have conflicting changes, of which only a part could be recorded",
  "beyond-damage": "may have been shipped or refunded beyond the archive's damage",
  "not-written-off": "were shipped and dropped, and whose units could not all be taken from the free stock",
};

function dangerText(uncarried: readonly UncarriedChange[], reason: UncarriedChange["reason"]): string[] {
  const orders = [...new Set(uncarried.filter((each) => each.reason === reason).map(({ order }) => order))];
  return orders.length === 0
    ? []
    : [`Orders that ${dangers[reason]}: ${orders.length}, such as order ${orders[0]}.`];
}

/** Returns lines to print. What the operator has not asked for also becomes a standing warning of the market. */
export async function reportCarried(
  directory: string,
  { carried: { counts, uncarried }, unitsWrittenOff, isComplete }: FilledFromArchive,
): Promise<string> {
  const file = new RecordFile(directory, fileName);
  for (const { atMs, ...facts } of uncarried)
    file.add(`${JSON.stringify({ at: isoTime(atMs), ...facts })}\n`);
  const unexpected = [
    ...(isComplete
      ? []
      : ["A part of the archive could not be read, so its shipments and refunds are unknown."]),
    ...dangerText(uncarried, "beyond-damage"),
    ...dangerText(uncarried, "conflict"),
    ...dangerText(uncarried, "not-written-off"),
  ];
  if (unexpected.length > 0) {
    const listed = file.count === 0 ? "" : ` Begin with those in ${fileName} in the data directory.`;
    await raiseWarning(notesIn(directory), "not-carried", {
      title: "may have shipments or refunds that the restore could not carry over",
      meaning: unexpected.join(" "),
      advice: `Compare the orders with your parcels, payments and stock before you sell, ship or refund.${listed}`,
    });
  }
  const counted = Array.from(counts, ([group, count]) => `${group}: ${count}`).join(", ");
  const [example] = counts.has("cancellations") ? ["cancellations"] : counts.keys();
  const carried =
    `carried     later changes of earlier orders (${counted}). Do not record them again.\n` +
    `            If some were the mistake, restore into another directory with --undo ${example} or --undo ORDER.\n`;
  return [
    counts.size === 0 ? "" : carried,
    unitsWrittenOff === 0
      ? ""
      : `written off units that dropped orders had shipped (${unitsWrittenOff}). Add them back before you place such an order again.\n`,
    file.count === 0 ? "" : `not carried ${file.finish(`later changes of orders (${file.count})`)}`,
    ...[...dangerText(uncarried, "undone"), ...unexpected].map((text) => `warning     ${text}\n`),
    uncarried.some(({ reason }) => reason === "undone")
      ? "            The feed does not announce that. If a refund was paid out, also for a cancellation, the buyer still has the money.\n"
      : "",
  ].join("");
}
