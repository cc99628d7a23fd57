/**
 * The messages between the playground's page and its worker. The worker answers each request with one response, in
 * order. It has no timer of its own: simulated time passes only when the page asks for it.
 */
import type { ClusterStatus } from "../../src/protocol/process.ts";
import type { FormattedEvent } from "../../src/ui/model/frames.ts";

/** The processes of each simulated system; Bazaar and the course protocol have the same ones. */
export const processNames = ["frontend-1", "catalog-1", "order-1", "order-2", "order-3"] as const;
export type ProcessName = (typeof processNames)[number];
/**
 * The process that a fault or repair applies to. `leader` means each system's current leader. For `restart` and
 * `resume`, it means the replicas that are down or paused, if there are any, because a killed or paused leader is soon
 * replaced.
 */
export type ProcessTarget = ProcessName | "leader";

export const itemNames = ["Lamp", "Rope", "Vase"] as const;
export type ItemName = (typeof itemNames)[number];

export const maxAutomaticBuyers = 10;
export const quantityMax = 9;

export const storyTitles = {
  "leader-dies": "A leader dies after writing",
  "reply-lost": "A reply is lost",
  "invalidation-lost": "An invalidation is lost",
  "leader-returns": "A paused leader returns",
} as const;
export type StoryName = keyof typeof storyTitles;

/** Something that the playground's user does. Every action is applied to both simulated systems. */
export type Action =
  | { readonly kind: "look-up"; readonly item: ItemName }
  | { readonly kind: "buy"; readonly item: ItemName; readonly quantity: number }
  /** Sets the number of buyers who look up and buy by themselves. */
  | { readonly kind: "crowd"; readonly buyers: number }
  /** `wipe` kills a replica, erases its disk and starts it again. `isolate` cuts its links to all other processes. */
  | {
      readonly kind: "kill" | "restart" | "pause" | "resume" | "wipe" | "isolate";
      readonly target: ProcessTarget;
    }
  | { readonly kind: "cut"; readonly a: ProcessTarget; readonly b: ProcessTarget }
  /** `heal` repairs the links. `heal-all` also resumes and restarts the processes. */
  | { readonly kind: "heal" | "heal-all" }
  /** Begins the guided story's next step. While a story is in progress, all other actions are refused. */
  | { readonly kind: "next-step" };

export type Request =
  /** Starts a new run, in which both systems are ready for orders. */
  | { readonly kind: "start"; readonly seed: number; readonly story?: StoryName }
  /** Starts the run of a link: `View.link`, or `story=NAME`. See `View.replay`. */
  | { readonly kind: "open"; readonly link: string }
  | { readonly kind: "act"; readonly action: Action }
  /**
   * Lets up to 1,000 simulated milliseconds pass. Time stops at the end of a story's step, and of a replay. With
   * `stopsAtMessage` it also stops within a millisecond after a message was sent, unless that is routine.
   */
  | { readonly kind: "advance"; readonly ms: number; readonly stopsAtMessage?: boolean }
  /** Lets time pass until the next message arrives, for at most a second. */
  | { readonly kind: "next-message"; readonly skipsRoutine: boolean };

export type Response =
  | { readonly kind: "view"; readonly view: PlaygroundView }
  /** The request was not carried out, or a replay cannot go on. The message says why. */
  | { readonly kind: "refused"; readonly message: string };

export interface PlaygroundView {
  readonly seed: number;
  /** Simulated milliseconds since the run began. */
  readonly elapsedMs: number;
  /** The URL fragment, without `#`, that replays the run up to now. `undefined`: the run is too long for a link. */
  readonly link: string | undefined;
  /** Present while the run is replaying the actions of a link. Any action of the user ends the replay. */
  readonly replay: { readonly untilMs: number } | undefined;
  readonly buyers: number;
  readonly story: StoryView | undefined;
  readonly bazaar: SystemView;
  readonly published: SystemView;
}

export type SystemName = "bazaar" | "published";

export interface StoryView {
  readonly name: StoryName;
  readonly introduction: string;
  /**
   * Whether the course project's documents rule out this story's fault by assumption, and a summary of what they
   * assume.
   */
  readonly assumption: { readonly isExcluded: boolean; readonly text: string };
  /**
   * While `waiting`, simulated time stands still until a `next-step` action. Once `ended`, the user may perform any
   * action.
   */
  readonly state: "waiting" | "running" | "ended";
  /** The number of steps that have begun. */
  readonly begun: number;
  /**
   * Each step's title, with a caption per system that says what has happened there. A caption grows while its step
   * runs.
   */
  readonly steps: readonly ({ readonly title: string } & Readonly<Record<SystemName, string | undefined>>)[];
}

