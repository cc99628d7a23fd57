/**
 * The events of `watch --requests`. Processes report them only while somebody is watching, and they are never written
 * to a log file. Only the published protocols (published/) log every request, as their originals do.
 *
 * They contain no client-supplied text, because that may name a customer or be a secret. So a request is shown by its
 * route's pattern instead of its URL, and an item by its stored name.
 */
import { type EventKind, type EventOf, good, notable, quiet } from "../lib/event.ts";
import { countWithNoun } from "./process-events.ts";

/** What a client of `bazaar watch` receives. The level `requests` includes everything in `events`. */
export type WatchLevel = "off" | "events" | "requests";

export function highestWatchLevel(levels: readonly WatchLevel[]): WatchLevel {
  return (["requests", "events"] as const).find((level) => levels.includes(level)) ?? "off";
}

export const requestTopic = "requests";

/** The first elements of a list, and the number of omitted elements. */
export interface Excerpt<T> {
  readonly first: readonly T[];
  readonly more: number;
}

const excerptLength = 3;

export function takeExcerpt<T, Shown>(all: readonly T[], show: (element: T) => Shown): Excerpt<Shown> {
  return { first: all.slice(0, excerptLength).map(show), more: Math.max(0, all.length - excerptLength) };
}

function formatExcerpt<T>({ first, more }: Excerpt<T>, text: (element: T) => string): string {
  const texts = [...first.map(text), ...(more > 0 ? [`${more} more`] : [])];
  return texts.length > 1 ? `${texts.slice(0, -1).join(", ")} and ${texts.at(-1)}` : texts.join();
}

export interface ItemUnits {
  readonly name: string;
  readonly quantity: number;
}

/** A summary of what an item read found: one item with its stock, or the size of a list. */
export type ReadSummary = ItemUnits | { readonly listed: number; readonly topic?: string | undefined };

function summaryText(found: ReadSummary): string {
  if ("name" in found) return `"${found.name}"`;
  const items = countWithNoun(found.listed, "item");
  return found.topic === undefined ? `a list of ${items}` : `the topic "${found.topic}" (${items})`;
}

const summaryTextWithStock = (found: ReadSummary): string =>
  "name" in found ? `${summaryText(found)} (${found.quantity} in stock)` : summaryText(found);

interface ItemsRead {
  readonly cache: "hit" | "miss" | "bypass";
  /** The result of the read. Absent if the item does not exist. */
  readonly found?: ReadSummary | undefined;
  /** The process that answered the read. Absent if the leader pushed the item's new value into the cache. */
  readonly from?: string | undefined;
}

function itemsReadText({ cache, found, from = "the leader" }: ItemsRead): string {
  const outcome = cache === "bypass" ? "cache not used" : `cache ${cache.toUpperCase()}`;
  if (found === undefined) return `${outcome}: asks ${from}, which knows no such item`;
  return cache === "hit"
    ? `${outcome}: ${summaryTextWithStock(found)}`
    : `${outcome}: gets ${summaryTextWithStock(found)} from ${from}`;
}

interface EntryAppended {
  /** The command's kind or, if the command is an order, `buy` or `sell`. */
  readonly action: string;
  /** The command's order lines. A line has no name if its item does not exist. */
  readonly lines: Excerpt<{ readonly name?: string | undefined; readonly quantity: number }>;
  readonly entry: number;
  /** The position of the entry's last command. */
  readonly position: number;
  readonly commands: number;
}

function entryAppendedText({ action, lines, entry, commands }: EntryAppended): string {
  const units = formatExcerpt(
    lines,
    ({ name, quantity }) => `${quantity} of ${name ? `"${name}"` : "an unknown item"}`,
  );
  const others = commands > 1 ? `, with ${countWithNoun(commands - 1, "other command")}` : "";
  return `appends entry ${entry} to the log: ${`${action} ${units}`.trim()}${others}`;
}

interface EntryApplied {
  readonly entry: number;
  /** The kind of the market's reply to the command, such as `placed` or `replayed`. */
  readonly outcome: string;
  readonly reason?: string | undefined;
  readonly order?: number | undefined;
}

function entryAppliedText({ entry, outcome, reason, order }: EntryApplied): string {
  const start = `commits entry ${entry} and applies it`;
  if (outcome === "replayed") return `${start}: the request was decided before, and gets the same answer`;
  if (reason !== undefined) return `${start}: refused (${reason})`;
  return `${start}: ${order === undefined ? outcome : `order ${order} ${outcome}`}`;
}

interface RequestAnswered {
  /** The request's HTTP method, followed by its route's path pattern if a route matched. */
  readonly route: string;
  readonly status: number;
  readonly reason?: string | undefined;
}

/** Builds the id that identifies a traced request across all processes. */
export const traceId = (frontend: string, number: number): string => `${frontend}#${number}`;

/** The fields of an event that reports one step of a traced request. `request` is the request's `traceId`. */
type RequestStep<Fields = unknown> = Fields & { readonly request: string };

