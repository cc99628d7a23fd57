/** What a feature adds to the HTTP API. Each folder of routes/ exports this as `api`, and routes/index.ts lists them. */

import type { JournalChange } from "../../app/schema.ts";
import type { MetricFamily } from "../../lib/metric.ts";
import type { Sample } from "../../protocol/metrics.ts";
import type { ProcessStatus } from "../../protocol/process.ts";
import type { Gate } from "./request/caller.ts";
import { commonErrors, type ErrorKind } from "./request/problem.ts";
import type { Route } from "./route.ts";
import type { RouteContext } from "./route-context.ts";
import type { Entries } from "./schemas/reader.ts";
import type { Views } from "./writes/change-context.ts";

export type FeatureSample = Pick<Sample, "labels" | "value"> & { readonly name: string };

/** The hooks through which a feature does background work in a front-end. */
export interface BackgroundHooks {
  /** Lets the feature do periodic work. It is called every few milliseconds, with the time of a monotonic clock. */
  tick?(nowMs: number): void;
  /** Authenticates callers and decides which requests are allowed. Only one feature provides a gate. */
  readonly gate?: Gate;
  /** Whether this feature can serve requests. The front-end's startup ends when all features are ready. */
  isReady?(): boolean;
  status?(): Pick<ProcessStatus, "access" | "isUnencrypted" | "warnsOfOpenMarket" | "warnings">;
  /**
   * Tells the feature whether its host is draining. The feature must then still serve requests, but allow no
   * long-running ones.
   */
  setDraining?(isDraining: boolean): void;
  /** Called when the front-end begins to stop. */
  stop?(): void;
  /** Returns the current values of the metrics that the feature declares in `metrics`. */
  samples?(): readonly FeatureSample[];
}

export interface FeatureApi<Part = never, Started = unknown> extends Partial<Views> {
  /** Creates the feature's state in a front-end. The feature's routes receive that state as their second argument. */
  start?(context: RouteContext): Started & BackgroundHooks;
  readonly routes: readonly Route<Part>[];
  /** The feature-specific fields that the change feed shows for each kind of change. */
  readonly changes?: { readonly [Kind in JournalChange["kind"] | "change-carried"]?: Entries };
  /** The feature's metrics, keyed by name. The counters of its routes are not listed here. */
  readonly metrics?: Readonly<Record<string, MetricFamily>>;
  /** The webhook requests that Bazaar sends for this feature, in the format of OpenAPI's `webhooks` section. */
  readonly sends?: Readonly<Record<string, object>>;
}

/**
 * Declares a feature's API. The compiler checks that the routes accept the state that `start` returns, and the result's
 * type omits that state. It keeps the types of `changes`, against which the feed is checked.
 */
export const featureApi = <Part = unknown, Changes = Record<never, never>>(
  api: FeatureApi<Part, Part> & { readonly changes?: Changes },
): Omit<FeatureApi, "changes"> & { readonly changes?: Changes } => api;

/** Collects all kinds of errors that the service can return, keyed by their `reason`. */
export function collectErrorKinds(apis: readonly FeatureApi[]): ReadonlyMap<string, ErrorKind> {
  const refusals = apis.flatMap(({ refusals = {} }) =>
    Object.entries(refusals).map(([reason, view]) => ({ ...view, reason })),
  );
  const ofRoutes = apis.flatMap(({ routes }) => routes.flatMap(({ errors = [] }) => errors));
  const all = [...commonErrors, ...refusals, ...ofRoutes.filter((error) => typeof error === "object")];
  return new Map(all.map((kind) => [kind.reason, kind]));
}