export interface SystemView {
  /**
   * This system's simulated time since the run began; all times in this view use that origin. The two systems' times
   * can differ, because in a story one may wait for the other.
   */
  readonly nowMs: number;
  /** The hash of all events so far. A replay has the same hash. */
  readonly hash: number;
  readonly cluster: ClusterStatus;
  /** The messages in flight, and the newest that have arrived or were lost, in the order of their sending. */
  readonly messages: readonly MessageView[];
  readonly cache: CacheView;
  readonly logs: readonly LogView[];
  /**
   * The current stock: in Bazaar according to the most advanced replica, in the course protocol according to its
   * catalog.
   */
  readonly stock: readonly StockView[];
  /** The most recent requests of the user and of the automatic buyers, oldest first. */
  readonly requests: readonly RequestView[];
  /** The newest events, oldest first. */
  readonly events: readonly FormattedEvent[];
  readonly verdict: VerdictView;
}

export interface MessageView {
  readonly id: number;
  readonly from: ProcessName | "buyers";
  readonly to: ProcessName | "buyers";
  /** The short text shown on the message in the diagram, such as `copy entry 7`. */
  readonly label: string;
  /** What the message is about. `routine` covers background traffic, such as heartbeats and lease renewals. */
  readonly topic: "order" | "read" | "replication" | "cache" | "election" | "routine";
  readonly sentMs: number;
  /** When the message arrives, or would have arrived. It is `undefined` while the message waits at a cut link. */
  readonly arrivesMs: number | undefined;
  readonly isLost: boolean;
}

export interface StockView {
  readonly item: string;
  readonly quantity: number;
}

export interface CacheView {
  readonly items: readonly StockView[];
  /**
   * The lease under which the front-end may use its cache; at 0 ms left, it bypasses the cache. `undefined` for the
   * course protocol, which has no leases.
   */
  readonly lease: { readonly leftMs: number; readonly lengthMs: number } | undefined;
}

export interface LogView {
  readonly process: ProcessName;
  /**
   * The last entries on the replica's disk. Consecutive entries without orders, such as clock ticks, are merged into
   * one that has the last index.
   */
  readonly entries: readonly EntryView[];
  /**
   * The replica's commit index. It is `undefined` while the replica is down, and in the course protocol, which has no
   * commit point.
   */
  readonly commitIndex: number | undefined;
}

export interface EntryView {
  /** The entry's log index or, in the course protocol, its line number in the log file. */
  readonly index: number;
  /**
   * Present if this view merges several consecutive entries without orders: the first one's index. `index` is the last
   * one's.
   */
  readonly firstIndex?: number;
  readonly term: number | undefined;
  /** `repeat` marks a retried order, whose id already appears in an earlier entry. */
  readonly kind: "order" | "repeat" | "other";
  /** The short text shown for the entry, such as `1 Lamp`. */
  readonly label: string;
  /** The ids of the `RequestView`s that the entry contains. */
  readonly requests: readonly number[];
}

export interface RequestView {
  readonly id: number;
  readonly by: "visitor" | "crowd";
  /** Describes the request, as in `Buy 1 Lamp`. */
  readonly text: string;
  readonly sentMs: number;
  /** The answer, or `undefined` while the buyer still waits. */
  readonly answer: { readonly text: string; readonly isOk: boolean; readonly tookMs: number } | undefined;
  /**
   * The lines of the request's trace, as `watch --requests` prints them. Only the user's requests to Bazaar have one.
   */
  readonly trace: readonly string[];
}

export interface VerdictView {
  /** `undecided`: the checker gave up, because too many orders have no answer. */
  readonly kind: "holds" | "broken" | "undecided";
  /** The verdict in one or two sentences for the user. */
  readonly text: string;
  /** The checker's own report of a violation, as preformatted text. */
  readonly proof: string | undefined;
  /** The ids of the requests that show the violation. These remain in `SystemView.requests` however old they get. */
  readonly requests: readonly number[];
}
