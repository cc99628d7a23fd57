/** A line chart over time. Missing measurements leave gaps in the line. All charts of a screen share one time axis. */

import type { JSX } from "preact";
import {
  type ChartMark,
  height,
  niceMax,
  type SampleValueGetter,
  sampleAt,
  secondMs,
  svgLinePath,
  type TimeWindow,
  timeToX,
  width,
} from "../../model/chart.ts";
import type { Sample } from "../../model/frames.ts";

export interface ChartProps {
  readonly title: string;
  readonly lines: readonly { readonly name: string; readonly value: SampleValueGetter }[];
  readonly write: (value: number) => string;
  readonly samples: readonly Sample[];
  /** The time between two samples. The default is a second. */
  readonly everyMs?: number;
  readonly marks: readonly ChartMark[];
  readonly window: TimeWindow;
  /** The point on the time axis that the mouse or keyboard has selected, in Unix milliseconds. */
  readonly pointed: number | undefined;
}

export function Chart(props: ChartProps): JSX.Element {
  const { title, lines, write, samples, everyMs = secondMs, marks, window, pointed } = props;
  const values = lines.flatMap(({ value }) => samples.map((sample) => value(sample) ?? 0));
  const max = niceMax(Math.max(...values, 0.1));
  const shown = pointed === undefined ? samples.at(-1) : sampleAt(samples, pointed, everyMs);
  const read = (value: SampleValueGetter): string => {
    const known = shown === undefined ? null : value(shown);
    return known === null ? "–" : write(known);
  };
  const readings = lines.map(({ name, value }) => `${name} ${read(value)}`.trim());
  return (
    <figure class="chart">
      <figcaption>
        <b>{title}</b>
        {lines.map(({ name }, i) => (
          <span key={name} class={`key line-${i}`}>
            {readings[i]}
          </span>
        ))}
      </figcaption>
      <div class="plot">
        <span class="top">{write(max)}</span>
        <svg
          viewBox={`0 0 ${width} ${height}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`${title}: ${readings.join(", ")}`}
        >
          {marks.map(({ at, kind, text }) => (
            <path
              key={at + text}
              class={`mark ${kind}`}
              d={`M${timeToX(at, window).toFixed(1)},0V${height}`}
            />
          ))}
          {lines.map(({ name, value }, i) => (
            <path
              key={name}
              class={`curve line-${i}`}
              d={svgLinePath(samples, value, max, window, everyMs)}
            />
          ))}
          {pointed !== undefined && (
            <path class="pointed" d={`M${timeToX(pointed, window).toFixed(1)},0V${height}`} />
          )}
        </svg>
      </div>
    </figure>
  );
}
