/** Sorts the findings of one import into problems and warnings. It counts all, and keeps those that a reply lists. */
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
      if (++this.problemCount <= importLimits.listed) this.problems.push(found);
    } else if (++this.warningCount <= importLimits.listed) this.warnings.push(found);
  }

  /** Like `add`, but lists the warnings among `all` before the earlier ones, because they matter more. */
  addUrgent(all: readonly Finding[]): void {
    const warnings = all.filter(({ code }) => !stopsImport(this.#job, code));
    for (const found of all) if (stopsImport(this.#job, found.code)) this.add(found);
    this.warningCount += warnings.length;
    this.warnings.unshift(...warnings.slice(0, importLimits.listed).map((one) => this.#answerable(one)));
    this.warnings.splice(importLimits.listed);
  }

  /**
   * Adds the question about a column of skus. If it is asked, it replaces the problems, so no item is called unknown
   * before the answer. Otherwise it precedes them, because a program may read the unknown items from that list.
   */
  addSkuColumn(question: Finding): void {
    if (this.problems.every(({ code }) => code !== "unknown-item")) return this.addUrgent([question]);
    const isAsked = stopsImport(this.#job, question.code);
    this.problems.unshift(this.#answerable(question));
    this.problems.splice(isAsked ? 1 : importLimits.listed);
    this.problemCount = isAsked ? 1 : this.problemCount + 1;
  }

  /** Only a request that names its job can send answers. */
  #answerable(found: Finding): Finding {
    return this.#job.isNamed || !found.details.choices ? found : found.with({ choices: [] });
  }
}
