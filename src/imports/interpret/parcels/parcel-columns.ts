/**
 * Interprets the headings of an imported table of parcels, which gives tracking numbers to orders. It chooses the
 * column for each field, and finds the status columns that can stop a parcel, such as `Label status` with `voided`.
 */

import { saysNoPattern, saysYesPattern } from "../../cells/cell-text.ts";
import type { FieldList } from "../../map/column-answers.ts";
import { headingKey } from "../../map/heading-key.ts";
import type { Vocabulary } from "../../map/mapping.ts";

/**
 * The headings of each field, as `headingKey` normalizes them: `Order No.` is `orderno`. Those of the second pattern are
 * ignored beside one of the first: `Tracking 2` is a second parcel's number, and `Item quantity` is what was ordered.
 * `parts` is the column of Bazaar's own export that says where the units are picked. `statusRules` has the headings of
 * statuses.
 */
const headingPatterns = {
  order: [/^(?:order(?:number|no|nr|id)?|bestell(?:nummer|nr))\d*$/],
  tracking: [
    /^(?:(?:shipment|shipping|label|package|parcel|carrier)?tracking(?:numbers?|no|nr|code|id)|(?:shipment)?tracking|sendungsnummer)1?$/,
    /^tracking(?:numbers?|no|nr|code|id)?\d+$/,
  ],
  location: [/^location\d*$/],
  parts: [/^parts$/],
  line: [/^line$/],
  quantity: [/^(?:shipped)?(?:quantity|qty)(?:shipped)?\d*$/, /^item(?:quantity|qty)(?:shipped)?\d*$/],
  status: [],
} as const satisfies Record<string, readonly RegExp[]>;
export type ParcelField = keyof typeof headingPatterns;

const allParcelFields = Object.keys(headingPatterns) as ParcelField[];

export const parcelFields: FieldList<ParcelField> = {
  all: allParcelFields,
  repeatable: ["status"],
  nameOf: (field) => field,
  find: (name) => allParcelFields.find((field) => field === name.trim().toLowerCase()),
};

export const parcelVocabulary: Vocabulary<ParcelField> = {
  fields: parcelFields,
  required: [["order"], ["tracking"]],
  meaningOf(heading) {
    const key = headingKey(heading);
    return allParcelFields
      .map((field) => ({
        field,
        rank: headingPatterns[field].findIndex((pattern: RegExp) => pattern.test(key)),
      }))
      .find(({ rank }) => rank >= 0);
  },
};

/** The words that mark a shipping label as canceled, as alternatives of a regular expression. */
export const voidWords = "void|voided|cancell?ed|refunded|deleted|failed|rejected|storniert|annulée?";

/** Matches a cell that is just one of the `words`, optionally after a subject, as in `voided` or `Label voided`. */
const wholeCellPattern = (words: string): RegExp =>
  new RegExp(`^(?:(?:label|shipment|order)[ _])?(?:${words})$`, "i");

const leavesPattern = wholeCellPattern(
  "ok|success|active|created|printed|purchased|paid|partially[ _]refunded|packed|sent|shipped|dispatched|(?:un)?fulfilled|completed?|(?:in|pre)[ _-]?transit|delivered|versendet",
);

/**
 * One rule for each kind of status column. `stops` is tested first, and a cell that matches it skips its parcel. The user
 * is asked about any other text that does not match `harmless`.
 */
const statusRules = [
  {
    heading: /^(?:order|shipment|shipping|label|tracking|fulfill?ment|financial|payment)?statu[st]$/,
    harmless: leavesPattern,
    // A partial refund and a failed attempt to deliver do not stop a parcel.
    stops: new RegExp(
      `^(?!partial|.*attempt)(?:.*[^a-z])?(?:${voidWords}|error|not[ _](?:shipped|sent))(?:[^a-z]|$)`,
      "i",
    ),
  },
  // A delivery that has failed or was rejected has still left.
  {
    heading: /^deliverystatus$/,
    harmless: /^(?!partial)/i,
    stops: wholeCellPattern("refunded|void|voided|cancell?ed"),
  },
  // Under a heading such as `Voided`, `Cancelled at` or `Refund status`, even `success` may mean that no parcel leaves.
  // Bazaar's own export has `fully_refunded`, which the order knows better.
  {
    heading:
      /^(?!fullyrefunded$|.*(?:amount|total|fee|cost|price)).*(?:void|cancel|refund|storn|annul)|^(?:order|shipment|label)?(?:is)?(?:deleted|failed|rejected|return(?:label)?)(?:flag|date|at|on)?$/,
    harmless: new RegExp(`${saysNoPattern.source}|^(?:none|rejected|denied|not[ _]applicable)$`, "i"),
    stops: new RegExp(`${saysYesPattern.source}|^(?!rejected)(?:${voidWords})$|^\\d+[-./]\\d+[-./]\\d`, "i"),
  },
  // Under `Shipped`, a cell with a digit is a date or a number of units.
  {
    heading: /^(?:is)?(?:shipped|sent|dispatched)$/,
    harmless: new RegExp(`\\d|${saysYesPattern.source}|${leavesPattern.source}`, "i"),
    stops: saysNoPattern,
  },
] as const;

export type StatusColumn = (typeof statusRules)[number] & { readonly columnIndex: number };

/** A column that the user has `named` as a status follows the first rule, unless its heading has another. */
export const findStatusColumns = (
  headings: readonly string[],
  named: readonly number[] = [],
): readonly StatusColumn[] =>
  headings.flatMap((heading, columnIndex) => {
    const known = statusRules.find((rule) => rule.heading.test(headingKey(heading)));
    const rule = known ?? (named.includes(columnIndex) ? statusRules[0] : undefined);
    return rule ? { ...rule, columnIndex } : [];
  });
