/**
 * The messages between the playground's page and its worker. The worker answers each request with one response, in
 * order. It has no timer of its own: simulated time passes only when the page asks for it.
 */
import type { ClusterStatus } from "../../src/protocol/process.ts";
import type { ShownEvent } from "../../src/ui/model/frames.ts";

/** Both systems have these processes. */
export const processNames = ["frontend-1", "catalog-1", "order-1", "order-2", "order-3"] as const;
export type ProcessName = (typeof processNames)[number];
/**
 * `leader` is the replica that leads, which may be a different replica in each system. A leader that was killed or
 * paused is soon replaced, so for `restart` and `resume` it means the replicas that are down or paused, if there are
 * any.
 */
export type Target = ProcessName | "leader";

export const itemNames = ["Lamp", "Rope", "Vase"] as const;
export type ItemName = (typeof itemNames)[number];

export const buyersMax = 10;
export const quantityMax = 9;

export const storyTitles = {
  "leader-dies": "A leader dies after writing",
  "reply-lost": "A reply is lost",
  "invalidation-lost": "An invalidation is lost",
  "leader-returns": "A paused leader returns",
} as const;
export type StoryName = keyof typeof storyTitles;

/** What a visitor does. Every action happens in both systems. */
export type Action =
  | { readonly kind: "look-up"; readonly item: ItemName }
  | { readonly kind: "buy"; readonly item: ItemName; readonly quantity: number }
  /** Sets the number of buyers who look up and buy by themselves. */
  | { readonly kind: "crowd"; readonly buyers: number }
  /** `wipe` kills a replica, erases its disk and starts it again. `isolate` cuts its links to all other processes. */
  | { readonly kind: "kill" | "restart" | "pause" | "resume" | "wipe" | "isolate"; readonly target: Target }
  | { readonly kind: "cut"; readonly a: Target; readonly b: Target }
  /** `heal` repairs the links. `heal-all` also resumes and restarts the processes. */
  | { readonly kind: "heal" | "heal-all" }
  /** Begins the story's next step. It is the only action that is taken before the story has ended. */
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
  | { readonly kind: "view"; readonly view: View }
  /** The request was not carried out, or a replay cannot go on. The message says why. */
  | { readonly kind: "refused"; readonly message: string };

export interface View {
  readonly seed: number;
  /** Simulated milliseconds since the run began. */
  readonly elapsedMs: number;
  /** The URL fragment, without `#`, that replays the run up to now. `undefined`: the run is too long for a link. */
  readonly link: string | undefined;
  /** Present while `advance` repeats a link's actions. An action of the visitor ends the replay. */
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
  /** Whether the published documents exclude the fault by assumption, and what they say. */
  readonly assumption: { readonly isExcluded: boolean; readonly text: string };
  /** `waiting`: time stands still until `next-step`. `ended`: the visitor may go on with any action. */
  readonly state: "waiting" | "running" | "ended";
  /** The number of steps that have begun. */
  readonly begun: number;
  /** All steps. A system's caption says what has happened, and grows while the step runs. */
  readonly steps: readonly ({ readonly title: string } & Readonly<Record<SystemName, string | undefined>>)[];
}

export interface SystemView {
  /** This system's time since the run began, like all times here. In a story, one system may wait for the other. */
  readonly nowMs: number;
  /** The hash of all events so far. A replay has the same hash. */
  readonly hash: number;
  readonly cluster: ClusterStatus;
  /** The messages in flight, and the newest that have arrived or were lost, in the order of their sending. */
  readonly messages: readonly MessageView[];
  readonly cache: CacheView;
  readonly logs: readonly LogView[];
  /** The stock according to the most advanced replica, or to the published protocol's catalog. */
  readonly stock: readonly StockView[];
  /** The newest requests of the visitor and of the crowd, oldest first. */
  readonly requests: readonly RequestView[];
  /** The newest events, oldest first. */
  readonly events: readonly ShownEvent[];
  readonly verdict: VerdictView;
}

export interface MessageView {
  readonly id: number;
  readonly from: ProcessName | "buyers";
  readonly to: ProcessName | "buyers";
  /** A few words, such as `append 7`. */
  readonly label: string;
  /** `routine`: heartbeats, renewals of leases and the like. */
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
  /** The cache's lease, which the published protocol does not have. With 0 ms left, the front-end does not use its cache. */
  readonly lease: { readonly leftMs: number; readonly lengthMs: number } | undefined;
}

export interface LogView {
  readonly process: ProcessName;
  /** The last entries on the replica's disk. Consecutive routine entries, such as ticks, count as one with the last index. */
  readonly entries: readonly EntryView[];
  /**
   * The commit index. It is `undefined` in the published protocol, which has no commit point, and while the replica is
   * down.
   */
  readonly commitIndex: number | undefined;
}

export interface EntryView {
  /** The entry's log index or, in the published protocol, its line number. */
  readonly index: number;
  /** Present if this stands for several routine entries, from this index up to `index`. */
  readonly firstIndex?: number;
  readonly term: number | undefined;
  /** `repeat`: a request that an earlier entry contains too, with the same id. */
  readonly kind: "order" | "repeat" | "other";
  /** A few words, such as `1 Lamp`. */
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
  /** For the visitor's requests to Bazaar, the steps as `watch --requests` prints them. */
  readonly trace: readonly string[];
}

export interface VerdictView {
  /** `undecided`: the checker gave up, because too many orders have no answer. */
  readonly kind: "holds" | "broken" | "undecided";
  /** One or two plain sentences. */
  readonly text: string;
  /** The checker's own report of a violation, as preformatted text. */
  readonly proof: string | undefined;
  /** The ids of the requests that show the violation. They stay in `SystemView.requests`. */
  readonly requests: readonly number[];
}
