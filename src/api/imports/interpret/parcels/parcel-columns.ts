/** Decides what the columns of a table of parcels mean, and whether a row's status lets its parcel ship. */

import { cellText } from "../../cells/cell-text.ts";
import { readInteger } from "../../cells/numbers.ts";
import { withoutCodeFormat } from "../../cells/workbook-cells.ts";
import { noPattern, yesPattern } from "../../cells/yes-no.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import { headingKey } from "../columns/heading-meaning.ts";
import { rivalColumnsSentence, settleRivalColumns } from "../columns/rival-columns.ts";

/** The headings of each column as `headingKey` gives them, in order of preference. `Line 1` is part of an address. */
const headingPatterns = {
  order: [/^(?:order(?:number|no|nr)|bestell(?:nummer|nr))\d*$/, /^order\d*$/, /^orderid\d*$/],
  tracking: [
    /^(?:(?:shipment|shipping|label|package|parcel|carrier)?tracking(?:numbers?|no|nr|code|id)|sendungsnummer)\d*$/,
    /^(?:shipment)?tracking\d*$/,
  ],
  location: [/^location\d*$/],
  parts: [/^parts$/],
  line: [/^line$/],
  quantity: [/^(?:shipped)?(?:quantity|qty)(?:shipped)?\d*$/, /^item(?:quantity|qty)(?:shipped)?\d*$/],
} as const;
export type ParcelColumn = keyof typeof headingPatterns;

/** Headings that mean something else beside a preferred column: a second parcel's number, or the ordered quantity. */
const secondaryHeadingPattern = /tracking[a-z]*[2-9]$|^item/;

export function candidateColumns(column: ParcelColumn, headings: readonly string[]): readonly number[] {
  const keys = headings.map(headingKey);
  return headingPatterns[column].flatMap((pattern) => keys.flatMap((key, i) => (pattern.test(key) ? i : [])));
}

/** A workbook may show the order 17 as `ORD-0017`. A text with such a prefix may be another system's number. */
export const readOrderNumber = (cell: string): number | undefined =>
  readInteger(cellText(withoutCodeFormat(cell)).replace(/^#\s*/, ""));

/**
 * Returns the index of each column, or a finding. A less preferred column is no rival if none of its cells can
 * have that meaning: label programs add their own `Order ID`, and a link under `Tracking`.
 */
export async function chooseParcelColumns(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
  lastOrder: () => Promise<number>,
): Promise<ReadonlyMap<ParcelColumn, number> | Finding> {
  const columns = new Map<ParcelColumn, number>();
  for (const column of Object.keys(headingPatterns) as ParcelColumn[]) {
    const all = candidateColumns(column, headings);
    const last = column === "order" && all.length > 1 ? await lastOrder() : Number.POSITIVE_INFINITY;
    const fits = (cell = ""): boolean =>
      column === "tracking"
        ? /^(?!https?:).*\d/.test(cell)
        : column === "location" || (readOrderNumber(cell) ?? Number.NaN) <= last;
    const first = settleRivalColumns(all, rows).chosen;
    const isRival = (i: number): boolean =>
      !secondaryHeadingPattern.test(headingKey(headings[i] ?? "")) && rows.some((row) => fits(row[i]));
    const places = all.filter((i) => i === first || isRival(i));
    const read = column === "order" ? (cell: string): string => `${readOrderNumber(cell)}` : cellText;
    const { chosen, rival } = settleRivalColumns(places, rows, read);
    if (chosen === undefined) continue;
    if (rival !== undefined)
      return finding.rivalColumns`${rivalColumnsSentence(column, [chosen, rival], headings)} Their cells differ, so rename or delete one.`;
    columns.set(column, chosen);
  }
  return columns;
}

export const voidWords = "void|voided|cancell?ed|refunded|deleted|failed|rejected|storniert|annulée?";
const wholeCell = (words: string): RegExp =>
  new RegExp(`^(?:(?:label|shipment|order)[ _])?(?:${words})$`, "i");

/** The columns that say whether a parcel leaves. A cell that matches neither `ships` nor `stops` causes a warning. */
const statusRules = [
  {
    heading: /^(?:order|shipment|shipping|label|tracking|fulfill?ment|financial|payment)?statu[st]$/,
    ships: wholeCell(
      "ok|success|active|created|printed|purchased|paid|packed|sent|shipped|dispatched|(?:un)?fulfilled|completed?|(?:in|pre)[ _-]?transit|delivered|versendet",
    ),
    // A partial refund and a failed attempt to deliver do not stop a parcel.
    stops: new RegExp(
      `^(?!partial|.*attempt)(?:.*[^a-z])?(?:${voidWords}|error|not[ _](?:shipped|sent))(?:[^a-z]|$)`,
      "i",
    ),
  },
  // A refund that was rejected, or a delivery that failed, says that the parcel has left.
  {
    heading: /^(?:refund|delivery)status$/,
    ships: /^(?!partial)/i,
    stops: wholeCell("refunded|void|voided|cancell?ed"),
  },
  {
    heading: new RegExp(`^(?:order|shipment|label)?(?:is)?(?:${voidWords}|returnlabel)(?:flag|date|at|on)?$`),
    ships: noPattern,
    stops: new RegExp(`${yesPattern.source}|^(?:${voidWords})$|^\\d+[-./]\\d+[-./]\\d`, "i"),
  },
  { heading: /^(?:is)?(?:shipped|sent|dispatched)$/, ships: /./, stops: noPattern },
] as const;

export type StatusColumn = (typeof statusRules)[number] & { readonly place: number };

export const findStatusColumns = (headings: readonly string[]): readonly StatusColumn[] =>
  headings.flatMap((heading, place) =>
    statusRules.filter((rule) => rule.heading.test(headingKey(heading))).map((rule) => ({ ...rule, place })),
  );
