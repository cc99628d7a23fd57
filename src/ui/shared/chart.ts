/** A line over time. Missing measurements are holes in the line. All charts of a screen share one time axis. */
import { h, type JSX } from "preact";
import type { Sample, ShownEvent } from "../model/frames.ts";
import { failureKinds } from "../model/recording.ts";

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

const ends = new Set(["process-ready", "process-resumed", "links-healed", "disk-freed", "recovery-finished"]);

/** The events that explain a change of the curves. */
export function marksOf(events: readonly ShownEvent[]): readonly Mark[] {
  return events.flatMap(({ at, kind, tone, process, text }): Mark[] => {
    const mark = { at, text: `${process} ${text}` };
    if (failureKinds.has(kind)) return [{ ...mark, kind: "fault" }];
    if (ends.has(kind)) return [{ ...mark, kind: "end" }];
    return kind === "state-changed" && tone === "good" ? [{ ...mark, kind: "leader" }] : [];
  });
}

const width = 1_000;
const height = 100;
/** After a longer break than this many periods the line has a hole. */
const holePeriods = 2.5;
const secondMs = 1_000;

const xOf = (at: number, { from, to }: Window): number => ((at - from) * width) / (to - from);

/** The next of 1, 2, 5, 10, … that is not below the value. */
export function niceMax(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 1e-9)));
  const factor = [1, 2, 5, 10].find((each) => each * power >= value) ?? 10;
  return factor * power;
}

type Value = (sample: Sample) => number | null;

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
    const isJoined = sample.at - lastAt <= holePeriods * everyMs;
    const point = `${xOf(sample.at, window).toFixed(1)},${(height - (y * height) / max).toFixed(1)}`;
    // A single measurement between two holes is drawn as a short line.
    path += isJoined ? `L${point}` : `M${point}h0.1`;
    lastAt = sample.at;
  }
  return path;
}

export interface ChartProps {
  readonly title: string;
  readonly lines: readonly { readonly name: string; readonly value: Value }[];
  readonly write: (value: number) => string;
  readonly samples: readonly Sample[];
  /** The time between two samples. The default is a second. */
  readonly everyMs?: number;
  readonly marks: readonly Mark[];
  readonly window: Window;
  /** The time that the reader points at. */
  readonly pointed: number | undefined;
}

/** The last measurement up to this time. */
const sampleAt = (samples: readonly Sample[], at: number, everyMs: number): Sample | undefined =>
  samples.findLast((sample) => sample.at <= at + everyMs / 2 && sample.at > at - holePeriods * everyMs);

export function Chart(props: ChartProps): JSX.Element {
  const { title, lines, write, samples, everyMs = secondMs, marks, window, pointed } = props;
  const values = lines.flatMap(({ value }) => samples.map((sample) => value(sample) ?? 0));
  const max = niceMax(Math.max(...values, 0.1));
  const shown = pointed === undefined ? samples.at(-1) : sampleAt(samples, pointed, everyMs);
  const read = (value: Value): string => {
    const known = shown === undefined ? null : value(shown);
    return known === null ? "–" : write(known);
  };
  const readings = lines.map(({ name, value }) => `${name} ${read(value)}`.trim());
  return h(
    "figure",
    { class: "chart" },
    h(
      "figcaption",
      null,
      h("b", null, title),
      lines.map(({ name }, i) => h("span", { key: name, class: `key line-${i}` }, readings[i])),
    ),
    h(
      "div",
      { class: "plot" },
      h("span", { class: "top" }, write(max)),
      h(
        "svg",
        {
          viewBox: `0 0 ${width} ${height}`,
          preserveAspectRatio: "none",
          role: "img",
          "aria-label": `${title}: ${readings.join(", ")}`,
        },
        marks.map(({ at, kind, text }) =>
          h("path", {
            key: at + text,
            class: `mark ${kind}`,
            d: `M${xOf(at, window).toFixed(1)},0V${height}`,
          }),
        ),
        lines.map(({ name, value }, i) =>
          h("path", { key: name, class: `curve line-${i}`, d: pathOf(samples, value, max, window, everyMs) }),
        ),
        pointed !== undefined &&
          h("path", { class: "pointed", d: `M${xOf(pointed, window).toFixed(1)},0V${height}` }),
      ),
    ),
  );
}
