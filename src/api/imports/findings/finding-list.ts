/**
 * Sorts the findings about one imported file into problems, which stop the import, and warnings, which do not. It
 * counts all findings, but keeps only as many as the HTTP reply lists.
 *
 * The request's `Job` (what the file is for, such as a delivery) decides which findings stop the import. A *question*
 * is a finding with `choices` for the user to answer. It becomes a problem or a warning like any other finding, with
 * the one exception in `addSkuColumnQuestion`.
 */
import type { Finding } from "./finding.ts";
import { type Job, stopsImport } from "./job.ts";
import { importLimits } from "./limits.ts";

export class FindingList {
  readonly problems: Finding[] = [];
  readonly warnings: Finding[] = [];
  problemCount = 0;
  warningCount = 0;
  readonly #job: Job;

  constructor(job: Job) {
    this.#job = job;
  }

  add(found: Finding | undefined): undefined {
    if (found === undefined) return;
    if (stopsImport(this.#job, found.code)) {
      if (++this.problemCount <= importLimits.listLengthMax) this.problems.push(found);
    } else if (++this.warningCount <= importLimits.listLengthMax) this.warnings.push(found);
  }

  /**
   * Adds findings that matter more than the earlier ones. Problems are added as by `add`. Warnings are listed before
   * the earlier warnings, and lose any choices that the request cannot answer.
   */
  addUrgent(urgent: readonly Finding[]): void {
    const warnings = urgent.filter(({ code }) => !stopsImport(this.#job, code));
    for (const found of urgent) if (stopsImport(this.#job, found.code)) this.add(found);
    this.warningCount += warnings.length;
    this.warnings.unshift(
      ...warnings.slice(0, importLimits.listLengthMax).map((one) => this.#withUsableChoices(one)),
    );
    this.warnings.splice(importLimits.listLengthMax);
  }

  /**
   * Adds the question whether another column holds the skus. A wrong sku column would explain unknown items. So if the
   * problems include an unknown item, the question becomes the first problem:
   * - A question that stops the import replaces all other problems.
   * - A question that would only be a warning keeps the other problems, because a client that cannot answer may rely on
   *   the list of unknown items.
   */
  addSkuColumnQuestion(question: Finding): void {
    const hasUnknownItems = this.problems.some(({ code }) => code === "unknown-item");
    if (!hasUnknownItems) return this.addUrgent([question]);
    const replacesProblems = stopsImport(this.#job, question.code);
    this.problems.unshift(this.#withUsableChoices(question));
    this.problems.splice(replacesProblems ? 1 : importLimits.listLengthMax);
    this.problemCount = replacesProblems ? 1 : this.problemCount + 1;
  }

  /** Removes a question's choices if the request lacks the parameter `job`, because it then cannot send answers. */
  #withUsableChoices(found: Finding): Finding {
    return this.#job.canAnswer || !found.details.choices ? found : found.with({ choices: [] });
  }
}
