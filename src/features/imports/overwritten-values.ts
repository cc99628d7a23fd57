/**
 * Identifies the values that an edit would overwrite. An import's row carries this digest from the time of its plan, and
 * the market compares it with the current one. So a colleague's edit of the same field refuses the import, while orders
 * and edits of other fields do not. The digest is part of the rules, and must never change.
 */

import { fnv1a } from "../../lib/fnv.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import type { ItemEdit } from "../items/edit-fields.ts";

type EditedField = "name" | "title" | "topic" | "sku" | "priceMinor" | "terms" | "links";
type EditedValues = { readonly [Field in EditedField]?: ItemRow[Field] | undefined };

function valuesOf<Name extends string>(
  edited: { readonly [Each in Name]?: unknown } = {},
  current: { readonly [Each in NoInfer<Name>]?: unknown } = {},
): unknown[] {
  return (Object.keys(edited) as Name[]).sort().map((name) => current[name]);
}

/** Returns 32 bits, or undefined if the edit changes at most the stock. */
export function digestOfOverwritten(item: EditedValues, edit: Omit<ItemEdit, "stocks">): number | undefined {
  const { product, uses = [] } = item.links ?? {};
  const values = [...valuesOf(edit.texts, item), ...valuesOf(edit.terms, item.terms)];
  if (edit.priceMinor !== undefined) values.push(item.priceMinor);
  if (edit.product !== undefined)
    values.push([product?.name, product?.options.map(({ name, value }) => [name, value])]);
  if (edit.uses !== undefined) values.push(uses.map(({ id, units }) => [id, units]));
  return values.length === 0 ? undefined : fnv1a(JSON.stringify(values)) >>> 0;
}
