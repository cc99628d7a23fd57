/** The geometry of a chart over time: its scale, its lines, and the events that it marks. */
import type { Sample, ShownEvent } from "./frames.ts";
import { failureKinds } from "./recording.ts";

export interface Window {
  /** Unix milliseconds. */
  readonly from: number;
  readonly to: number;
}

export interface Mark {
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

/** The events that explain a change of the curves. */
export function marksOf(events: readonly ShownEvent[]): readonly Mark[] {
  return events.flatMap(({ at, kind, tone, process, text }): Mark[] => {
    const mark = { at, text: `${process} ${text}` };
    if (failureKinds.has(kind)) return [{ ...mark, kind: "fault" }];
    if (faultEndKinds.has(kind)) return [{ ...mark, kind: "end" }];
    return kind === "state-changed" && tone === "good" ? [{ ...mark, kind: "leader" }] : [];
  });
}

export const width = 1_000;
export const height = 100;
/** A gap of more than this many periods interrupts the line. */
const gapPeriods = 2.5;
export const secondMs = 1_000;

export const xOf = (at: number, { from, to }: Window): number => ((at - from) * width) / (to - from);

/** The next of 1, 2, 5, 10, … that is not below the value. */
export function niceMax(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 1e-9)));
  const factor = [1, 2, 5, 10].find((each) => each * power >= value) ?? 10;
  return factor * power;
}

export type Value = (sample: Sample) => number | null;

/** The path of an SVG: a new part begins after each hole. */
export function pathOf(
  samples: readonly Sample[],
  value: Value,
  max: number,
  window: Window,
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
    const isJoined = sample.at - lastAt <= gapPeriods * everyMs;
    const point = `${xOf(sample.at, window).toFixed(1)},${(height - (y * height) / max).toFixed(1)}`;
    // A single measurement between two holes is drawn as a short line.
    path += isJoined ? `L${point}` : `M${point}h0.1`;
    lastAt = sample.at;
  }
  return path;
}

/** The last measurement up to this time. */
export const sampleAt = (samples: readonly Sample[], at: number, everyMs: number): Sample | undefined =>
  samples.findLast((sample) => sample.at <= at + everyMs / 2 && sample.at > at - gapPeriods * everyMs);
