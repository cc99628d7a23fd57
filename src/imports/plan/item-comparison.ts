/** Plans an edit: works out the item that a row adds, or what it changes in the item that it has matched. */

import {
  defaultLocation,
  netStockAdjustment,
  onHand,
  stockAt,
  stockByLocation,
} from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import { replacesStock } from "../findings/job.ts";
import { jobRemedy, skipUnknown, without } from "../findings/remedies.ts";
import type { ExportedItem } from "../interpret/columns/exported-item.ts";
import { columnRemedy } from "../interpret/columns/item-fields.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import type { RowMatch } from "../match/row-match.ts";
import { countedDeltas, countsOf } from "./counted-stock.ts";
import { changeOf, type ItemChange, type PlannedDeltas, type StockDelta, stockEdit } from "./item-change.ts";
import { changedTerms, newItemTerms } from "./item-terms.ts";
import { changedLinks } from "./link-comparison.ts";
import type { PlanContext } from "./plan-context.ts";
import { describeStock, stockProblem } from "./stock-limits.ts";
import { changedPrice, changedTexts } from "./texts-and-price.ts";

/** Undefined if the row waits for the user's answer, and "unknown" if the user skips it because it can add no item. */
type RowOutcome = ItemChange | Finding | "unknown" | undefined;

/** Returns the row's first problem if it has any. */
export function planEdit({ row, item }: RowMatch, context: PlanContext): RowOutcome {
  const { columns } = context.file;
  const texts = changedTexts(row, item, columns);
  if (texts instanceof Finding) return texts;
  const priceMinor = changedPrice({ row, item }, context);
  if (priceMinor instanceof Finding) return priceMinor;
  const links = changedLinks(row, item?.links, columns);
  if (links instanceof Finding) return links;
  const deltas = stockDeltas({ row, item }, context);
  if (!Array.isArray(deltas)) return deltas;
  const problem = stockProblem(item, deltas, context);
  if (problem !== undefined) return problem;

  if (item !== undefined) {
    const terms = changedTerms(row, item.terms, columns);
    if (terms instanceof Finding) return terms;
    const edit = {
      ...(Object.keys(texts).length > 0 && { texts }),
      ...(Object.keys(terms).length > 0 && { terms }),
      ...(priceMinor !== undefined && { priceMinor }),
      ...stockEdit(item, deltas),
    };
    return changeOf(row.line, item, edit, links);
  }
  const { name } = texts;
  if (name === undefined) return incompleteRow(row, "name", context);
  if (priceMinor === undefined) return incompleteRow(row, "price", context);
  const sale = row.restriction === undefined ? "sell" : askAboutRestriction(row, context);
  if (sale === undefined) return undefined;
  const terms = newItemTerms(
    sale === "sell" ? row : { ...row, terms: { ...row.terms, retired: "yes", hidden: "yes" } },
  );
  if (terms instanceof Finding) return terms;
  const stocks = deltas.filter((one) => one.location !== defaultLocation);
  const added = {
    name,
    ...texts,
    priceMinor,
    quantity: deltas.find((one) => one.location === defaultLocation)?.delta ?? 0,
    ...(Object.keys(terms).length > 0 && { terms }),
    ...(stocks.length > 0 && {
      stocks: stocks.map(({ location, delta }) => ({ location, quantity: delta })),
    }),
    // A bundle without a quantity takes all its units from the items that it uses.
    ...(Boolean(links.uses?.length) && deltas.length === 0 && ({ hasNoStock: true } as const)),
  };
  return { kind: "added", line: row.line, item: added, links };
}

/** `skipUnknown` would also skip the rows that can add their items, so it is offered only if no row can. */
function incompleteRow(
  row: ItemFileRow,
  field: "name" | "price",
  { file, questions }: PlanContext,
): RowOutcome {
  const { columns } = file;
  const reason = `the row cannot add it without a ${field}.`;
  const named = row.name ? { name: row.name } : row;
  if (!columns.has(field) && !columns.has(field === "price" ? "priceMinor" : "product"))
    return unknownItemProblem(
      named,
      phrase`${reason} If the file has a column of ${field}s, select it with ${columnRemedy(field)}.`,
    );
  const word = () =>
    finding.unknownItem`There is no item ${describeRow(named)}, and ${reason} Fill in the ${field}, or skip the row.`;
  return questions.ask(`no-${field}`, row, { skip: `Skip it: it has no ${field}` }, word) && "unknown";
}

