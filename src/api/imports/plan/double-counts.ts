/**
 * Notices when an import would count the same units twice, because the file puts them at another location than the
 * market does. Say the market has 5 mugs at the location `north`. Each of these files would leave it with 10:
 *
 *   the file says                     the case             detected by
 *   5 mugs at `Warehouse North`       a renamed location   `RenamedLocationDetector`
 *   5 mugs counted, with no location  a surplus            `countSurplusQuestion`
 *
 * In the second file, the mugs go to the location `default`. Either file may also be right, so the import stops and
 * asks the user. `DoubleCountDetector` runs both checks on the rows, and reports their findings after the last row.
 * `renamedHeadingProblem` is a separate check for the market's own export, where a renamed location is refused.
 */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { FindingList } from "../findings/finding-list.ts";
import { type Job, replacesStock } from "../findings/job.ts";
import { importLimits } from "../findings/limits.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { ImportLocations } from "../match/import-locations.ts";
import { binsAdvice, needsBinsAdvice } from "../match/row-locations.ts";
import type { ExistingItemDifference } from "./comparison.ts";
import { countSurplusQuestion } from "./count-surplus.ts";
import { RenamedLocationDetector } from "./renamed-locations.ts";

/** Call `checkRow` for each row of an existing item, and then call `report` once. */
export class DoubleCountDetector {
  /** The locations that may be renamed ones, except those that the user has confirmed. Set by `report`. */
  doubtfulLocations: readonly string[] = [];
  readonly #file: ItemFile;
  readonly #job: Job;
  readonly #locations: ImportLocations;
  readonly #renamedLocations: RenamedLocationDetector;
  readonly #surplusQuestions: Finding[] = [];

  constructor(file: ItemFile, job: Job, locations: ImportLocations) {
    this.#file = file;
    this.#job = job;
    this.#locations = locations;
    this.#renamedLocations = new RenamedLocationDetector(file, locations.added);
  }

  /** Runs both checks on a row. `edit` is the change that the row makes to the existing `item`. */
  checkRow(row: ItemFileRow, { item, edit }: ExistingItemDifference): void {
    this.#renamedLocations.recordIfDoubtful(row, item, edit);
    if (!replacesStock(this.#job)) return;
    const question = countSurplusQuestion(row, item, edit, this.#isDefaultLocationIntended());
    if (question === undefined) return;
    // Questions beyond the limit are counted but never shown. To save memory, they all share one object.
    const firstBeyondLimit = this.#surplusQuestions[importLimits.listLengthMax];
    this.#surplusQuestions.push(firstBeyondLimit ?? question.at(row.line));
  }

  /** Adds the findings of both checks to `findings`. */
  report(findings: FindingList): void {
    const renamed = this.#renamedLocations.openDoubts((name) => this.#locations.isConfirmedTarget(name));
    this.doubtfulLocations = renamed.locations;
    for (const found of [this.#shelfHint(), ...renamed.findings, ...this.#surplusQuestions])
      findings.add(found);
  }

  /** Whether a quantity without a location is known to mean `default`, so that the user need not be asked. */
  #isDefaultLocationIntended(): boolean {
    // Next to a column such as `quantity @ north`, a plain `quantity` can only mean `default`.
    if (this.#file.perLocationColumns.length > 0) return true;
    return this.#locations.isConfirmedTarget(defaultLocation);
  }

  /**
   * A seemingly renamed location may really be a shelf (a *bin*), such as `A3`. Only `job=count` adds up an item's
   * shelves. So this hint recommends that job to a user who has sent `setStock` instead, and is about to add `A3`.
   */
  #shelfHint(): Finding | undefined {
    if (!needsBinsAdvice(this.#job, this.#file)) return undefined;
    const added = this.#locations.added.find(({ name }) => this.doubtfulLocations.includes(name));
    if (!added) return undefined;
    return finding.renamedLocation`This import would add ${{ location: added.name }} as a location, beside the stock that the items have. ${binsAdvice}`;
  }
}

/**
 * Refuses a row of this market's own export if the user seems to have renamed a heading, say `quantity @ north` to
 * `quantity @ depot`. The signs are that the file adds a location, and that the row omits one which had units.
 */
export function renamedHeadingProblem(
  row: ItemFileRow,
  locations: ImportLocations,
  marketId: string,
): Finding | undefined {
  const [added] = locations.added;
  if (!added || !row.exported?.isFrom(marketId)) return undefined;
  const listedLocations = rowQuantities(row).map(({ location }) => location);
  if (!row.exported.hadUnitsBesides(listedLocations)) return undefined;
  return finding.invalidLocation`The file adds the location ${{ location: added.name }}, and omits the quantity of a location that was exported, so units may count twice. If you renamed a location's heading, restore it: locations cannot be renamed. To move units, edit the columns of both locations.`;
}
