/** Chooses how a row finds its item (by its labels, its source, its options, or its sku and name), and compares the two. */

import type { ItemSource } from "../../../features/imports/sources.ts";
import type { ItemId } from "../../../lib/units.ts";
import { isRetired } from "../../../market/items/item-table.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { FindingList } from "../findings/finding-list.ts";
import { isStockJob } from "../findings/job.ts";
import type { ItemFileRow, TableVariant } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { ItemConflict } from "../match/item-conflicts.ts";
import { describeItemConflict, findItemConflict, matchByLabels } from "../match/item-conflicts.ts";
import type { MarketLookup } from "../match/market-lookup.ts";
import { RowQuestions } from "../match/row-questions.ts";
import type { CandidateItems } from "../match/source-lookup.ts";
import { SourceMatcher } from "../match/source-matcher.ts";
import { TableMatcher } from "../match/table-matcher.ts";
import type { ComparisonOptions, RowComparison } from "./item-comparison.ts";
import { compareMatchedRow, compareRow, skippedRow } from "./item-comparison.ts";

export interface ComparedRow {
  readonly compared: RowComparison;
  /** The item's identity in the exporting system, if it has to be stored. */
  readonly source?: ItemSource | undefined;
}

export class RowComparer {
  readonly sourceMatcher: SourceMatcher;
  readonly rowQuestions: RowQuestions;
  readonly itemConflicts: ItemConflict[] = [];
  /** Problems about new rows that may duplicate an item, by that item's id. One is void if the file lists the item too. */
  readonly possibleDuplicates = new Map<ItemId, Finding>();
  readonly #tableMatcher = new TableMatcher();
  readonly #file: ItemFile;
  readonly #options: ComparisonOptions;
  readonly #findings: FindingList;
  readonly #storesSources: boolean;

  constructor(file: ItemFile, options: ComparisonOptions, findings: FindingList, market: MarketLookup) {
    this.#file = file;
    this.#options = options;
    this.#findings = findings;
    this.#storesSources = market.sources !== undefined;
    this.sourceMatcher = new SourceMatcher(file);
    this.rowQuestions = new RowQuestions(options.job);
  }

  /** Returns `undefined` for a row that is put aside, for a question or until all other rows are matched. */
  compare(row: ItemFileRow, found: CandidateItems): ComparedRow | Finding | undefined {
    const { line } = row;
    const options = this.#options;
    const { job } = options;
    const byOptions = this.rowQuestions.checkOptions(row, found);
    if (byOptions !== undefined) {
      const { sku: _sku, product: _product, options: _options, ...values } = row;
      return { compared: compareMatchedRow(isStockJob(job) ? { line } : values, byOptions, options) };
    }
    const labeled = isStockJob(job) && matchByLabels(row, found.items, job.answers.get("item"));
    if (labeled && "items" in labeled) return void this.itemConflicts.push(labeled);
    if (labeled) return { compared: compareMatchedRow({ line }, labeled, options) };
    const conflict = !job.isNamed && findItemConflict(row, found.items);
    if (conflict)
      this.#findings.add(
        finding.itemConflict`${describeItemConflict(conflict)} The import gives its units to the first. If that is wrong, correct the stock of both.`.at(
          line,
        ),
      );
    const corrected = options.recognized?.get(line);
    if (row.source !== undefined && this.#storesSources) {
      const match = this.sourceMatcher.match(row, row.source, found);
      if (match === undefined || match instanceof Finding) return match;
      return {
        compared: compareMatchedRow(match.row, match.item ?? corrected?.item, options),
        source: match.source,
      };
    }
    if (corrected !== undefined) {
      const renamed = corrected.options ? { ...row, options: corrected.options } : row;
      return { compared: compareMatchedRow(renamed, corrected.item, options) };
    }
    if (row.variant !== undefined) return this.#compareVariant(row, row.variant, found);
    const names = [row.coded, row.otherName === undefined ? undefined : { name: row.otherName }];
    const known = names.find((one) => one && found.items.withName(one.name));
    const compared = compareRow({ ...row, ...known }, found.items, options);
    const base = row.baseName === undefined ? undefined : found.items.withName(row.baseName);
    if (isAdded(compared) && base && base.sku === undefined) this.#notePossibleDuplicate(line, base);
    return { compared };
  }

  #compareVariant(row: ItemFileRow, variant: TableVariant, found: CandidateItems): ComparedRow | Finding {
    const match = this.#tableMatcher.match(row, variant, found);
    if (match instanceof Finding) return match;
    if (match === undefined) return { compared: skippedRow("it is a product, whose variants are the items") };
    const { source, note, rivals = [] } = match;
    const compared = compareRow(match.row, found.items, this.#options);
    if (isAdded(compared)) for (const item of rivals) this.#notePossibleDuplicate(row.line, item);
    if (note && "links" in compared && compared.kind !== "unchanged") this.#file.notes.add(row.line, note);
    return { compared, source: this.#storesSources ? source : undefined };
  }

  #notePossibleDuplicate(line: number, item: ItemRow): void {
    if (isRetired(item)) return;
    const problem =
      finding.ambiguousItem`This row may duplicate the existing item ${{ item: item.name }}, so its units may count twice: the file lists that name with several skus or options, or with other options than before. If a row is about that item, give the row and the item the same sku. Otherwise add that item's row to the file, or retire it.`.at(
        line,
      );
    this.possibleDuplicates.set(item.id, problem);
  }
}

const isAdded = (compared: RowComparison): boolean => "kind" in compared && compared.kind === "added";
