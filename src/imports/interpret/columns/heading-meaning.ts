/**
 * Recognises which item field a column heading in an imported spreadsheet names. For example, `Qty`, `Stock On Hand`
 * and `unitsInStock` all name the quantity.
 */
import { headingCharactersMax, normalizeHeading, remarkPattern } from "../../map/heading-key.ts";
import { allItemFields, headingQualifiers, headingsOf, type ItemField } from "./item-fields.ts";

/** Headings are compared without spaces, because some, such as `UNITSINSTOCK` and `Lagermenge`, have none. */
const withoutSpaces = (text: string): string => text.replaceAll(" ", "");

const fieldsByName: ReadonlyMap<string, ItemField> = new Map(
  allItemFields.flatMap((field) => headingsOf(field).map((name) => [withoutSpaces(name), field] as const)),
);

/** Finds the item field that has this name or alias. */
export function findFieldByName(name: string): ItemField | undefined {
  return fieldsByName.get(withoutSpaces(normalizeHeading(name)));
}

const alternationPattern = (names: readonly string[]): string => `(?:${withoutSpaces(names.join("|"))})`;

/**
 * For each field that has `headingQualifiers`, builds a pattern that matches one of its names with qualifying words
 * around it, as in `Current stock level`.
 */
function qualifiedHeadingPatterns(currency: string): readonly (readonly [ItemField, RegExp])[] {
  return allItemFields.flatMap((field) => {
    const qualifiers = headingQualifiers[field];
    if (qualifiers === undefined) return [];
    const names = headingsOf(field);
    // One name may qualify another, as in `Inventory Qty`.
    const words = [...qualifiers, ...names.filter((name) => !name.includes(" "))];
    // Allow at most four extra words. Without a limit the pattern could backtrack heavily, because names such as
    // `stock` and `stock level` overlap.
    const extraWords = `${alternationPattern(field === "price" ? [...words, currency.toLowerCase()] : words)}{0,4}`;
    const optionalPrefix = "(?:products?|items?|articles?|variants?|artikel|produkt)?";
    const pattern = new RegExp(`^${optionalPrefix}${extraWords}${alternationPattern(names)}${extraWords}$`);
    return [[field, pattern] as const];
  });
}

/**
 * Returns a function that maps a heading to the item field that it names, in a market with this currency. A bracketed
 * remark is ignored unless it is part of a known name: `Price (in cents)` is a known name, while `Unit price (EUR)` is
 * read as `unit price`.
 */
export function createHeadingRecognizer(currency: string): (heading: string) => ItemField | undefined {
  const patterns = qualifiedHeadingPatterns(currency);
  return (heading) => {
    if (heading === "" || heading.length > headingCharactersMax) return undefined;
    const withoutRemarks = normalizeHeading(heading.replace(remarkPattern, " "));
    const isQualified = ([, pattern]: (typeof patterns)[number]) =>
      pattern.test(withoutSpaces(withoutRemarks));
    return findFieldByName(heading) ?? findFieldByName(withoutRemarks) ?? patterns.find(isQualified)?.[0];
  };
}

/**
 * Returns the bracketed remarks in a heading that are not part of the field's name. Such a remark may change what the
 * column's numbers mean.
 */
export function headingRemarks(heading: string, field: ItemField): readonly string[] {
  if (findFieldByName(heading) === field) return [];
  return Array.from(heading.normalize("NFKC").matchAll(remarkPattern), ([, text = ""]) => text);
}
