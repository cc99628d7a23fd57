/** What `watch` tells, newest first, with filters. It stands still while somebody reads further down. */
import { h, type JSX } from "preact";
import { useState } from "preact/hooks";
import type { ShownEvent } from "../../model/frames.ts";
import { plural, timeOfDay } from "../../shared/format.ts";
import { Empty, type ScreenProps, Section, Select } from "../../shared/parts.ts";
import { Charts } from "./charts.ts";

const shownMax = 400;
/** A list that is scrolled by less than this still shows its newest events. */
const atTopPixels = 8;

/** The items of a list of events. */
export function eventRows(events: readonly ShownEvent[]): readonly JSX.Element[] {
  return events.map(({ at, process, tone, text }) =>
    h(
      "li",
      { key: `${at} ${process} ${text}`, class: `event ${tone}` },
      h("time", null, timeOfDay(at)),
      h("b", null, process),
      h("span", null, text),
    ),
  );
}

export function TimelineScreen({ state }: ScreenProps): JSX.Element {
  const [hidden, setHidden] = useState<ReadonlySet<string>>(new Set());
  const [process, setProcess] = useState("");
  const [readUntil, setReadUntil] = useState<number>();
  const matching = state.events.filter(
    (event) => !hidden.has(event.topic) && (process === "" || event.process === process),
  );
  const shown = matching.filter(({ at }) => readUntil === undefined || at <= readUntil);
  const newer = matching.length - shown.length;
  const toggle = (topic: string): void => {
    const next = new Set(hidden);
    if (!next.delete(topic)) next.add(topic);
    setHidden(next);
  };
  const onScroll = (event: { readonly currentTarget: HTMLElement }): void => {
    const isAtTop = event.currentTarget.scrollTop < atTopPixels;
    if (isAtTop) setReadUntil(undefined);
    else if (readUntil === undefined) setReadUntil(state.events.at(-1)?.at);
  };
  const names = state.cluster?.processes.map(({ name }) => name) ?? [];
  return h(
    "div",
    { class: "stack" },
    h(Charts, { state }),
    h(
      Section,
      {
        title: "Timeline",
        aside: h(
          "div",
          { class: "row" },
          newer > 0 &&
            h(
              "button",
              {
                type: "button",
                onClick: (event: MouseEvent) => {
                  setReadUntil(undefined);
                  (event.currentTarget as HTMLElement)
                    .closest("section")
                    ?.querySelector(".events")
                    ?.scrollTo(0, 0);
                },
              },
              `Show ${plural(newer, "newer event")}`,
            ),
          h(Select, {
            label: "Process",
            value: process,
            options: [["", "all"], ...names.map((name) => [name, name] as const)],
            choose: setProcess,
          }),
        ),
      },
      h(
        "div",
        { class: "row topics", role: "group", "aria-label": "Topics" },
        state.topics.map((topic) =>
          h(
            "button",
            {
              key: topic,
              type: "button",
              class: "topic",
              "aria-pressed": !hidden.has(topic),
              onClick: () => toggle(topic),
            },
            topic,
          ),
        ),
      ),
      shown.length === 0
        ? h(Empty, null, "Nothing has happened yet. An idle market is silent.")
        : h(
            "ol",
            { class: "events", tabIndex: 0, "aria-label": "Events, newest first", onScroll },
            eventRows(shown.slice(-shownMax).toReversed()),
          ),
    ),
  );
}
