/** The services that all write handlers share, and the views with which features render the market's answers. */

import type { Decision, Refusal } from "../../../app/schema.ts";
import type { WriteLatencyMonitor } from "../../../lib/pacing.ts";
import type { OrderNumber } from "../../../lib/units.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import type { OrderHistory } from "../../../market/tables/rows.ts";
import type { Freshness } from "../../../protocol/reads/read-request.ts";
import type { Metrics } from "../request/metrics.ts";
import type { ErrorFields } from "../request/problem.ts";
import type { Entries } from "../schemas/reader.ts";
import type { BatchScheduler } from "../services/batch-scheduler.ts";
import type { ReplicaClient } from "../services/replica-client.ts";
import type { SessionSource } from "../services/sessions.ts";
import type { IdempotencyKeys } from "./idempotency-keys.ts";

/** Describes how the market's refusal of a command is rendered as an HTTP error. */
export interface RefusalView<R> {
  readonly status: number;
  /** Says when the refusal occurs, in complete sentences. The API reference shows it. */
  readonly meaning: string;
  readonly message: string | { of(refusal: R, context: ViewContext): string }["of"];
  /** The schemas of the HTTP error's extra fields. Each takes its value from the refusal's field of the same name. */
  readonly facts?: Entries;
  /**
   * Computes the values of the extra fields that `facts` declares for the HTTP error. By default they are copied from
   * the refusal.
   */
  values?(refusal: R, context: ViewContext): Readonly<Record<string, ErrorFields[string] | undefined>>;
  /** Returns header names and values, alternating in a flat list. */
  headers?(refusal: R): readonly string[];
  /** Set if the refusal is permanent, and its message advises no second attempt, which would need a new key. */
  readonly isFinal?: true;
}

/** Describes how a reply of the market becomes an HTTP body. */
export interface ReplyView<R> {
  /** Builds the `data` field of the HTTP reply. */
  show(reply: R, context: ViewContext): object;
  /**
   * When a repeated request gets the stored reply, this reads what is true now from a replica whose state is as
   * recent as `freshness` requires. Calls `then` exactly once, with `undefined` if no replica answers.
   */
  complete?(
    reply: R,
    context: ChangeContext,
    freshness: Freshness,
    then: (reply: Decision | undefined) => void,
  ): void;
}

/**
 * Describes a reply that refers to an existing order by number. The client is sent that order as it was when placed.
 */
interface OrderView<R> {
  order(reply: R): OrderNumber;
}

export interface Views {
  readonly replies: { readonly [R in Decision as R["kind"]]?: ReplyView<R> | OrderView<R> };
  readonly refusals: { readonly [R in Refusal as R["reason"]]?: RefusalView<R> };
}

export type ViewContext = Pick<ChangeContext, "views" | "renderer" | "hasToken" | "warnOnce"> & {
  readonly idempotencyKeys: Pick<IdempotencyKeys, "orderSecret" | "secretFor">;
  /** Whether the reply goes to a caller who is not staff. */
  readonly isPublic?: boolean;
  readonly isDryRun?: boolean;
  /** Builds the reply about a changed order, for a route that must not show all of its fields. */
  readonly showOrder?: ((history: OrderHistory) => object) | undefined;
};

export interface ChangeContext {
  readonly replicas: ReplicaClient;
  readonly batchWindow: BatchScheduler;
  readonly changeMonitor: WriteLatencyMonitor;
  readonly sessionKeeper: SessionSource;
  readonly idempotencyKeys: IdempotencyKeys;
  readonly renderer: Renderer;
  readonly metrics: Metrics;
  /** Whether the market is configured with a bearer token (`BAZAAR_TOKEN`). */
  readonly hasToken: boolean;
  readonly views: Views;
  /** Logs a warning, unless this process has logged it before. It remembers each text, so pass only fixed ones. */
  readonly warnOnce: (message: string) => void;
  /** Monotonic milliseconds. */
  now(): number;
}
