/**
 * The messages between the playground's page and its worker. The worker answers each request with one response, in
 * order. It has no timer of its own: simulated time passes only when the page asks for it.
 */
import type { ClusterStatus } from "../../src/protocol/process.ts";
import type { FormattedEvent } from "../../src/ui/model/frames.ts";

/** The processes that a simulated system can have. `SystemView.cluster` lists those that it has. */
export const processNames = [
  "frontend-1",
  "catalog-1",
  "catalog-2",
  "order-1",
  "order-2",
  "order-3",
] as const;
export type ProcessName = (typeof processNames)[number];
/**
 * The process that a fault or repair applies to. `leader` normally means the current leader of each simulated system.
 * But a killed or paused leader is soon replaced, so for the actions `restart` and `resume`, `leader` means the
 * replicas that are down or paused, if there are any.
 */
export type ProcessTarget = ProcessName | "leader";

export const itemNames = ["Lamp", "Rope", "Vase"] as const;
export type ItemName = (typeof itemNames)[number];

export const maxAutomaticBuyers = 10;
export const quantityMax = 9;
/** The most rows that `LogView.entries` has. */
export const logRowsMax = 4;
/** One `seek` request simulates at most this many milliseconds. Every story is shorter. */
export const seekMsMax = 10_000;

export const storyTitles = {
  "order-lost": "A confirmed order is lost",
  "sold-twice": "The last copy is sold twice",
  "leader-dies": "A leader dies after writing",
  "reply-lost": "A reply is lost",
  "invalidation-lost": "An invalidation is lost",
  "leader-returns": "A paused leader returns",
} as const;
export type StoryName = keyof typeof storyTitles;

/** Something that the playground's user does. It applies to each simulated system that has the processes it names. */
export type Action =
  | { readonly kind: "look-up"; readonly item: ItemName }
  | { readonly kind: "buy"; readonly item: ItemName; readonly quantity: number }
  /** Asks for the newest order that was confirmed to the user, by its number. */
  | { readonly kind: "query" }
  /** Sets the number of automatic buyers, who look up and buy items without the user's input. */
  | { readonly kind: "crowd"; readonly buyers: number }
  /** `wipe` kills a replica, erases its disk and starts it again. `isolate` cuts its links to all other processes. */
  | {
      readonly kind: "kill" | "restart" | "pause" | "resume" | "wipe" | "isolate";
      readonly target: ProcessTarget;
    }
  /** `mend` repairs one cut link. */
  | { readonly kind: "cut" | "mend"; readonly a: ProcessTarget; readonly b: ProcessTarget }
  /** `heal` repairs the links. `heal-all` also resumes and restarts the processes. */
  | { readonly kind: "heal" | "heal-all" }
  /** Begins the guided story's next step. Any other action ends the story where it is. */
  | { readonly kind: "next-step" };

export type WorkerRequest =
  /** Starts a new run, in which both systems are ready for orders. */
  | { readonly kind: "start"; readonly seed: number; readonly story?: StoryName }
  /**
   * Starts the run that a URL fragment describes. `link` is either a value of `PlaygroundView.link` or `story=NAME`.
   * See also `PlaygroundView.replay`.
   */
  | { readonly kind: "open"; readonly link: string }
  | { readonly kind: "act"; readonly action: Action }
  /**
   * Advances simulated time by up to 1,000 ms. It stops early when a story's step or a replay ends. With
   * `stopsAtMessage`, it also stops within a millisecond after a non-routine message is sent. With
   * `stopsAtSentence`, it stops at the `atMs` of a story's next sentence.
   */
  | {
      readonly kind: "advance";
      readonly ms: number;
      readonly stopsAtMessage?: boolean;
      readonly stopsAtSentence?: boolean;
    }
  /**
   * Goes to the moment at which `elapsedMs` was `ms`, at most `reachedMs`. The user's actions of that moment have
   * happened, but a story's next step has not begun. Going back replays the run from its start. After `seekMsMax` the
   * worker answers with an earlier `elapsedMs` than `ms`: repeat the request to go on.
   */
  | { readonly kind: "seek"; readonly ms: number }
  /** Lets time pass until the next message arrives, for at most a second. */
  | { readonly kind: "next-message"; readonly skipsRoutine: boolean };

export type WorkerResponse =
  | { readonly kind: "view"; readonly view: PlaygroundView }
  /** The request was not carried out, or a replay cannot go on. The message says why. */
  | { readonly kind: "refused"; readonly message: string };

export interface PlaygroundView {
  readonly seed: number;
  /** Simulated milliseconds since the run began. */
  readonly elapsedMs: number;
  /** The end of the recorded run. It is later than `elapsedMs` during a replay. */
  readonly reachedMs: number;
  /** The URL fragment, without `#`, that replays the run up to `reachedMs`. `undefined`: the run is too long for a link. */
  readonly link: string | undefined;
  /**
   * Present while the playground replays recorded actions, from a shared URL or after a `seek`. Any action of the user
   * but `next-step` ends the replay, and discards the rest of the record. The run is between two recorded actions, at
   * `previousMs` and `nextMs`. Its start and its end stand in for a missing one.
   */
  readonly replay: { readonly previousMs: number; readonly nextMs: number } | undefined;
  readonly buyers: number;
  readonly story: StoryView | undefined;
  readonly bazaar: SystemView;
  readonly published: SystemView;
}

