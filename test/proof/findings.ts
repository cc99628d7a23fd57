/**
 * Collects the results of a proof (a long test on real processes): measured figures, violations, and timing limits that
 * were missed. Ordinary tests check only the violations, because timings depend on the machine.
 */
export interface ProofReport {
  readonly proof: string;
  readonly figures: Readonly<Record<string, number | string>>;
  readonly faults: readonly string[];
  readonly late: readonly string[];
}

export class Findings {
  readonly #proofName: string;
  readonly #figures: Record<string, number | string> = {};
  readonly faults: string[] = [];
  readonly #missedTimeLimits: string[] = [];

  constructor(proof: string) {
    this.#proofName = proof;
  }

  addFigure(name: string, value: number | string): void {
    this.#figures[name] = value;
  }

  addFaultUnless(condition: boolean, fault: string): void {
    if (!condition) this.faults.push(fault);
  }

  /** Records the text as a violation, unless it is empty. */
  addFaultIfAny(fault: string): void {
    if (fault !== "") this.faults.push(fault);
  }

  addMissedTimeLimitUnless(condition: boolean, fault: string): void {
    if (!condition) this.#missedTimeLimits.push(fault);
  }

  get report(): ProofReport {
    return {
      proof: this.#proofName,
      figures: this.#figures,
      faults: this.faults,
      late: this.#missedTimeLimits,
    };
  }
}

/** Rounds a figure to one decimal place for the report. */
export const roundToTenths = (value: number): number => Math.round(value * 10) / 10;

export function formatProofReport({ proof, figures, faults, late }: ProofReport): string {
  const width = Math.max(0, ...Object.keys(figures).map((name) => name.length));
  const lines = Object.entries(figures).map(([name, value]) => `  ${name.padEnd(width)}  ${value}`);
  lines.push(...late.map((what) => `  LATE: ${what}`), ...faults.map((what) => `  FAULT: ${what}`));
  const verdict = faults.length > 0 ? "FAILED" : late.length > 0 ? "correct, but too slow" : "proved";
  return `${proof}: ${verdict}\n${lines.join("\n")}\n`;
}

/** Returns 0 if the proof passed, or 3 if it found a violation or missed a timing limit. */
export function proofExitCode({ faults, late }: ProofReport): 0 | 3 {
  return faults.length + late.length === 0 ? 0 : 3;
}
