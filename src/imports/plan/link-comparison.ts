/**
 * Finds how a row changes an item's *links*. Four columns describe them:
 * - `product` names the product of which the item is a variant.
 * - `options` tells the variant apart from the product's other variants, as in `size=42; color=red`.
 * - `product terms` has the terms of sale of a new product, as in `max per customer=1`.
 * - `uses` lists a bundle's components, which are the items whose stock the bundle uses, as in `Hall=4; Ribbon=1`.
 */

import { hasRepeatedName, type ItemLinks, type ProductRequest } from "../../market/items/item-links.ts";
import type { ItemTerms } from "../../market/items/item-terms.ts";
import { productTermNames, type TermName, termKindOf } from "../../market/items/term-declarations.ts";
import { newNameProblem, submittedTextProblem, textProblem } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { Pair } from "../cells/pair-list.ts";
import { mayBeConvertedFrom } from "../cells/spoiled-codes.ts";
import { Finding, finding } from "../findings/finding.ts";
import { byInterface } from "../findings/remedies.ts";
import { comparableText, nameKey } from "../interpret/columns/exported-item.ts";
import { findFieldByName } from "../interpret/columns/item-fields.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { formatLinkCell, formatPairsCell, type LinkColumn } from "../interpret/columns/link-columns.ts";
import { type Columns, changedTerms, saleDatesProblem } from "./item-terms.ts";

export interface NamedComponent {
  readonly name: string;
  readonly units: number;
}

export interface LinksChange {
  /** The product that the item becomes a variant of. `null` removes the item from its product. */
  readonly product?: ProductRequest | null;
  /** The components whose stock the item uses. An empty list removes all of them. */
  readonly uses?: readonly NamedComponent[];
}

const { optionsPerItem, usesPerItem, quantityMax } = requestLimits;

export function changedLinks(
  row: ItemFileRow,
  current: ItemLinks | undefined,
  columns: Columns,
): LinksChange | Finding {
  const { exported, product, options, productTerms, uses } = row;
  if (!exported && !product && !options && !productTerms && !uses) return {};
  const isEdited = (column: LinkColumn, cell: string | undefined): boolean => {
    // An empty cell removes a link only in Bazaar's own export. A column that the user has deleted removes nothing.
    if (cell === undefined && !(exported && columns.has(column))) return false;
    if (exported?.had(column, cell)) return false;
    const before = formatLinkCell(column, current);
    if (cell === undefined || before === undefined) return cell !== before;
    // A change of letter case is an edit only in the options.
    const normalize = column === "options" ? comparableText : nameKey;
    return normalize(cell) !== normalize(before) && !mayBeConvertedFrom(cell, before);
  };
  const newUses = isEdited("uses", formatPairsCell(uses)) ? readUses(uses ?? []) : undefined;
  if (newUses instanceof Finding) return newUses;
  const newProduct = changedProduct(row, current, isEdited);
  if (newProduct instanceof Finding) return newProduct;
  return { ...(newProduct !== undefined && { product: newProduct }), ...(newUses && { uses: newUses }) };
}

function changedProduct(
  row: ItemFileRow,
  current: ItemLinks | undefined,
  isEdited: (column: LinkColumn, cell: string | undefined) => boolean,
): ProductRequest | null | undefined | Finding {
  const isProductEdited = isEdited("product", row.product);
  if (isProductEdited && row.product === undefined) return null;
  const name = isProductEdited ? comparableText(row.product ?? "") : current?.product?.name;
  const areOptionsEdited = isEdited("options", formatPairsCell(row.options));
  const areTermsEdited = isEdited("productTerms", formatPairsCell(row.productTerms));
  if (!isProductEdited && !areOptionsEdited && !areTermsEdited) return undefined;
  if (name === undefined)
    return finding.invalidLink`The row has options or product terms, but no product. Fill in its product column.`;
  if (!isProductEdited && areTermsEdited)
    return finding.invalidLink`An import cannot change the terms of the product ${{ name }}. Change them ${byInterface("with PATCH /product-groups", "on the product's page")}, and undo the edit here, or delete the column "product terms".`;
  const reason = isProductEdited ? (textProblem(name) ?? newNameProblem(name)) : undefined;
  if (reason !== undefined) return finding.invalidLink`The product ${{ name }} ${reason}.`;
  const options = areOptionsEdited ? readOptions(row.options ?? []) : undefined;
  if (options instanceof Finding) return options;
  // Terms are read only if the item joins another product, because that product may be new.
  const terms =
    isProductEdited && row.productTerms !== undefined ? readProductTerms(row.productTerms) : undefined;
  if (terms instanceof Finding) return terms;
  return { name, ...(options && { options }), ...(terms && { terms }) };
}

function readOptions(pairs: readonly Pair[]): readonly Pair[] | Finding {
  if (pairs.length > optionsPerItem)
    return finding.invalidLink`An item can have at most ${optionsPerItem} options.`;
  const options = pairs.map((one) => ({ name: comparableText(one.name), value: comparableText(one.value) }));
  for (const { name, value } of options) {
    if (name === "" || value === "")
      return finding.invalidLink`The option ${{ option: name + value }} needs a name and a value, as in "size=42; color=red".`;
    const reason = submittedTextProblem(name) ?? submittedTextProblem(value);
    if (reason !== undefined)
      return finding.invalidLink`The option ${{ value: `${name}=${value}` }} ${reason}.`;
  }
  return hasRepeatedName(options.map(({ name }) => name))
    ? finding.invalidLink`The row has an option twice. Delete one.`
    : options;
}

function readProductTerms(pairs: readonly Pair[]): ItemTerms | undefined | Finding {
  const terms: Partial<Record<TermName, string>> = {};
  for (const { name, value } of pairs) {
    // A term is written like the heading of its column: `max per customer` stands for `maxPerCustomer`.
    const term = productTermNames.find((termName) => termName === findFieldByName(name));
    if (term === undefined || (termKindOf(term) === "count" && !/^\d+$/.test(value)))
      return finding.invalidLink`${{ value: `${name}=${value}` }} is not a product term. Write terms as in "max per customer=1; retired=no".`;
    terms[term] = value;
  }
  const row = { line: 0, terms };
  const change = saleDatesProblem(row, undefined) ?? changedTerms(row, undefined, new Set());
  if (change instanceof Finding) return change;
  // In `change`, `null` would remove a term. A new product has no terms to remove, so the cast is safe.
  return Object.keys(change).length > 0 ? (change as ItemTerms) : undefined;
}

function readUses(pairs: readonly Pair[]): readonly NamedComponent[] | Finding {
  if (pairs.length > usesPerItem)
    return finding.invalidLink`The uses column can list at most ${usesPerItem} items.`;
  // A name without a value means one unit. A value that is no integer becomes 0, and is refused below.
  const uses = pairs.map(({ name, value }) => ({
    name,
    units: /^\d*$/.test(value) ? Number(value || 1) : 0,
  }));
  const invalidUse = uses.find(({ name, units }) => name === "" || units < 1 || units > quantityMax);
  if (invalidUse !== undefined)
    return finding.invalidLink`The use of ${{ item: invalidUse.name }} needs an item's name and from 1 to ${quantityMax} units. Separate uses by semicolons, as in "Hall=4; Ribbon=1".`;
  return hasRepeatedName(uses.map(({ name }) => comparableText(name)))
    ? finding.invalidLink`The row uses an item twice. List it once in the uses column, with the sum of the units.`
    : uses;
}
