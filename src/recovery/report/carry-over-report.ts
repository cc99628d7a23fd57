/**
 * Reports which later shipments, refunds, returns and cancellations a restore has repeated ("carried over"), and which not.
 * They come from a *history* (a sequence of changes): the market's own after the restore point, another market's, or that of
 * a running copy of the market (a *timeline*). A *dropped* order is one that the restored market lacks. If it was shipped,
 * the restore *writes off* its units, that is, takes them out of the stock.
 */

import { isoTime } from "../../lib/iso-time.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import { openArchiveNotes, raiseWarning } from "../../storage/archive/shipping/local-notes.ts";
import type { CarryOverSummary } from "../carry-over/carry-changes.ts";
import type { WriteOffResult } from "../carry-over/write-off-parcels.ts";
import type { UncarriedChange } from "../plan/later-history.ts";
import type { RestorePlan } from "../plan/restore-plan.ts";
import { keepFilesAdvice } from "./dropped-files.ts";
import { RecordFile } from "./record-file.ts";

type Reason = UncarriedChange["reason"];

/** What came of applying a restore's plan. `erasureCommands` are the commands that erased customers again. */
export interface RestoreOutcome extends CarryOverSummary {
  readonly erasureCommands: readonly AnyCommand[];
  readonly writtenOff: WriteOffResult;
}

/** Limits the printed orders that only another history has, because a test copy may have very many. The file has all. */
const printedOrdersMax = 100;

/** An import may have changed very many items. dropped-changes.jsonl has all their changes. */
const printedItemsMax = 50;

const shortList = (texts: readonly string[]): string =>
  texts.slice(0, printedItemsMax).join(", ") +
  (texts.length > printedItemsMax
    ? ` and ${texts.length - printedItemsMax} more items in dropped-changes.jsonl`
    : "");

/** The list `uncarried` also has changes that were carried over, but that the operator must review for these reasons. */
const reasonsToReview: readonly Reason[] = ["written-off-elsewhere", "not-undone", "possible-duplicate"];

/** Each text continues the words "Orders that". */
const riskDescriptions: Readonly<Record<Reason, string>> = {
  undone: "can be shipped or refunded again because of --undo",
  conflict: "have conflicting changes, of which only a part could be recorded",
  "beyond-damage": "may have been shipped or refunded after the damaged part of the archive",
  "other-timeline":
    "can be shipped or refunded twice, because another timeline changed them (unless that was a test copy, or you have undone or re-entered those changes)",
  dropped: "only another history has, and whose buyers may have paid (unless that was a test copy)",
  "dropped-shipped":
    "only another history has, and whose shipped units may be on sale again (count their stock, unless that was a test copy)",
  "not-written-off": "have shipped more units than the restored stock had",
  "written-off-elsewhere": "have shipped units which were written off from other locations, holds or orders",
  "not-undone": "stay cancelled or returned despite --undo, because their units were shipped to other buyers",
  "possible-duplicate":
    "have a refund, return or parcel from each of two markets, perhaps the same one twice",
};

/**
 * Advice for when the restored market shows more stock than the shelves have. If open orders need the missing units,
 * the restore cannot correct this, because only the shop can choose which order to cancel.
 */
const shortageAdvice =
  'If the shelves lack the units of an open order, cancel it with `"restock": false`. A plain cancellation would put the shipped units on sale.';

function riskSummary(uncarried: readonly UncarriedChange[], reason: Reason): string[] {
  const changes = uncarried.filter((each) => each.reason === reason);
  // Two histories may have given one number to different orders.
  const { size } = new Set(changes.map(({ order, dropped }) => `${order} ${dropped?.placedAt}`));
  if (size === 0) return [];
  return [`Orders that ${riskDescriptions[reason]}: ${size}, such as order ${changes[0]?.order}.`];
}

/**
 * Writes the files that list changes which were not carried over or need review, and returns the summary to print.
 * Risks of shipping or refunding twice are also stored as a warning of the market, except for the reasons
 * "undone" and "dropped", which are only printed.
 */
