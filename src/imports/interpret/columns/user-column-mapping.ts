/** The parameter `column` for tables of items, and the remedies that propose a value for it. */

import type { Phrase } from "../../findings/finding.ts";
import {
  answerRemedy,
  type ColumnAnswers,
  type FieldList,
  parseColumnAnswers,
} from "../../map/column-answers.ts";
import { findFieldByName } from "./heading-meaning.ts";
import { allItemFields, canonicalHeading, type ItemField } from "./item-fields.ts";

/** A *bin* is a shelf within a location. */
export type ColumnField = ItemField | "bin";
export type UserColumnMapping = ColumnAnswers<ColumnField>;

/** Returns the field's name as it is typed on the command line, such as `max-per-order`. */
export const columnOptionName = (field: ColumnField): string =>
  field === "bin" ? field : canonicalHeading(field).replaceAll(" ", "-");

export const itemColumnFields: FieldList<ColumnField> = {
  all: [...allItemFields, "bin"],
  repeatable: ["options", "bin"],
  nameOf: columnOptionName,
  find: (name) => (name === "bin" ? name : findFieldByName(name)),
};

/** All that a delivery or a count reads. The title and the unit only serve to check the row against its item. */
export const stockFields: readonly ColumnField[] = [
  ...(["name", "sku", "description", "product", "options"] as const),
  ...(["quantity", "unit", "location", "bin"] as const),
];

export const parseUserColumnMapping = (texts: readonly string[]): UserColumnMapping | string =>
  parseColumnAnswers(texts, itemColumnFields);

export const columnRemedy = (field: ItemField, column?: string | number): Phrase =>
  answerRemedy(columnOptionName(field), column);
