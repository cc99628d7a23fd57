/** Reads a row's terms of sale, such as limits and sale dates, and finds which of them the user has edited. */

import { isoTimeAdvice, parseIsoTime } from "../../lib/iso-time.ts";
import { type ItemTerms, salePeriodProblem, type TermsChange } from "../../market/items/item-terms.ts";
import { type TermName, termDeclarations, termNames } from "../../market/items/term-declarations.ts";
import { submittedTextProblem } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { saysNoPattern, saysYesPattern } from "../cells/cell-text.ts";
import { Finding, finding } from "../findings/finding.ts";
import { byInterface } from "../findings/remedies.ts";
import { comparableText } from "../interpret/columns/exported-item.ts";
import { canonicalHeading, type ItemField } from "../interpret/columns/item-fields.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { formatSaleTermCell } from "../interpret/columns/term-columns.ts";

type TermValue = number | string | true | null;

/** The fields for which the file has a column. */
export type Columns = { has(field: ItemField): boolean };

/** The value `null` stands for "no". */
function parseTermCell(column: TermName, cell: string): TermValue | Finding {
  switch (termDeclarations[column].kind) {
    case "flag":
    case "setting":
      if (saysYesPattern.test(cell)) return true;
      if (saysNoPattern.test(cell)) return null;
      return finding.invalidValue`"${byInterface(column, canonicalHeading(column))}" must be yes or no, not ${{ cell }}.`;
    case "count":
      if (Number(cell) >= 1 && Number(cell) <= requestLimits.stockMax) return Number(cell);
      return finding.invalidValue`${{ cell }} is not a valid limit on units.`;
    case "time":
      return parseIsoTime(cell) ?? finding.invalidValue`The time ${isoTimeAdvice}; got ${{ cell }}.`;
    case "text": {
      const text = comparableText(cell);
      const problem = submittedTextProblem(text);
      return problem === undefined ? text : finding.invalidValue`The ${column} ${{ text }} ${problem}.`;
    }
  }
}

/** In the result, `null` removes a term. */
export function changedTerms(
  { exported, terms: stated, isPublished }: ItemFileRow,
  current: ItemTerms | undefined,
  columns: Columns,
): TermsChange | Finding {
  // Only a draft is published. An item that is hidden but not retired was hidden by staff, such as before a launch.
  const publishes = isPublished && current?.retired && current.hidden;
  const terms = { ...(publishes && { retired: "no", hidden: "no" }), ...stated };
  const changes: Partial<Record<TermName, TermValue>> = {};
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
    if (read !== (current?.[column] ?? null)) changes[column] = read;
  }
  return changes as TermsChange;
}

export function newItemTerms(row: ItemFileRow): ItemTerms | Finding {
  const terms = changedTerms(row, undefined, new Set());
  if (terms instanceof Finding) return terms;
  // `changedTerms` omits a "no", but these two terms have a default for new items, which a "no" must override.
  return {
    ...(row.terms?.requiresShipping !== undefined && { requiresShipping: false }),
    ...(row.terms?.coversBundles !== undefined && { coversBundles: false }),
    ...terms,
  } as ItemTerms;
}

/** Refuses reversed sale dates, unless the item has them already, or had them at the export. */
export function saleDatesProblem(row: ItemFileRow, current: ItemTerms | undefined): Finding | undefined {
  const { exported, terms = {} } = row;
  const columns = ["availableFrom", "availableUntil"] as const;
  const kept = exported ? undefined : current;
  const times = columns.map((column) => (terms[column] ? parseIsoTime(terms[column]) : kept?.[column]));
  const [availableFrom = null, availableUntil = null] = times;
  const problem = salePeriodProblem({ availableFrom, availableUntil });
  if (problem === undefined) return undefined;
  const areAsExported = columns.every((column) => exported?.had(column, terms[column]));
  const areCurrent = columns.every((column, i) => times[i] === current?.[column]);
  const inBrowser =
    'The time under "available from" is after that under "available until". Swap or correct them';
  return areAsExported || areCurrent ? undefined : finding.invalidValue`${byInterface(problem, inBrowser)}.`;
}