export async function reportCarriedOver(
  directory: string,
  { isComplete }: RestorePlan,
  { counts, uncarried, writtenOff }: RestoreOutcome,
): Promise<string> {
  const notCarried = new RecordFile(directory, "not-carried.jsonl");
  const toCheck = new RecordFile(directory, "to-check.jsonl");
  for (const { atMs, dropped, ...facts } of uncarried) {
    const file = reasonsToReview.includes(facts.reason) ? toCheck : notCarried;
    file.add(`${JSON.stringify({ at: isoTime(atMs), ...facts, ...dropped })}\n`);
  }
  const risksOf = (...reasons: Reason[]) => reasons.flatMap((reason) => riskSummary(uncarried, reason));
  const risks = [
    ...risksOf("beyond-damage", "conflict", "other-timeline", "dropped-shipped"),
    ...risksOf("not-written-off").map((text) => `${text} ${shortageAdvice}`),
    ...risksOf(...reasonsToReview),
  ];
  if (!isComplete)
    risks.unshift("A part of the archive could not be read, so its shipments and refunds are unknown.");
  if (risks.length > 0) {
    const names = [notCarried, toCheck].flatMap(({ count, name }) => (count === 0 ? [] : name)).join(" and ");
    const filesAdvice = names === "" ? "" : ` Begin with those in ${names} in the data directory.`;
    await raiseWarning(openArchiveNotes(directory), "not-carried", {
      title: "may have shipments or refunds that the restore could not carry over exactly",
      meaning: risks.join(" "),
      advice: `Compare the orders with your parcels, payments and stock before you sell, ship or refund.${filesAdvice}`,
    });
  }
  // The field `dropped` describes a dropped order: its time, amounts and lines.
  const printedOrders = uncarried.filter(({ dropped }) => dropped).slice(0, printedOrdersMax);
  const countsText = Array.from(counts, ([group, count]) => `${group}: ${count}`).join(", ");
  const [groupToUndo] = counts.has("cancellations") ? ["cancellations"] : counts.keys();
  const carriedLines =
    `carried     later changes of earlier orders (${countsText}). Do not record them again.\n` +
    `            If some of them were mistakes, go back to the same time with \`recover --until\`, and add --undo ${groupToUndo} or --undo ORDER.\n`;
  const removed = Array.from(
    writtenOff.repeatedUnits,
    ([name, units]) => `${units} of ${JSON.stringify(name)}`,
  );
  const netted = writtenOff.nettedItems.map((name) => JSON.stringify(name));
  // Each line begins with a label in a column of 12 characters, such as "written off".
  const lines = [
    counts.size > 0 && carriedLines,
    writtenOff.units > 0 &&
      `written off shipped units that no restored order accounts for (${writtenOff.units}). Add them back before you place such an order again.\n`,
    removed.length > 0 &&
      `written off units that were removed from the stock later: ${shortList(removed)}. If that was the mistake, add them again.\n`,
    netted.length > 0 &&
      `to count    ${shortList(netted)}. Later additions were set off against later removals, so count these items instead of entering their deliveries again.\n`,
    writtenOff.endedHolds > 0 &&
      `released    holds whose units were shipped or removed (${writtenOff.endedHolds}). Do not refund a dropped order that was shipped.\n`,
    notCarried.count > 0 &&
      `not carried ${notCarried.finishAndDescribe(`later changes of orders (${notCarried.count})`)}`,
    ...printedOrders.map(
      ({ order, dropped }) => `              order ${order}: ${JSON.stringify(dropped)}\n`,
    ),
    printedOrders.length > 0 && keepFilesAdvice,
    toCheck.count > 0 &&
      `to check    ${toCheck.finishAndDescribe(`later changes of orders (${toCheck.count})`)}`,
    ...[...risks, ...risksOf("dropped", "undone")].map((text) => `warning     ${text}\n`),
    uncarried.some(({ reason }) => reason === "undone") &&
      "            The change feed does not report undone changes. If a refund was paid out, also for a cancellation, the buyer still has the money.\n",
  ];
  return lines.filter(Boolean).join("");
}
