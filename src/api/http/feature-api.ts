/** What a feature adds to the HTTP API. Each folder of routes/ exports this as `api`, and routes/index.ts lists them. */

import type { JournalChange } from "../../app/schema.ts";
import type { Family } from "../../lib/metric.ts";
import type { Sample } from "../../protocol/metrics.ts";
import type { ProcessStatus } from "../../protocol/process.ts";
import type { Gate } from "./request/caller.ts";
import type { ErrorKind } from "./request/problem.ts";
import { commonErrors } from "./request/problem.ts";
import type { Route } from "./route.ts";
import type { RouteContext } from "./route-context.ts";
import type { Entries } from "./schemas/reader.ts";
import type { Views } from "./writes/change-context.ts";

export type FeatureSample = Pick<Sample, "labels" | "value"> & { readonly name: string };

/** The hooks through which a feature does background work in a front-end. */
export interface BackgroundHooks {
  /** Called every few milliseconds, with the monotonic clock. */
  tick?(nowMs: number): void;
  /** Decides who is served. Only one feature has a gate. */
  readonly gate?: Gate;
  /** The front-end has started when all features are ready. */
  isReady?(): boolean;
  status?(): Pick<ProcessStatus, "access" | "isUnencrypted" | "warnings">;
  /** While the host is draining, requests are served, but none may last long. */
  setDraining?(isDraining: boolean): void;
  /** Called when the front-end begins to stop. */
  stop?(): void;
  /** Values of the feature's `metrics`. */
  samples?(): readonly FeatureSample[];
}

export interface FeatureApi<Part = never, Started = unknown> extends Partial<Views> {
  /** Creates the feature's state in a front-end. The feature's routes receive that state as their second argument. */
  start?(context: RouteContext): Started & BackgroundHooks;
  readonly routes: readonly Route<Part>[];
  /** The feature-specific fields that the feed shows for each kind of change. */
  readonly changes?: { readonly [Kind in JournalChange["kind"] | "change-carried"]?: Entries };
  /** The feature's metrics, keyed by name. The counters of its routes are not listed here. */
  readonly metrics?: Readonly<Record<string, Family>>;
  /** Requests that the service sends, as in the section `webhooks` of OpenAPI. */
  readonly sends?: Readonly<Record<string, object>>;
}

/** Checks that the routes take what `start` returns, and then hides that type. */
export const featureApi = <Part = unknown>(api: FeatureApi<Part, Part>): FeatureApi => api;

/** Every error of the service by its reason. */
export function errorKinds(apis: readonly FeatureApi[]): ReadonlyMap<string, ErrorKind> {
  const refusals = apis.flatMap(({ refusals = {} }) =>
    Object.entries(refusals).map(([reason, view]) => ({ ...view, reason })),
  );
  const ofRoutes = apis.flatMap(({ routes }) => routes.flatMap(({ errors = [] }) => errors));
  const all = [...commonErrors, ...refusals, ...ofRoutes.filter((error) => typeof error === "object")];
  return new Map(all.map((kind) => [kind.reason, kind]));
}
