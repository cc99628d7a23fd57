/**
 * Charts of orders per second, latency, and the longest pause between orders, with faults marked on a shared time axis.
 * Hovering over one chart freezes all three, so that nothing moves while the user reads it.
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type ChartMark, chartMarks, type TimeWindow } from "../../model/chart.ts";
import type { FormattedEvent, Sample } from "../../model/frames.ts";
import type { ViewState } from "../../model/view-state.ts";
import { formatDuration, formatRate, formatTimeOfDay } from "../../shared/format.ts";
import { Section, Select } from "../../shared/parts.tsx";
import { Chart } from "./chart.tsx";

const timeSpanOptions = [
  ["60", "1 minute"],
  ["300", "5 minutes"],
  ["600", "10 minutes"],
] as const;

const markLegendLabels = { fault: "fault", end: "healed", leader: "new leader" } as const;
/** An event's label is shown when the pointer is this close to its mark, as a fraction of the chart's width. */
const markLabelDistance = 0.012;
const arrowKeyStepMs = 1_000;

interface PausedChartData {
  readonly samples: readonly Sample[];
  readonly events: readonly FormattedEvent[];
  readonly to: number;
}

export function Charts({ state }: { readonly state: ViewState }): JSX.Element {
  const [seconds, setSeconds] = useState<number>(60);
  const [frozen, setFrozen] = useState<PausedChartData>();
  const [pointed, setPointed] = useState<number>();
  const now: PausedChartData = {
    samples: state.samples,
    events: state.events,
    to: state.samples.at(-1)?.at ?? state.at,
  };
  const { samples: all, events, to } = frozen ?? now;
  const window: TimeWindow = { from: to - seconds * 1_000, to };
  const isInside = ({ at }: { readonly at: number }): boolean => at >= window.from && at <= window.to;
  const samples = all.filter(isInside);
  const marks = chartMarks(events.filter(isInside));
  const point = (at: number | undefined): void => {
    setPointed(at);
    if (at === undefined) setFrozen(undefined);
    else if (frozen === undefined) setFrozen(now);
  };
  const onPointer = (event: PointerEvent): void => {
    const plot = (event.currentTarget as HTMLElement).querySelector(".plot")?.getBoundingClientRect();
    if (plot === undefined || plot.width === 0) return;
    const share = Math.min(1, Math.max(0, (event.clientX - plot.left) / plot.width));
    point(window.from + share * (to - window.from));
  };
  const onKey = (event: KeyboardEvent): void => {
    const steps = { ArrowLeft: -arrowKeyStepMs, ArrowRight: arrowKeyStepMs }[event.key];
    if (event.key === "Escape") point(undefined);
    if (steps === undefined) return;
    event.preventDefault();
    point(Math.min(to, Math.max(window.from, (pointed ?? to) + steps)));
  };
  const near = marks.filter(
    ({ at }) => pointed !== undefined && Math.abs(at - pointed) < seconds * 1_000 * markLabelDistance,
  );
  // The published protocols report neither latencies nor the times of their orders.
  const hasTimes = state.cluster?.engine !== "course";
  const common = { samples, marks, window, pointed };
  return (
    <Section
      title="Orders over time"
      aside={
        <Select
          label="Show"
          value={String(seconds)}
          options={timeSpanOptions}
          choose={(value) => setSeconds(Number(value))}
        />
      }
    >
      <div
        class="charts"
        tabIndex={0}
        role="group"
        aria-label="Charts. The arrow keys choose a time, Escape goes on."
        onPointerMove={onPointer}
        onPointerLeave={() => point(undefined)}
        onKeyDown={onKey}
        onBlur={() => point(undefined)}
      >
        <Chart
          {...common}
          title="Orders a second"
          lines={[{ name: "", value: (sample) => sample.ordersPerSecond }]}
          write={formatRate}
        />
        {hasTimes && (
          <>
            <Chart
              {...common}
              title="Clients wait"
              lines={[
                { name: "half of them up to", value: (sample) => sample.p50Ms },
                { name: "99 % up to", value: (sample) => sample.p99Ms },
              ]}
              write={formatDuration}
            />
            <Chart
              {...common}
              title="Longest time without a new order"
              lines={[{ name: "", value: (sample) => sample.gapMs }]}
              write={formatDuration}
            />
          </>
        )}
        <div class="axis">
          <span>{formatTimeOfDay(window.from, false)}</span>
          <output>
            {pointed === undefined
              ? ""
              : [formatTimeOfDay(pointed, false), ...near.map(({ text }) => text)].join(" · ")}
          </output>
          <span>{formatTimeOfDay(window.to, false)}</span>
        </div>
      </div>
      <p class="muted legend">
        {(["fault", "leader", "end"] as const satisfies readonly ChartMark["kind"][])
          .filter((kind) => kind !== "leader" || !state.cluster?.isLeaderless)
          .map((kind) => (
            <span key={kind} class={`key mark-${kind}`}>
              {markLegendLabels[kind]}
            </span>
          ))}
        {hasTimes && "Gaps are known only while orders arrive steadily."}
      </p>
    </Section>
  );
}
