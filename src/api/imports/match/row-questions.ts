/**
 * Checks each imported row against the market's item that it refers to, and collects two questions for the user:
 * - The row's unit of measure, such as `kg`, differs from the item's. Are the quantities single pieces?
 * - The row's options contradict its sku, such as size L with the sku of size M. Do the options or the sku decide?
 *
 * Each question is asked once for the whole file, and points to the first row that raised it.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { type Job, unanswered } from "../findings/job.ts";
import { type ItemFileRow, optionsLabel } from "../interpret/columns/item-row.ts";
import type { CandidateItems } from "./candidate-items.ts";
import { hasOptionsOf, isSameName, productNameOf, statedOptionsOf } from "./item-likeness.ts";

/** The most units of measure that the question lists. */
const listedUnitsMax = 10;

export class RowQuestions {
  readonly #job: Job;
  /** The rows' units of measure that differ from those of their items. */
  readonly #otherUnits = new Set<string>();
  /** The line of the first row with one of the `#otherUnits`. */
  #otherUnitLine: number | undefined;
  #variantQuestion: Finding | undefined;
  /** Keyed by item id: the options of the first row that has the item's sku, but other options than the item. */
  readonly #optionsByItem = new Map<number, string>();

  constructor(job: Job) {
    this.#job = job;
  }

  checkUnit({ line, unitOfMeasure: unit }: ItemFileRow, item: ItemRow): void {
    if (unit === undefined || isSameName(unit, item.terms?.unit)) return;
    this.#otherUnitLine ??= line;
    if (this.#otherUnits.size < listedUnitsMax) this.#otherUnits.add(unit);
  }

  /**
   * Handles a row whose options contradict its sku. If the user has answered that the options decide, and exactly one
   * variant of the product has the row's options, returns that variant. In all other cases it returns `undefined`, and
   * may record a question. `candidates` are the existing items that the row may refer to.
   */
  chooseVariantOrAsk(row: ItemFileRow, candidates: CandidateItems): ItemRow | undefined {
    // The row's option values as one text, such as `L / red`.
    const options = optionsLabel(statedOptionsOf(row));
    if (options === "") return undefined;
    const item = candidates.withSku(row.sku ?? "");
    const answer = this.#job.answers.get("variant");
    if (item === undefined || answer === "sku") return undefined;
    const product = productNameOf(item);
    const optionsAgreeWithSku = product !== undefined && hasOptionsOf(row, item);
    if (optionsAgreeWithSku) return undefined;

    // `item` is what the row's sku means, and `variant` is what the row's options mean.
    const variantsOfProduct = product ? candidates.variantsOf(product) : [];
    const [variant, secondVariant] = variantsOfProduct.filter((one) => hasOptionsOf(row, one));
    const isVariantUnique = variant !== undefined && secondVariant === undefined;
    if (isVariantUnique && answer === "options") return variant;

    // Options that match no variant are usually harmless, because a supplier may write `Medium` for the market's `M`.
    // They are a conflict only if two rows with the same sku disagree, such as `Medium` and `Large`.
    const earlierOptions = this.#optionsByItem.get(item.id) ?? options;
    this.#optionsByItem.set(item.id, earlierOptions);
    const isHarmless = variant === undefined && isSameName(earlierOptions, options);
    if (isHarmless) return undefined;

    const sentenceEnd = variant
      ? phrase`mean ${{ otherItem: variant.name }}`
      : phrase`differ from its earlier row's ${{ earlier: earlierOptions }}`;
    const conflict = phrase`The sku ${{ sku: row.sku }} belongs to ${{ item: item.name }}, but the row's options ${{ options }} ${sentenceEnd}.`;
    const choices = [{ answer: "variant=sku", label: "The sku decides" }];
    if (isVariantUnique) choices.push({ answer: "variant=options", label: "The options decide" });
    this.#variantQuestion ??=
      finding.variantConflict`${conflict} Correct the file, or choose what decides in all such rows.`.with({
        line: row.line,
        choices,
      });
    return undefined;
  }

  /** Returns the questions that the user has not answered yet. Call it after the last row. */
  questions(): Finding[] {
    const doubt = phrase`The file has units that may not be single pieces: ${{ units: [...this.#otherUnits] }}.`;
    const unitQuestion =
      finding.unknownUnit`${doubt} If you sell their contents singly, write the single units in all such rows. Or are the quantities right as they are?`
        .at(this.#otherUnitLine)
        .with({
          choices: [{ answer: "unit=confirm", label: "Yes, read them as they are" }],
        });
    return unanswered(this.#job, [
      this.#variantQuestion,
      this.#otherUnits.size > 0 ? unitQuestion : undefined,
    ]);
  }
}
