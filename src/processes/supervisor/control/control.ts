/**
 * The protocol between subcommands and a running supervisor, over a Unix socket in the data directory: one JSON object per
 * line. Each request has one reply. After the reply to `watch`, events follow until the client disconnects.
 */

import { parseJsonObject } from "../../../lib/json-object.ts";
import { type LinkRules, linkLimits } from "../../../lib/net/link-faults.ts";
import type { ProcessMetrics } from "../../../protocol/metrics.ts";
import type { ClusterStatus, DigestFailure, StateDigest } from "../../../protocol/process.ts";
import type { WatchLevel } from "../../../protocol/request-events.ts";
import type { TimelineEvent } from "../../../protocol/timeline.ts";
import type { EngineServers } from "../../../replication/external/port/engine.ts";

const isString = (value: unknown): value is string => typeof value === "string";
const isBoolean = (value: unknown): value is boolean => typeof value === "boolean";
const isOptionalBoolean = (value: unknown): value is boolean | undefined =>
  value === undefined || isBoolean(value);
const isNumberUpTo =
  (max: number) =>
  (value: unknown): value is number =>
    typeof value === "number" && value >= 0 && value <= max;

const isLinkRules = (value: unknown): value is LinkRules =>
  typeof value === "object" && value !== null && "cuts" in value && "slows" in value;

/**
 * For each kind of control request, the validators of its fields. `name`, `a` and `b` name a process, or a group such
 * as `followers`.
 */
const requestFieldValidators = {
  status: {},
  digests: {},
  /**
   * `watch` streams events. If `requests` is true, the stream includes events about individual HTTP requests.
   */
  watch: { requests: isOptionalBoolean },
  kill: { name: isString, stayDown: isBoolean },
  start: { name: isString },
  pause: { name: isString },
  resume: { name: isString },
  cut: { a: isString, b: isString, oneWay: isBoolean },
  slow: {
    name: isString,
    delayMs: isNumberUpTo(linkLimits.delayMsMax),
    loss: isNumberUpTo(linkLimits.lossMax),
  },
  heal: {},
  "member-add": {},
  "member-remove": { name: isString },
  repair: { name: isString },
  /**
   * The request `drain` starts or ends the draining of this host. The supervisor replies at once, and `status` shows
   * the progress.
   */
  drain: { on: isBoolean },
  metrics: {},
  /** Counts the servers of etcd or PostgreSQL. */
  "engine-servers": {},
  /** Replaces the rules that cut or slow network links. Only supervisors send this request, to each other. */
  links: { rules: isLinkRules },
  /** The request `down` stops the market. The supervisor replies when all processes have stopped. */
  down: {},
} as const;

export type ControlKind = keyof typeof requestFieldValidators;

type ValidatedType<Check> = Check extends (value: unknown) => value is infer Value ? Value : never;
type ValidatedFields<Checks> = { readonly [Name in keyof Checks]: ValidatedType<Checks[Name]> };

/**
 * `verb` is the kind of request. The field cannot be renamed, because supervisors and subcommands of other versions use
 * it.
 */
export type ControlRequest<Kind extends ControlKind = ControlKind> = {
  [K in Kind]: { readonly verb: K } & ValidatedFields<(typeof requestFieldValidators)[K]>;
}[Kind];

/** The response of an order replica to `check --deep`. */
export interface ReplicaDigest {
  readonly name: string;
  /** Absent if the replica is not ready, or did not respond. */
  readonly digest?: StateDigest | DigestFailure;
}

export type ControlReply =
  | { readonly kind: "status"; readonly cluster: ClusterStatus }
  | { readonly kind: "digests"; readonly digests: readonly ReplicaDigest[] }
  | { readonly kind: "metrics"; readonly processes: readonly ProcessMetrics[] }
  | {
      readonly kind: "engine-servers";
      readonly servers?: EngineServers | undefined;
      readonly problem?: string;
      /** Absent if the engine could not be asked. */
      readonly isPasswordUnused?: boolean | undefined;
    }
  /** `message` says what was done. `level` is what a watcher will receive. */
  | { readonly kind: "done"; readonly message: string; readonly level?: WatchLevel }
  /** `message` says why the request could not be carried out. */
  | { readonly kind: "refused"; readonly message: string }
  | { readonly kind: "event"; readonly event: TimelineEvent }
  /** `count` events were skipped at this point, because the watcher reads too slowly. */
  | { readonly kind: "dropped"; readonly count: number };

export const done = (message: string): ControlReply => ({ kind: "done", message });
export const refused = (message: string): ControlReply => ({ kind: "refused", message });

/** Combines the replies of several processes. The result is a refusal only if all of them refused. */
export function combineReplies(replies: readonly ControlReply[]): ControlReply {
  const messages = (kind: "done" | "refused"): string =>
    replies.flatMap((reply) => (reply.kind === kind ? reply.message : [])).join("\n");
  return replies.some(({ kind }) => kind === "done") ? done(messages("done")) : refused(messages("refused"));
}

/**
 * The maximum number of order replicas in a cluster. With seven, three may fail. More replicas would slow down every
 * order for little extra protection.
 */
export const orderReplicasMax = 7;

/** The timeout for computing a state digest. It is long, because the replica reads all rows of its database. */
export const digestTimeoutMs = 30 * 60_000;

export const controlLimits = {
  requestBytes: 64 * 1024,
  replyBytes: 16 * 1024 * 1024,
  clients: 64,
  /** The maximum size of one watcher's send queue. While the queue is larger, events are skipped and counted. */
  watcherBytes: 1024 * 1024,
} as const;

/** Parses a control request. Returns `undefined` if the line is not a valid request. */
export function parseRequest(line: string): ControlRequest | undefined {
  const given = parseJsonObject(line) ?? {};
  if (typeof given.verb !== "string" || !Object.hasOwn(requestFieldValidators, given.verb)) return undefined;
  const checks = Object.entries<(value: unknown) => boolean>(
    requestFieldValidators[given.verb as ControlKind],
  );
  return checks.every(([name, isValid]) => isValid(given[name])) ? (given as ControlRequest) : undefined;
}
