/**
 * Sorts the findings about one imported file into problems, which stop the import, and warnings, which do not. It
 * counts all findings, but keeps only as many as the HTTP reply lists.
 */
import type { Finding } from "./finding.ts";
import { stopsImport } from "./finding-codes.ts";
import { importLimits } from "./limits.ts";

export class FindingList {
  readonly problems: Finding[] = [];
  readonly warnings: Finding[] = [];
  problemCount = 0;
  warningCount = 0;

  add(found: Finding | undefined): undefined {
    if (found === undefined) return;
    if (stopsImport(found.code)) {
      // An answer about the columns may solve the other problems, so that question comes first.
      this.problems.splice(found.code === "which-columns" ? 0 : this.problemCount, 0, found);
      if (++this.problemCount > importLimits.listLengthMax) this.problems.pop();
    } else if (++this.warningCount <= importLimits.listLengthMax) this.warnings.push(found);
  }

  /** Lists the warnings among these findings before all earlier ones. */
  addUrgent(urgent: readonly Finding[]): void {
    const warnings = urgent.filter(({ code }) => !stopsImport(code));
    for (const found of urgent) if (stopsImport(found.code)) this.add(found);
    this.warningCount += warnings.length;
    this.warnings.unshift(...warnings.slice(0, importLimits.listLengthMax));
    this.warnings.splice(importLimits.listLengthMax);
  }
}