const restrictionLabels = { sell: "Sell it like any other item", hide: "Add it retired and hidden" };

function askAboutRestriction(row: ItemFileRow, { questions }: PlanContext): "sell" | "hide" | undefined {
  return questions.ask("restriction", row, restrictionLabels, () => {
    return finding.unknownStatus`${{ name: row.name }} has ${{ restriction: row.restriction }}, which may restrict selling, and which Bazaar cannot apply. What is to become of the new item?`;
  });
}

const describeRow = ({ name = "", sku }: Partial<ItemFileRow>): Phrase =>
  sku === undefined ? phrase`${{ name }}` : phrase`with the sku ${{ sku }}`;

export const unknownItemProblem = (row: Partial<ItemFileRow>, reason: string | Phrase): Finding =>
  finding.unknownItem`There is no item ${describeRow(row)}, and ${reason} To skip every row that matches no item, say ${skipUnknown}.`;

function stockDeltas({ row, item }: RowMatch, context: PlanContext): PlannedDeltas {
  if (item === undefined)
    return rowQuantities(row).map(({ location, quantity }) => ({ location, delta: quantity }));
  if (row.exported) return editedDeltas(row, row.exported, item, context);
  if (!replacesStock(context.job)) return [];
  return countedDeltas(item, countsOf(row), row.locationsNotCarryingItem ?? [], context);
}

/** Whether the row's quantity differs from the stock, but is not applied, because it may be outdated. */
export const keepsStock = (row: ItemFileRow, item: ItemRow, { job }: PlanContext): boolean =>
  !row.exported &&
  !replacesStock(job) &&
  (rowQuantities(row).some(({ location, quantity }) => quantity !== stockAt(item, location).quantity) ||
    (row.locationsNotCarryingItem ?? []).some((location) => stockAt(item, location).quantity > 0));

const appliedLabels = {
  yes: "This edit was applied before: leave the stock as it is",
  no: "That was another change: apply the edit too",
};
const committedWarning = finding.stockMeaning`The quantity of an export is what can be bought. It must leave out the committed units on the shelf.`;

const adjustmentsOf = (item: ItemRow): number[] =>
  stockByLocation(item).map(({ location }) => netStockAdjustment(item, location));

/** Applies the edited quantities of Bazaar's own export as differences, so that the sales since the export are kept. */
function editedDeltas(
  row: ItemFileRow,
  exported: ExportedItem,
  item: ItemRow,
  { job, file, questions }: PlanContext,
): PlannedDeltas {
  const deltas: StockDelta[] = [];
  for (const { location, quantity } of rowQuantities(row)) {
    const [atExport, stock] = [exported.stockAt(location), stockAt(item, location)];
    const edited = quantity - atExport.quantity;
    // An adjustment is a restock, an edit or a transfer. One that equals the edit may be this file, imported before.
    const since = edited === 0 ? 0 : netStockAdjustment(item, location) - atExport.netAdjustment;
    if (since !== 0 && since !== edited)
      return finding.outdatedExport`The stock of ${describeStock(item, location)} was changed since this file was exported: it was adjusted by ${{ since }}, not counting orders. Export again, and repeat the edit.`;
    const applied =
      since === 0
        ? "no"
        : questions.ask(
            "applied",
            { line: row.line, name: item.name, state: adjustmentsOf(item) },
            appliedLabels,
            () => {
              return finding.repeatedEdit`The row changes the stock of ${describeStock(item, location)} by ${{ edited }}, and it was adjusted by just that since the export. Was that this edit, for example in an earlier import?`;
            },
          );
    if (applied === undefined) return undefined;
    const delta = applied === "yes" ? 0 : edited;
    if (delta > 0 && item.committed !== undefined) file.rowWarnings.add(row.line, committedWarning);
    // A user who replaces the stock may have typed in the whole shelf. An unedited cell still has the free units.
    const after = (edited === 0 ? stock.quantity : onHand(stock)) + delta;
    if (replacesStock(job) && after > quantity)
      return finding.countSurplus`${{ item: item.name }} ends with ${{ after }} units where the file has ${{ quantity }}, because only the edits of an export are applied, as differences. If you counted the shelf, empty the quantities that you did not count, and use ${jobRemedy("count")}. Otherwise import without ${without("setStock")}.`;
    deltas.push({ location, delta });
  }
  return deltas;
}
