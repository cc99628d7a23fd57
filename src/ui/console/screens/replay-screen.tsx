/** Replays a market's history, with the same cluster diagram as the live view. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { chartMarks } from "../../model/chart.ts";
import { judgeCluster } from "../../model/judge-cluster.ts";
import {
  clusterAfterEvents,
  failureEndKinds,
  failureEventIndexes,
  orderRates,
  type Recording,
} from "../../model/recording.ts";
import type { ViewState } from "../../model/view-state.ts";
import { formatInteger, formatRate, formatTimeOfDay, plural } from "../../shared/format.ts";
import { useAsyncData } from "../../shared/market-data.ts";
import {
  ActionButton,
  EmptyState,
  type ScreenProps,
  Section,
  StaleDataWarning,
} from "../../shared/parts.tsx";
import { saveFile } from "../../shared/save-file.ts";
import { Chart } from "./chart.tsx";
import { ClusterView } from "./cluster-screen.tsx";
import { TiersView } from "./tiers-screen.tsx";
import { eventRows } from "./timeline-screen.tsx";

const shownEventsMax = 60;

const formatDate = (at: number): string => new Date(at).toLocaleDateString("en", { dateStyle: "medium" });

/**
 * Changes whenever the market's state does. It includes the end of the last failure, because a short failure can fall
 * between two statuses, and the logs may have been read during it.
 */
const stateSummary = ({ ended, cluster, events }: ViewState): string =>
  ended
    ? "ended"
    : JSON.stringify([
        cluster && [cluster.leader, judgeCluster(cluster).problems.map(({ title }) => title)],
        events.findLast(({ kind }) => failureEndKinds.has(kind))?.at,
      ]);

/** Charts the order rate over the whole recording, and marks the selected time. */
function OrderRateChart(props: {
  readonly recording: Recording;
  readonly count: Recording["counts"][number];
}): JSX.Element {
  const { recording, count } = props;
  const { at, orders, position } = count;
  const { events } = recording;
  const rates = orderRates(recording);
  const window = { from: events.at(0)?.at ?? 0, to: rates.at(-1)?.at ?? at };
  return (
    <Section title="Orders">
      <p>
        {plural(orders, "order")} until then.
        {orders === 0 ? "" : ` The last one has position ${formatInteger(position)}.`}
      </p>
      <Chart
        title="Orders a second"
        lines={[{ name: "", value: (sample) => sample.ordersPerSecond }]}
        write={formatRate}
        samples={rates}
        everyMs={(recording.orders[1]?.at ?? 0) - (recording.orders[0]?.at ?? 0)}
        marks={chartMarks(events)}
        window={window}
        pointed={at}
      />
    </Section>
  );
}

interface ReplayProps extends ScreenProps {
  readonly recording: Recording;
  /** While the present is shown, this is called whenever the market's state changes. */
  readonly reload?: () => void;
  /** The `stateSummary` from when the first recording was requested. It may have changed before the reply came. */
  readonly firstSummary?: string;
}

export function Replay(props: ReplayProps): JSX.Element {
  const { state, actions, recording, reload, firstSummary } = props;
  const { events } = recording;
  const [chosen, setCount] = useState<number>();
  const count = chosen ?? events.length;
  const isPresent = count >= events.length;
  const liveState = stateSummary(state);
  const shownState = useRef(firstSummary ?? liveState);
  useEffect(() => {
    if (!isPresent || shownState.current === liveState) return;
    shownState.current = liveState;
    setCount(undefined);
    reload?.();
  }, [liveState, isPresent]);
  const current = events[count - 1];
  if (current === undefined) return <EmptyState>The logs have no events.</EmptyState>;
  const failures = failureEventIndexes(events).map((place) => place + 1);
  const before = failures.findLast((place) => place < count);
  const after = failures.find((place) => place > count);
  const counted = recording.counts[count - 1];
  const cluster = clusterAfterEvents(recording, count);
  return (
    <div class="stack">
      <Section title={`${formatDate(current.at)}, ${formatTimeOfDay(current.at)}`}>
        <input
          type="range"
          class="time"
          min={1}
          max={events.length}
          value={count}
          aria-label="Time"
          aria-valuetext={formatTimeOfDay(current.at)}
          onInput={(event) => setCount(event.currentTarget.valueAsNumber)}
        />
        <div class="row">
          {(
            [
              ["Failure before", before],
              ["Next failure", after],
            ] as const
          ).map(([label, place]) => (
            <button
              key={label}
              type="button"
              disabled={place === undefined}
              onClick={(event) => {
                setCount(place);
                // Focus the time slider, so that the arrow keys continue from the clicked time.
                event.currentTarget.closest("section")?.querySelector("input")?.focus();
              }}
            >
              {label}
            </button>
          ))}
          <span class="muted">
            Event {count} of {events.length}. The arrow keys move by one.
          </span>
        </div>
      </Section>
      {counted !== undefined && recording.orders.length > 1 && (
        <OrderRateChart recording={recording} count={counted} />
      )}
      {cluster.engine === "course" && <TiersView cluster={cluster} />}
      <ClusterView
        actions={actions}
        state={{ ...state, rights: { control: false, lab: false } }}
        cluster={cluster}
        isPast
      />
      <Section title="Events until then">
        <ol class="events" tabIndex={0} aria-label="Events, newest first">
          {eventRows(events.slice(Math.max(0, count - shownEventsMax), count).toReversed())}
        </ol>
      </Section>
    </div>
  );
}

export function ReplayScreen(props: ScreenProps): JSX.Element {
  const { actions } = props;
  const [firstSummary] = useState(() => stateSummary(props.state));
  const { data, failure, reload } = useAsyncData(
    "recording",
    async () => (await actions.ask("recording")) as Recording,
  );
  if (data === undefined) return <EmptyState>{failure || "Reading the logs …"}</EmptyState>;
  const save = async (): Promise<void> => {
    const { html } = (await actions.ask("recording-file")) as { readonly html: string };
    saveFile(`bazaar-${data.market}.html`, new Blob([html], { type: "text/html" }));
  };
  return (
    <div class="stack">
      <StaleDataWarning failure={failure} />
      <div class="row">
        <button type="button" onClick={reload}>
          Read the logs again
        </button>
        <ActionButton label="Save as one file" run={save} />
        <span class="muted">
          The file shows this screen anywhere, without Bazaar. It has{" "}
          {data.protocol
            ? "the logged requests, with their items and quantities"
            : "the number of orders, not their contents"}
          .
        </span>
      </div>
      <Replay {...props} recording={data} reload={reload} firstSummary={firstSummary} />
    </div>
  );
}
