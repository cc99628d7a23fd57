/** Collects the findings about one imported file. A warning that many rows share is reported once, with their lines. */
import { Finding, phrase } from "./finding.ts";
import { stopsImport } from "./finding-codes.ts";
import { importLimits } from "./limits.ts";

/** Problems stop the import, and warnings do not. All are counted, but only as many are kept as a reply lists. */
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

/** Records a warning about the row that is being read. Equal warnings of several rows are reported together. */
export type AddRowWarning = (warning: Finding) => void;

const listedLinesMax = 10;

export class WarningCollector {
  /** `lines` has only the first few of the `count` lines. */
  readonly #byMessage = new Map<string, { warning: Finding; lines: number[]; count: number; last: number }>();

  add(line: number, warning: Finding): void {
    const cause = this.#byMessage.get(warning.words.message) ?? { warning, lines: [], count: 0, last: 0 };
    this.#byMessage.set(warning.words.message, cause);
    if (line !== cause.last && ++cause.count <= listedLinesMax) cause.lines.push(line);
    cause.last = line;
  }

  warnings(): readonly Finding[] {
    return Array.from(this.#byMessage.values(), ({ warning, lines, count }) => {
      if (count < 2) return warning.at(lines[0]);
      const more = count > listedLinesMax ? ` and ${count - listedLinesMax} more` : "";
      const others = phrase`${count === 2 ? "line" : "lines"} ${lines.slice(1).join(", ")}${more}`;
      const list = { ...others, facts: { lines: lines.map(String) } };
      return new Finding(warning.code, phrase`${warning.words} Also in ${list}.`, { line: lines[0] });
    });
  }
}
