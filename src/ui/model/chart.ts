/** The geometry of a chart over time: its scale, its lines, and the events that it marks. */
import type { FormattedEvent, Sample } from "./frames.ts";
import { failureEventKinds } from "./recording.ts";

export interface TimeWindow {
  /** The start (`from`) and end (`to`) of the time window, in Unix milliseconds. */
  readonly from: number;
  readonly to: number;
}

export interface ChartMark {
  readonly at: number;
  readonly kind: "fault" | "end" | "leader";
  readonly text: string;
}

const faultEndKinds = new Set([
  "process-ready",
  "process-resumed",
  "links-healed",
  "disk-freed",
  "recovery-finished",
]);

/** Selects the events to mark on a chart: faults, ends of faults, and new leaders. */
export function chartMarks(events: readonly FormattedEvent[]): readonly ChartMark[] {
  return events.flatMap(({ at, kind, tone, process, text }): ChartMark[] => {
    const mark = { at, text: `${process} ${text}` };
    if (failureEventKinds.has(kind)) return [{ ...mark, kind: "fault" }];
    if (faultEndKinds.has(kind)) return [{ ...mark, kind: "end" }];
    return kind === "state-changed" && tone === "good" ? [{ ...mark, kind: "leader" }] : [];
  });
}

export const width = 1_000;
export const height = 100;
/** Two samples are not joined by a line if they are more than this many sampling periods apart. */
const gapThresholdPeriods = 2.5;
export const secondMs = 1_000;

export const timeToX = (at: number, { from, to }: TimeWindow): number => ((at - from) * width) / (to - from);

/** Rounds up to 1, 2 or 5 times a power of ten, for use as the top of the y axis. */
export function niceMax(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 1e-9)));
  const factor = [1, 2, 5, 10].find((each) => each * power >= value) ?? 10;
  return factor * power;
}

export type SampleValueGetter = (sample: Sample) => number | null;

/** Builds the SVG path of a chart's line. The line is interrupted wherever samples are missing. */
export function svgLinePath(
  samples: readonly Sample[],
  value: SampleValueGetter,
  max: number,
  window: TimeWindow,
  everyMs: number = secondMs,
): string {
  let path = "";
  let lastAt = Number.NEGATIVE_INFINITY;
  for (const sample of samples) {
    const y = value(sample);
    if (y === null) {
      lastAt = Number.NEGATIVE_INFINITY;
      continue;
    }
    const isJoined = sample.at - lastAt <= gapThresholdPeriods * everyMs;
    const point = `${timeToX(sample.at, window).toFixed(1)},${(height - (y * height) / max).toFixed(1)}`;
    // Start a new line with a tiny horizontal dash (`h0.1` in SVG path syntax), so that an isolated sample is still
    // visible.
    path += isJoined ? `L${point}` : `M${point}h0.1`;
    lastAt = sample.at;
  }
  return path;
}

/** The latest sample up to time `at` (plus half a period). Undefined if `at` falls in a gap between samples. */
export const sampleAt = (samples: readonly Sample[], at: number, everyMs: number): Sample | undefined =>
  samples.findLast(
    (sample) => sample.at <= at + everyMs / 2 && sample.at > at - gapThresholdPeriods * everyMs,
  );