/** The two simulated systems, from left to right on the page. */
export const systemNames: readonly SystemName[] = ["published", "bazaar"];
export type SystemName = "bazaar" | "published";

export interface StoryView {
  readonly name: StoryName;
  readonly introduction: string;
  /**
   * What the published course system assumes about faults. `text` summarises the assumption from its documents.
   * `isExcluded` is true if the assumption rules out the fault in this scenario.
   */
  readonly assumption: { readonly isExcluded: boolean; readonly text: string };
  /**
   * The state of the story, which is a scripted fault scenario. While it is `waiting`, simulated time stands still
   * until the user asks for the next step. Once it has `ended`, the user may perform any action.
   */
  readonly state: "waiting" | "running" | "ended";
  /** How many steps of the story (a scripted fault scenario) have started so far. */
  readonly begun: number;
  /** `beganMs` is the `elapsedMs` at which the step began. Its first sentence comes at least a millisecond later. */
  readonly steps: readonly { readonly title: string; readonly beganMs: number | undefined }[];
  /** What has happened in each system so far, oldest first. Several sentences can have the same time. */
  readonly narration: Readonly<Record<SystemName, readonly Sentence[]>>;
}

export interface Sentence {
  /** One sentence, or two short ones. */
  readonly text: string;
  /** An index into `StoryView.steps`. */
  readonly step: number;
  /** The `elapsedMs` of the view that the sentence describes. */
  readonly atMs: number;
  readonly about: Subject;
}

/** What a sentence speaks of. */
export interface Subject {
  /** The first process is the one that acts. There is none if the sentence explains the verdict. */
  readonly processes: readonly ProcessName[];
  readonly link?: LinkView;
  readonly entry?: { readonly process: ProcessName; readonly index: number };
  readonly part?: "cache" | "stock" | "verdict" | "requests";
}

/** The link between two processes, in both directions. */
export interface LinkView {
  readonly a: ProcessName;
  readonly b: ProcessName;
}

export interface SystemView {
  /** The name of the design: "Bazaar", "Asterix" or "Pygmy". */
  readonly title: string;
  /**
   * This system's simulated time since the run began. All other times in this view are measured from the same start.
   * The clocks of Bazaar and the course system can differ, because a scripted scenario may make one system wait for the
   * other.
   */
  readonly nowMs: number;
  /** The hash of all events so far. A replay has the same hash. */
  readonly hash: number;
  readonly cluster: ClusterStatus;
  /** The links on which nothing gets through, because the user or a story has cut them. */
  readonly brokenLinks: readonly LinkView[];
  /** The messages in flight, plus those that recently arrived or were lost, in the order in which they were sent. */
  readonly messages: readonly MessageView[];
  readonly cache: CacheView;
  readonly logs: readonly LogView[];
  /**
   * The current stock: in Bazaar according to the most advanced replica, in the course protocol according to its
   * most advanced catalog. It is empty if all of Bazaar's disks were wiped.
   */
  readonly stock: readonly StockView[];
  /** The stock in each catalog's file. Pygmy's two can differ. Bazaar's catalog has no file, and is not listed. */
  readonly catalogs: readonly { readonly process: ProcessName; readonly stock: readonly StockView[] }[];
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
   * Up to `logRowsMax` rows of the log on the replica's disk, oldest first; show them all. They are the last row, the
   * newest orders and, if there is room, the newest other rows. So their indexes can have gaps.
   */
  readonly entries: readonly EntryView[];
  /**
   * The time until the replica seeks election, on its own clock, and the time at which that countdown began. Only a
   * running follower or candidate of Bazaar has one. An idle leader suspends its heartbeats, and extends the countdown.
   */
  readonly electionTimer: { readonly leftMs: number; readonly lengthMs: number } | undefined;
  /** Whether Bazaar's replica asks if it could win an election. Its status then says `candidate`, in the old term. */
  readonly isPreCandidate?: boolean;
  /** Whether Bazaar's replica has lost its disk, and no leader has yet agreed to refill it. */
  readonly hasLostLog?: boolean;
}

export interface EntryView {
  /** The entry's log index or, in the course protocol, its line number in the log file. */
  readonly index: number;
  /**
   * Set if this view stands for several consecutive log entries without orders. They range from `firstIndex` to
   * `index`.
   */
  readonly firstIndex?: number;
  /** `undefined` in a published protocol, which has no terms. */
  readonly term: number | undefined;
  /**
   * Whether this replica knows that the entry is committed, or knew it when it died. `undefined` in a published
   * protocol, which has no commit point.
   */
  readonly isCommitted: boolean | undefined;
  /** Whether the entry's only order was refused, and so took no stock. */
  readonly isRefused?: boolean;
  /** `repeat` marks a retried order, whose id already appears in an earlier entry. */
  readonly kind: "order" | "repeat" | "other";
  /** The short text shown for the entry, such as `1 Lamp`. */
  readonly label: string;
  /** The ids of the requests (see `RequestView`) that this log entry contains. */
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
  /** `undecided` means that the checker gave up, because too many orders have no answer. */
  readonly kind: "holds" | "broken" | "undecided";
  /** The verdict in one or two sentences for the user. */
  readonly text: string;
  /** The checker's own report of a violation, as preformatted text. */
  readonly proof: string | undefined;
  /**
   * The ids of the requests that show the violation. Unlike other old requests, these are never dropped from
   * `SystemView.requests`.
   */
  readonly requests: readonly number[];
}
