/** Collects the subcommands, settings, events and metrics that the features declare for operators. */

import type { EventKind, EventOf } from "../lib/event.ts";
import type { MetricFamily } from "../lib/metric.ts";
import type { Feature } from "../market/core/feature.ts";
import { features } from "./features.ts";

/** The features in the order in which help texts list them. */
const featuresNewestFirst: readonly Feature[] = features.toReversed();

/**
 * Collects one kind of declaration, such as subcommands, from all features into one list. Each element is extended with
 * its `name` and the name of its `feature`.
 */
function collectFromFeatures<Entry>(
  tableOf: (feature: Feature) => Readonly<Record<string, Entry>> | undefined,
) {
  return featuresNewestFirst.flatMap((feature) =>
    Object.entries(tableOf(feature) ?? {}).map(([name, entry]) => ({
      ...entry,
      name,
      feature: feature.name,
    })),
  );
}

export const featureSubcommands = collectFromFeatures(({ subcommands }) => subcommands);
export const featureSettings = collectFromFeatures(({ settings }) => settings);
export const featureEvents = collectFromFeatures<EventKind>(({ events }) => events);

type EventsOf<F> = F extends Required<Pick<Feature, "events">> ? EventOf<F["events"]> : never;
export type FeatureEvent = EventsOf<(typeof features)[number]>;

/** The gauges that features add to an order replica's metrics. */
export const featureGauges: Readonly<Record<string, MetricFamily>> = Object.fromEntries(
  collectFromFeatures(({ gauges }) => gauges).map(({ name, help }) => [name, { type: "gauge", help }]),
);
