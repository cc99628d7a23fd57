/** Moves through a market's past, with the same picture of the cluster as live. */
import { h, type JSX, type TargetedEvent } from "preact";
import { useState } from "preact/hooks";
import { clusterAfter, failuresIn, orderRates, type Recording } from "../../model/recording.ts";
import { Chart, marksOf } from "../../shared/chart.ts";
import { formatInteger, rate, timeOfDay } from "../../shared/format.ts";
import { useLoaded } from "../../shared/market-data.ts";
import { ActionButton, Empty, Outdated, type ScreenProps, Section } from "../../shared/parts.ts";
import { saveFile } from "../../shared/save-file.ts";
import { ClusterView } from "./cluster-screen.ts";
import { eventRows } from "./timeline-screen.ts";

const eventsShown = 60;

const dateOf = (at: number): string => new Date(at).toLocaleDateString("en", { dateStyle: "medium" });

/** The market's orders over the whole time, with the chosen one marked. */
function Orders(props: {
  readonly recording: Recording;
  readonly count: Recording["counts"][number];
}): JSX.Element {
  const { recording, count } = props;
  const { at, orders, position } = count;
  const { events } = recording;
  const rates = orderRates(recording);
  const window = { from: events.at(0)?.at ?? 0, to: rates.at(-1)?.at ?? at };
  return h(
    Section,
    { title: "Orders" },
    h(
      "p",
      null,
      `${formatInteger(orders)} orders until then.${orders === 0 ? "" : ` The last one has position ${formatInteger(position)}.`}`,
    ),
    h(Chart, {
      title: "Orders a second",
      lines: [{ name: "", value: (sample) => sample.ordersPerSecond }],
      write: rate,
      samples: rates,
      everyMs: (recording.orders[1]?.at ?? 0) - (recording.orders[0]?.at ?? 0),
      marks: marksOf(events),
      window,
      pointed: at,
    }),
  );
}

export function Replay(props: ScreenProps & { readonly recording: Recording }): JSX.Element {
  const { state, actions, recording } = props;
  const { events } = recording;
  const [chosen, setCount] = useState<number>();
  const count = chosen ?? events.length;
  const current = events[count - 1];
  if (current === undefined) return h(Empty, null, "The logs have no events.");
  const failures = failuresIn(events).map((place) => place + 1);
  const before = failures.findLast((place) => place < count);
  const after = failures.find((place) => place > count);
  const counted = recording.counts[count - 1];
  const cluster = clusterAfter(recording, count);
  return h(
    "div",
    { class: "stack" },
    h(
      Section,
      { title: `${dateOf(current.at)}, ${timeOfDay(current.at)}` },
      h("input", {
        type: "range",
        class: "time",
        min: 1,
        max: events.length,
        value: count,
        "aria-label": "Time",
        "aria-valuetext": timeOfDay(current.at),
        onInput: (event) => setCount(event.currentTarget.valueAsNumber),
      }),
      h(
        "div",
        { class: "row" },
        (
          [
            ["Failure before", before],
            ["Next failure", after],
          ] as const
        ).map(([label, place]) =>
          h(
            "button",
            {
              key: label,
              type: "button",
              disabled: place === undefined,
              onClick: (event: TargetedEvent<HTMLButtonElement>) => {
                setCount(place);
                // The arrow keys go on from there.
                event.currentTarget.closest("section")?.querySelector("input")?.focus();
              },
            },
            label,
          ),
        ),
        h("span", { class: "muted" }, `Event ${count} of ${events.length}. The arrow keys move by one.`),
      ),
    ),
    counted !== undefined && recording.orders.length > 1 && h(Orders, { recording, count: counted }),
    h(ClusterView, {
      actions,
      state: { ...state, rights: { control: false, lab: false } },
      cluster,
      isPast: true,
    }),
    h(
      Section,
      { title: "Events until then" },
      h(
        "ol",
        { class: "events", tabIndex: 0, "aria-label": "Events, newest first" },
        eventRows(events.slice(Math.max(0, count - eventsShown), count).toReversed()),
      ),
    ),
  );
}

export function ReplayScreen(props: ScreenProps): JSX.Element {
  const { actions } = props;
  const { data, failure, reload } = useLoaded(
    "recording",
    async () => (await actions.ask("recording")) as Recording,
  );
  if (data === undefined) return h(Empty, null, failure || "Reading the logs …");
  const save = async (): Promise<void> => {
    const { html } = (await actions.ask("recording-file")) as { readonly html: string };
    saveFile(`bazaar-${data.market}.html`, new Blob([html], { type: "text/html" }));
  };
  return h(
    "div",
    { class: "stack" },
    h(Outdated, { failure }),
    h(
      "div",
      { class: "row" },
      h("button", { type: "button", onClick: reload }, "Read the logs again"),
      h(ActionButton, { label: "Save as one file", run: save }),
      h(
        "span",
        { class: "muted" },
        "The file shows this screen anywhere, without Bazaar. It has the number of orders, not their contents.",
      ),
    ),
    h(Replay, { ...props, recording: data }),
  );
}
