/** What the report of `torture` says about the events of a run. */
import type { TimelineEvent } from "../../src/protocol/timeline.ts";

const electedLabel = "replicas elected leader";
const resentLabel = "orders that front-ends sent again";
const eventLabels: Partial<Record<TimelineEvent["event"]["kind"], string>> = {
  "leadership-transferred": "leaderships handed over",
  "suffix-truncated": "log suffixes replaced by a leader's",
  "tail-cut": "torn tails cut",
  "recovery-finished": "logs and databases recovered from others",
  "snapshot-installed": "states copied from another replica",
  "disk-full": "disks that were full",
  "lease-lapsed": "leases lapsed",
};

/**
 * Counts notable events, such as elections and recoveries, by their label. The report shows them as evidence that the
 * faults had an effect.
 */
export function countEvents(events: readonly TimelineEvent[]): Record<string, number> {
  const counts = Object.fromEntries(
    [electedLabel, ...Object.values(eventLabels), resentLabel].map((label) => [label, 0]),
  );
  const add = (label: string, count: number): void => {
    counts[label] = (counts[label] ?? 0) + count;
  };
  for (const { event } of events) {
    const label = eventLabels[event.kind];
    if (label !== undefined) add(label, 1);
    if (event.kind === "state-changed" && event.state === "leader") add(electedLabel, 1);
    if (event.kind === "orders-resent") add(resentLabel, event.count);
  }
  return counts;
}

const warningsMax = 20;

/** Distinct warnings of all processes. */
export function distinctWarnings(events: readonly TimelineEvent[]): readonly string[] {
  const warnings = events.flatMap(({ process, event }) =>
    event.kind === "warning" ? [`${process}: ${event.message}`] : [],
  );
  return [...new Set(warnings)].slice(0, warningsMax);
}
