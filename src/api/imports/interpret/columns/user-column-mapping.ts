/**
 * The user's own mapping of headings to item fields, as in `--column price="Regular price"`, for files whose headings
 * are not recognised. This file parses that mapping. It also builds *remedies*: the parts of an error or warning that
 * propose such a mapping, shown as a flag on the command line and as a control in the browser.
 */

import type { Phrase } from "../../findings/finding.ts";
import { remedy } from "../../findings/remedies.ts";
import { findFieldByName, normalizeHeading } from "./heading-meaning.ts";
import { allItemFields, canonicalHeading, type ItemField } from "./item-fields.ts";

/**
 * Maps an item field to the heading, or the 1-based column number, that the user chose for it. An empty string means
 * that the field is not imported, whatever the headings say.
 */
export type UserColumnMapping = ReadonlyMap<ItemField, string>;

/** Returns the field's name as it is typed on the command line, such as `max-per-order`. */
export const columnOptionName = (field: ItemField): string => canonicalHeading(field).replaceAll(" ", "-");

/**
 * Proposes to read the field from the column with this heading or 1-based number. An empty `heading` proposes not to
 * read the field. Without `heading`, the browser asks the user for one.
 */
export function columnRemedy(field: ItemField, heading?: string | number): Phrase {
  const name = columnOptionName(field);
  const flag = `--column ${name}=${JSON.stringify(heading ?? "HEADING")}`;
  const label = remedyLabel(canonicalHeading(field), heading);
  const control = { parameter: "column", value: `${name}=${heading ?? ""}`, label };
  return remedy(flag, heading === undefined ? { ...control, input: "heading" } : control);
}

function remedyLabel(fieldName: string, heading: string | number | undefined): string {
  if (heading === undefined) return `Choose the ${fieldName} column`;
  if (heading === "") return `Read no ${fieldName}`;
  return `Read ${typeof heading === "number" ? `column ${heading}` : heading} as the ${fieldName}`;
}

/** Like `columnRemedy`, for the column at `columnIndex`. It gives the column's number if the heading is not unique. */
export function columnRemedyAt(field: ItemField, columnIndex: number, headings: readonly string[]): Phrase {
  const heading = headings[columnIndex] ?? "";
  return columnRemedy(field, findHeadingIndexes(heading, headings).length === 1 ? heading : columnIndex + 1);
}

/**
 * Parses the values of `--column`, such as `price=Regular price`. On error it returns a message. Its first word is the
 * parameter's name, `column`, so that the command line can put `--` before it.
 */
export function parseUserColumnMapping(texts: readonly string[]): UserColumnMapping | string {
  const mapping = new Map<ItemField, string>();
  for (const text of texts) {
    const [, name = "", heading = ""] = /^([^=]*)=(.*)$/s.exec(text) ?? [];
    const field = findFieldByName(name);
    if (field === undefined) {
      const known = allItemFields.map(columnOptionName).join(", ");
      return `column must be NAME=HEADING, such as price="Regular price", where NAME is one of ${known}; got ${JSON.stringify(text.slice(0, 60))}`;
    }
    if (mapping.has(field)) return `column names the ${canonicalHeading(field)} twice; name it once`;
    mapping.set(field, heading.trim());
  }
  return mapping;
}

/**
 * Returns the indexes of the headings that equal `heading`. If there are none, it tries again, ignoring case and
 * punctuation.
 */
export function findHeadingIndexes(heading: string, headings: readonly string[]): readonly number[] {
  const findEqual = (normalize: (text: string) => string): readonly number[] => {
    const wanted = normalize(heading);
    return wanted === "" ? [] : headings.flatMap((one, i) => (normalize(one) === wanted ? [i] : []));
  };
  const exact = findEqual((text) => text);
  return exact.length > 0 ? exact : findEqual(normalizeHeading);
}
