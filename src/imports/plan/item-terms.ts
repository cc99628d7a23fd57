/**
 * Reads an imported row's terms of sale (limits, sale dates, retired, hidden and so on), and finds which were edited.
 * Each term has a column of the same name. A row's `terms` has the texts of its filled cells in those columns.
 *
 * A row of Bazaar's own export also has `exported`, the item's state at the time of the export.
 * `exported.had(column, text)` tells whether the cell had that text then. The text `undefined` means an empty cell.
 */

import { isoTimeAdvice, parseIsoTime } from "../../lib/iso-time.ts";
import { type ItemTerms, salePeriodProblem, type TermsChange } from "../../market/items/item-terms.ts";
import { type TermName, termDeclarations, termNames } from "../../market/items/term-declarations.ts";
import { newTextProblem, textProblem } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { saysNoPattern, saysYesPattern } from "../cells/yes-no.ts";
import { Finding, finding } from "../findings/finding.ts";
import { comparableText } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { formatSaleTermCell } from "../interpret/columns/term-columns.ts";

/** Parses one cell with a term of sale, such as maxPerOrder. Returns its value (`null` for "no"), or a finding. */
function parseTermCell(
  column: TermName,
  cell: string,
): { readonly value: number | string | true | null } | Finding {
  switch (termDeclarations[column].kind) {
    // Both of these kinds are yes/no terms. A setting differs from a flag by having a default for new items.
    case "flag":
    case "setting":
      if (saysYesPattern.test(cell)) return { value: true };
      return saysNoPattern.test(cell)
        ? { value: null }
        : finding.invalidValue`"${column}" must be yes or no, not ${{ cell }}.`;
    case "count": {
      // This kind is a limit on units, such as `maxPerOrder`.
      const limit = Number(cell);
      return limit >= 1 && limit <= requestLimits.stockMax
        ? { value: limit }
        : finding.invalidValue`${cell} is not a valid limit on units.`;
    }
    case "time": {
      const value = parseIsoTime(cell);
      return value === undefined
        ? finding.invalidValue`The time ${isoTimeAdvice}; got ${{ cell }}.`
        : { value };
    }
    case "text": {
      const text = comparableText(cell);
      const problem = textProblem(text) ?? newTextProblem(text);
      return problem === undefined
        ? { value: text }
        : finding.invalidValue`The ${column} ${{ text }} ${problem}.`;
    }
  }
}

/**
 * Returns the changes that the row makes to the item's `current` terms of sale, or a finding for an invalid cell. In
 * the result, `null` removes a term. `columns` has the fields for which the file has a column.
 */
export function changedTerms(
  { exported, terms: stated, isPublished }: ItemFileRow,
  current: ItemTerms | undefined,
  columns: ReadonlySet<string>,
): TermsChange | Finding {
  // Only a draft is published. An item that is hidden but not retired was hidden by staff, such as before a launch.
  const publishes = isPublished && current?.retired && current.hidden;
  const terms = { ...(publishes && { retired: "no", hidden: "no" }), ...stated };
  const changes: Partial<Record<TermName, number | string | true | null>> = {};
  for (const column of termNames) {
    const cell = terms[column];
    if (cell === undefined) {
      // An empty cell removes the item's term only if the user has cleared it: the cell had a value when exported.
      const wasCleared = columns.has(column) && exported !== undefined && !exported.had(column, undefined);
      if (wasCleared && formatSaleTermCell(column, current) !== undefined) changes[column] = null;
      continue;
    }
    // An unedited cell is skipped, so that it does not undo a change that was made in the market since the export.
    if (exported?.had(column, cell)) continue;
    const read = parseTermCell(column, cell);
    if (read instanceof Finding) return read;
    if (read.value !== (current?.[column] ?? null)) changes[column] = read.value;
  }
  return changes as TermsChange;
}

/** Returns the terms of sale of the item that the row adds, or a finding. */
export function newItemTerms(row: ItemFileRow): ItemTerms | Finding {
  const terms = changedTerms(row, undefined, new Set());
  if (terms instanceof Finding) return terms;
  // `changedTerms` omits a "no", because a new item has no term to remove. But `requiresShipping` and `coversBundles`
  // have a default for new items, which a "no" must override. So any filled cell of these two first gives `false`. If
  // the cell says "yes", `...terms` then replaces that `false` with `true`.
  return {
    ...(row.terms?.requiresShipping !== undefined && { requiresShipping: false }),
    ...(row.terms?.coversBundles !== undefined && { coversBundles: false }),
    ...terms,
  } as ItemTerms;
}

/**
 * Returns a finding if the row's `availableFrom` is after its `availableUntil`. Some existing items already have
 * reversed dates, so unedited dates are accepted. Dates are unedited if they equal the item's current dates or the
 * exported ones.
 */
export function saleDatesProblem(
  { exported, terms = {} }: ItemFileRow,
  current: ItemTerms | undefined,
): Finding | undefined {
  const columns = ["availableFrom", "availableUntil"] as const;
  const times = columns.map((column) => parseIsoTime(terms[column] ?? ""));
  const [availableFrom = null, availableUntil = null] = times;
  const problem = salePeriodProblem({ availableFrom, availableUntil });
  if (problem === undefined) return undefined;
  const areAsExported = columns.every((column) => exported?.had(column, terms[column]));
  const areCurrent = columns.every((column, i) => times[i] === current?.[column]);
  return areAsExported || areCurrent ? undefined : finding.invalidValue`${problem}.`;
}