const requestAnsweredEvent: EventKind<RequestStep<RequestAnswered>> = {
  topic: requestTopic,
  tone: ({ status, reason }) => (status >= 500 ? "bad" : reason === undefined ? "good" : "notable"),
  text: ({ status, reason }) => `answers ${status}${reason === undefined ? "" : ` (${reason})`}`,
};

/** The events that report the steps of one traced request. */
const requestStepEvents = {
  /** A published front-end adds `line`: the method and the path, without the parts that it does not know. */
  "request-received": quiet<RequestStep<{ line?: string }>>(
    requestTopic,
    ({ line = "the request" }) => `receives ${line}`,
  ),
  "items-read": notable<RequestStep<ItemsRead>>(requestTopic, itemsReadText),
  "cache-evicted": notable<RequestStep<{ replies: Excerpt<ReadSummary> }>>(requestTopic, ({ replies }) => {
    return `cache full: evicts ${formatExcerpt(replies, summaryText)}, the least recently used`;
  }),
  "row-read": notable<RequestStep<{ what: string; from: string; exists: boolean }>>(
    requestTopic,
    ({ what, from, exists }) =>
      exists ? `gets ${what} from ${from}` : `asks ${from}, which does not find ${what}`,
  ),
  "leader-awaited": notable<RequestStep>(
    requestTopic,
    "knows no leader, and keeps the request until there is one",
  ),
  "items-claimed": quiet<RequestStep>(
    requestTopic,
    "holds back reads of the items until their invalidation arrives",
  ),
  "command-sent": quiet<RequestStep<{ to: string; isRepeated: boolean }>>(
    requestTopic,
    ({ to, isRepeated }) => {
      return `${isRepeated ? "resends" : "sends"} the request to the leader, ${to}${isRepeated ? ", with the same id" : ""}`;
    },
  ),
  "entry-appended": quiet<RequestStep<EntryAppended>>(requestTopic, entryAppendedText),
  /**
   * Reports that a log entry is on a replica's disk. The leader emits this once for its own disk, and once for each
   * follower, named in `follower`.
   */
  "entry-stored": quiet<RequestStep<{ entry: number; follower?: string | undefined }>>(
    requestTopic,
    ({ entry, follower }) => {
      return follower === undefined
        ? `has entry ${entry} on its own disk`
        : `gets the acknowledgement of ${follower}: entry ${entry} is on its disk`;
    },
  ),
  "entry-applied": good<RequestStep<EntryApplied>>(requestTopic, entryAppliedText),
  "request-answered": requestAnsweredEvent,
};

/**
 * Describes a change to a front-end's cache: the cached `replies` that a log entry affected, and the `position` of that
 * entry's last command.
 */
type CacheChange = { position: number; replies: Excerpt<ReadSummary> };

export const requestEvents = {
  ...requestStepEvents,
  "cache-invalidated": notable<CacheChange>(requestTopic, ({ replies }) => {
    return `invalidation: drops ${formatExcerpt(replies, summaryText)} from its cache`;
  }),
  "cache-refilled": quiet<CacheChange>(requestTopic, ({ replies }) => {
    return `caches ${formatExcerpt(replies, summaryTextWithStock)}, pushed by the leader`;
  }),
  "cache-emptied": notable(
    requestTopic,
    "empties its cache: an entry may change any item, as an import does",
  ),
  "items-restocked": good<{ items: Excerpt<ItemUnits> }>(requestTopic, ({ items }) => {
    return `restocks ${formatExcerpt(items, ({ name, quantity }) => `"${name}" with ${countWithNoun(quantity, "unit")}`)}`;
  }),
  /** A step of a published protocol. It has no `request` if it is routine work, such as a heartbeat. */
  "course-step": notable<{ text: string; request?: string }>(requestTopic, ({ text }) => text),
  "requests-skipped": notable<{ skipped: number; perSecond: number }>(
    requestTopic,
    ({ skipped, perSecond }) => {
      return `sampling ${perSecond} requests a second: ${countWithNoun(skipped, "other")} not shown`;
    },
  ),
};

export type RequestEvent = EventOf<typeof requestEvents>;

export const isRequestEvent = (event: { readonly kind: string }): event is RequestEvent =>
  Object.hasOwn(requestEvents, event.kind);

type WithoutRequest<Event> = Event extends unknown ? Omit<Event, "request"> : never;

/** Is told of each time that a request's command is sent to a leader. */
export interface AttemptObserver {
  beginAttempt(replica: string): void;
  /** `error` is undefined if the replica has replied. Does nothing if no attempt is open. */
  endAttempt(error: string | undefined): void;
}

/** Who follows a command: `watch --requests`, an exported span, or both. */
export interface CommandObservers {
  readonly watched: WatchedRequest | undefined;
  readonly span: AttemptObserver | undefined;
}

/** A request that a front-end has chosen for `watch --requests`. */
export interface WatchedRequest {
  /** The request's sequence number among the traced requests of its front-end. */
  readonly number: number;
  step(step: WithoutRequest<EventOf<typeof requestStepEvents>>): void;
}
