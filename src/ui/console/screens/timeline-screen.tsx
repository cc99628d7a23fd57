/**
 * Shows the same events as `bazaar watch`, newest first, with filters. Updates pause while the list is scrolled down.
 */

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { requestTopic } from "../../../protocol/request-events.ts";
import type { FormattedEvent } from "../../model/frames.ts";
import { formatTimeOfDay, plural } from "../../shared/format.ts";
import { EmptyState, type ScreenProps, Section, Select } from "../../shared/parts.tsx";
import { Charts } from "./charts.tsx";

const publishedTopics = [requestTopic, "election", "recovery", "processes", "links"];
const shownEventsMax = 400;
/** The event list counts as being at the top, and keeps updating, while it is scrolled by less than this. */
const scrollTopTolerancePixels = 8;

/** Renders each event as an `<li>` with its time, process and text. */
export function eventRows(
  events: readonly FormattedEvent[],
  formatTime: (at: number) => string = formatTimeOfDay,
): readonly JSX.Element[] {
  return events.map(({ at, process, tone, text }) => (
    <li key={`${at} ${process} ${text}`} class={`event ${tone}`}>
      <time>{formatTime(at)}</time>
      <b>{process}</b>
      <span>{text}</span>
    </li>
  ));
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
    const isAtTop = event.currentTarget.scrollTop < scrollTopTolerancePixels;
    if (isAtTop) setReadUntil(undefined);
    else if (readUntil === undefined) setReadUntil(state.events.at(-1)?.at);
  };
  const topics = state.cluster?.engine === "course" ? publishedTopics : state.topics;
  const names = state.cluster?.processes.map(({ name }) => name) ?? [];
  return (
    <div class="stack">
      <Charts state={state} />
      <Section
        title="Timeline"
        aside={
          <div class="row">
            {newer > 0 && (
              <button
                type="button"
                onClick={(event) => {
                  setReadUntil(undefined);
                  event.currentTarget.closest("section")?.querySelector(".events")?.scrollTo(0, 0);
                }}
              >
                Show {plural(newer, "newer event")}
              </button>
            )}
            <Select
              label="Process"
              value={process}
              options={[["", "all"], ...names.map((name) => [name, name] as const)]}
              choose={setProcess}
            />
          </div>
        }
      >
        <div class="row topics" role="group" aria-label="Topics">
          {topics.map((topic) => (
            <button
              key={topic}
              type="button"
              class="topic"
              aria-pressed={!hidden.has(topic)}
              onClick={() => toggle(topic)}
            >
              {topic}
            </button>
          ))}
        </div>
        {shown.length === 0 ? (
          <EmptyState>Nothing has happened yet. An idle market is silent.</EmptyState>
        ) : (
          <ol class="events" tabIndex={0} aria-label="Events, newest first" onScroll={onScroll}>
            {eventRows(shown.slice(-shownEventsMax).toReversed())}
          </ol>
        )}
      </Section>
    </div>
  );
}
