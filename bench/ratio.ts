/** Estimates how two systems compare from the ratios of paired rounds. */
import { formatSignificant } from "./numbers.ts";

export interface RatioEstimate {
  /** The geometric mean. Unlike the median, it counts a cost that only some rounds pay. */
  readonly mean: number;
  /** The 95 % confidence interval of the mean. A single round has none. */
  readonly interval?: readonly [low: number, high: number];
}

/** The 97.5th percentile of Student's t. Beyond the table, its expansion in 1 / degrees is within 0.2 %. */
const studentT = (degrees: number): number =>
  [12.706, 4.303, 3.182, 2.776][degrees - 1] ??
  1.96 + 2.372 / degrees + 2.823 / degrees ** 2 + 2.556 / degrees ** 3;

export function estimateRatio(ratios: readonly number[]): RatioEstimate {
  const logs = ratios.map(Math.log);
  const middle = logs.reduce((sum, log) => sum + log, 0) / logs.length;
  if (logs.length < 2) return { mean: Math.exp(middle) };
  const variance = logs.reduce((sum, log) => sum + (log - middle) ** 2, 0) / (logs.length - 1);
  const margin = studentT(logs.length - 1) * Math.sqrt(variance / logs.length);
  return { mean: Math.exp(middle), interval: [Math.exp(middle - margin), Math.exp(middle + margin)] };
}

/** Whether the interval includes 1, so that the rounds do not show which system is faster. */
export const isLevel = ({ interval }: RatioEstimate): boolean =>
  interval !== undefined && interval[0] <= 1 && interval[1] >= 1;

/** Formats the rounds' ratios as "1.30 (1.21–1.40)" or "level: 1.02 (0.950–1.10)". */
export function formatRatio(ratios: readonly number[]): string {
  const estimate = estimateRatio(ratios);
  const [low, high] = estimate.interval?.map(formatSignificant) ?? [];
  return `${isLevel(estimate) ? "level: " : ""}${formatSignificant(estimate.mean)}${low === high ? "" : ` (${low}–${high})`}`;
}
