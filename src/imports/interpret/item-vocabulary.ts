/** Says which fields each job reads from a table of items, and which field a heading names. */

import { changesOnlyStock, type Job } from "../findings/job.ts";
import { headingKey, normalizeHeading } from "../map/heading-key.ts";
import type { Meaning, Vocabulary } from "../map/mapping.ts";
import {
  type ColumnField,
  canonicalHeading,
  createHeadingRecognizer,
  type ItemField,
  itemColumnFields,
  stockFields,
} from "./columns/item-fields.ts";
import {
  isBinHeading,
  isItemCodeHeading,
  isSiteHeading,
  isUnitHeading,
  saysCounted,
  saysDelivered,
} from "./columns/stock-headings.ts";
import { parseLocationHeading } from "./columns/store-columns.ts";
import { isOptionHeading } from "./shops/option-columns.ts";

/** A field's own name beats its other headings. But no heading is preferred for a price or a quantity. */
function rankOf(field: ItemField, heading: string): number {
  const words = normalizeHeading(heading);
  if (field === "price" || field === "quantity" || words === canonicalHeading(field)) return 0;
  if (field !== "sku" || /\bsku\b/.test(words)) return 1;
  return /bar ?code|\b(?:ean|gtin|upc|isbn)|strichcode|barr[ae]s|product ?id/.test(words) ? 3 : 2;
}

/** The field of a heading that only deliveries and counts know. */
function stockFieldOf(heading: string): ColumnField | undefined {
  if (saysDelivered(heading) || saysCounted(heading)) return "quantity";
  if (isItemCodeHeading(heading)) return "sku";
  if (isUnitHeading(heading)) return "unit";
  return isBinHeading(heading) || isSiteHeading(heading) ? "bin" : undefined;
}

/** `namesBins` says that a column `Location` names shelves. */
export function itemVocabulary(job: Job, currency: string, namesBins = false): Vocabulary<ColumnField> {
  const itemFieldOf = createHeadingRecognizer(currency);
  const onlyStock = changesOnlyStock(job);
  const meaningOf = (heading: string): Meaning<ColumnField> | undefined => {
    if (headingKey(heading) === "" || parseLocationHeading(heading)) return undefined;
    const field = itemFieldOf(heading) ?? (isOptionHeading(heading) ? "options" : undefined);
    if (field === "location" && namesBins) return { field: "bin", rank: 0 };
    if (field !== undefined) return { field, rank: field === "options" ? 0 : rankOf(field, heading) };
    const stockField = job.kind === "edit" ? undefined : stockFieldOf(heading);
    return stockField && { field: stockField, rank: stockField === "sku" ? 4 : 0 };
  };
  const all = onlyStock
    ? stockFields
    : itemColumnFields.all.filter((one) => one !== "bin" || job.kind !== "edit");
  return {
    fields: { ...itemColumnFields, all },
    required: [["sku", "name", "product"], ...(onlyStock ? [["quantity"] as const] : [])],
    meaningOf,
  };
}
