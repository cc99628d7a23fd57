/**
 * The protocol between the supervisor and its processes, over Node's IPC channel. Messages are rare and small. A
 * process begins its work when it receives `start`, and exits when the channel closes, because it must not run
 * without its supervisor.
 */

import type { Socket } from "node:net";
import type { FeatureEvent } from "../app/operation.ts";
import type { EventOf } from "../lib/event.ts";
import type { Address, ServiceAddress } from "../lib/net/address.ts";
import type { LinkRules } from "../lib/net/link-faults.ts";
import type { ListeningSocket } from "../lib/net/listening-socket.ts";
import type { ArchiveConfig, ArchiveStatus } from "./archive.ts";
import type { CourseConfig, TierAddress } from "./course.ts";
import type { Crash } from "./crash.ts";
import type { DialectName } from "./dialects.ts";
import type { FailureFacts, RefusedLog } from "./failure-facts.ts";
import type { ProcessMetrics, Sample } from "./metrics.ts";
import type { GroupMember, processEvents, StateChange } from "./process-events.ts";
import type { RequestEvent } from "./request-events.ts";
import type { Restoration } from "./restoration.ts";
import type { TierContents } from "./tier-contents.ts";

/** The identity of a new replica, whose data directory is yet to be created. */
export interface NewReplica {
  readonly cluster: string;
  readonly replica: number;
  /** The initial members of a new cluster. Absent if the replica joins an existing cluster. */
  readonly bootstrapIds?: readonly number[];
}

export interface OrderConfig {
  readonly role: "order";
  readonly name: string;
  readonly id: number;
  readonly cluster: string;
  /** Every order replica, this one included. */
  readonly orders: readonly ServiceAddress[];
  /** This replica's own directory, which the supervisor created together with the cluster. */
  readonly directory: string;
  /**
   * When the log is compacted, at least this many bytes of it are kept, so that replicas can catch up after being down.
   */
  readonly keptLogBytes: number;
  readonly segmentBytes: number;
  /** Whether the other replicas are starting at the same time as this one. */
  readonly isCommonStart?: boolean;
  /** Whether all roles run in one process, so that a failure of this replica ends the whole market. */
  readonly isStandalone?: boolean;
  /**
   * The URL of the external engine (etcd or PostgreSQL) that stores the replicated log; see
   * replication/external/port/engine-url.ts. Absent if the replicas run their own Raft log.
   */
  readonly engine?: string;
  readonly archive?: ArchiveConfig;
  /** The address on which the replica also listens for processes of other hosts. */
  readonly outside?: Address;
  /**
   * The market's definition, validated by the supervisor (market/definition/definition.ts). It is sent only if one
   * command can create all its items. For larger markets, the field `founding` names a file instead.
   */
  readonly market?: unknown;
  /**
   * The path of a file with the commands that create the market (processes/replica/bootstrap-file.ts). It is used
   * instead of `market` if the items do not fit into one command.
   */
  readonly founding?: string;
  /** How many of a new market's items one command creates. Only tests set it, to a smaller number than the default. */
  readonly foundingItems?: number;
  /**
   * The maximum estimated cost (market/values/work.ts) of applying one log entry. Only tests set it, to a smaller
   * number than the default.
   */
  readonly entryWork?: number;
  /** Set by the simulator, whose databases cannot be damaged silently. */
  readonly skipsScrubs?: boolean;
}

export interface CatalogConfig {
  readonly role: "catalog";
  readonly name: string;
  readonly id: number;
  readonly cluster: string;
  readonly orders: readonly ServiceAddress[];
  /** The address on which the catalog listens for front-ends. */
  readonly listen: Address;
}

/** A TLS certificate with its chain, and its private key, in PEM format. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/**
 * A front-end's configuration. It also carries the features' settings, which `settingsOf` in lib/command-line/setting.ts
 * reads.
 */
export interface FrontendConfig {
  readonly role: "frontend";
  readonly name: string;
  readonly id: number;
  readonly cluster: string;
  readonly orders: readonly ServiceAddress[];
  readonly catalogs: readonly ServiceAddress[];
  /**
   * The address of the front-end's HTTP server. If there is only one front-end, this is the public port. Otherwise each
   * front-end has its own port, and the supervisor also passes it connections from the public port (in a `connection`
   * message).
   */
  readonly listen: Address;
  /** Set if the supervisor keeps the port of `listen` open while this front-end restarts. See `ProcessHost.sharePort`. */
  readonly sharesPort?: true;
  /**
   * If set, client connections use TLS, with the certificate that `ProcessHost` provides. Connections that arrive on
   * the supervisor's `plainPort` stay unencrypted.
   */
  readonly tls?: { readonly plainPort: number };
  /** How long a client's idle connection stays open. */
  readonly keepAliveMs?: number;
  /**
   * The maximum number of replies that the front-end caches. With 0 it has no cache, and requests a lease only once a
   * read needs one. If unset, the cache is limited by its memory instead.
   */
  readonly cache?: number | undefined;
  /** The market's definition, without its items. */
  readonly market: unknown;
  /** The published course system whose HTTP API the front-end serves, in addition to Bazaar's own API. */
  readonly dialect?: DialectName;
  /** The token that protected routes require as `Authorization: Bearer`. Without a token, those routes are open. */
  readonly token?: string;
  /** The SHA-256, in hexadecimal digits, of an earlier token that is still accepted in addition to `token`. */
  readonly earlierTokenHash?: string;
  /**
   * A token that gives `bazaar` subcommands on this machine every permission. The supervisor generates a new one at
   * each start.
   */
  readonly localToken?: string;
  /** A number that distinguishes this start of the supervisor from its earlier starts. */
  readonly run?: number;
  /** The host's data directory. */
  readonly directory?: string;
  /** Whether other machines can reach the market's address. */
  readonly isPublic?: boolean;
  /** Whether orders of type `sell` require `token`, like the protected routes. */
  readonly guardsSells?: boolean;
  /** Whether the front-end passes a record of each request to `logRequest` of its `ProcessHost`. */
  readonly hasAccessLog?: boolean;
  /** Whether those records name the customer. */
  readonly logsCustomers?: boolean;
  /** Whether the front-end loads OpenTelemetry's SDK, which reads its settings from the environment. */
  readonly exportsTraces?: boolean;
  /** Origins whose web pages may use the API. `*` allows all. */
  readonly allowedOrigins?: readonly string[];
  /** The cluster's secret, 64 hexadecimal digits. It signs the idempotency keys that front-ends issue to clients. */
  readonly secret: string;
  /** The market's past restores from backups; absent if it was never restored. */
  readonly restorations?: readonly Restoration[];
}

export type ProcessConfig = OrderConfig | CatalogConfig | FrontendConfig | CourseConfig;

/** A replica's Raft state as shown in status and metrics. A pre-candidate is shown as a candidate. */
export type ReplicaState = Exclude<StateChange["state"], "pre-candidate">;

/**
 * Whether an order replica should become the leader, in a market on several hosts.
 * - `claim`: yes, and at once, because its newly started host cannot reach the leader.
 * - `fit`: yes.
 * - `last-resort`: only if no other replica leads. This applies if another replica is reachable from more hosts, or if
 *   this replica's host is draining, or has lost the lead to a takeover.
 * - `unfit`: never, for example because its host's clock is wrong.
 */
export type LeaderFitness = "claim" | "fit" | "last-resort" | "unfit";

/** What an order replica has learned since its start about damage to its database (processes/replica/healer.ts). */
export interface ScrubStatus {
  /** The Unix time of the last verdict. Absent before the first, like `position`. */
  readonly finishedAtMs?: number;
  /** The replica's position when that scrub began. */
  readonly position?: number;
  /** The first damage that this scrub found, if any. */
  readonly problem?: string;
  readonly isRunning?: boolean;
  /** A routine scrub is due, and has no verdict yet. Replicas with higher ids let it go first. */
  readonly isDue?: boolean;
  /** Why there has been no verdict for a day, if so. */
  readonly overdue?: string;
  /** The replica rebuilds its damaged database as soon as the others can replace it. */
  readonly wantsRebuild?: boolean;
  /** Asks every replica for a scrub that begins at or after this position. */
  readonly requestedPosition?: number;
  /** The replicas' hashes differed at this position, and have not all agreed since. */
  readonly disputedPosition?: number;
  /** The replica has copied its state from another one, and not all replicas have agreed since. */
  readonly isUnconfirmedCopy?: boolean;
}

/** The status that a process reports. The supervisor adds what it knows itself, such as `pid` and `up`. */
export interface ProcessStatus {
  /** For a front-end, the access mode that it enforces, such as `open` or `private`. */
  readonly access?: string;
  /**
   * Set by a front-end: whether other machines can reach it without encryption, because it has neither a certificate
   * nor a trusted proxy.
   */
  readonly isUnencrypted?: boolean;
  /** Set if one of `warnings` says that other machines reach an open market. */
  readonly warnsOfOpenMarket?: boolean;
  /** Warnings that the operator should investigate. */
  readonly warnings?: readonly string[];
  /** Set by the leader: the activities that are paused until an operator resumes them, such as waiting-list offers. */
  readonly paused?: readonly (Readonly<Record<"feature" | "title" | "meaning" | "advice", string>> & {
    readonly severity?: "notice";
  })[];
  /**
   * For an order replica, a number that increases with every start. Its peers ignore messages from earlier
   * incarnations.
   */
  readonly incarnation?: number;
  readonly state?: ReplicaState;
  readonly term?: number;
  readonly leader?: number;
  readonly position?: number;
  readonly commitIndex?: number;
  readonly lastIndex?: number;
  readonly hashes?: readonly { readonly position: number; readonly hash: string }[];
  /** The state hashes at the last ticks, by which replicas are compared in a quiet market. */
  readonly recentHashes?: readonly { readonly position: number; readonly hash: string }[];
  readonly stateHash?: string;
  readonly scrub?: ScrubStatus;
  readonly orders?: number;
  /** For an order replica, the rules version that the market has adopted (market/rules.ts). */
  readonly rules?: number;
  /** The newest rules version that the process supports. If absent, it is 1. */
  readonly knownRules?: number;
  /**
   * For an order replica, the members of the Raft group according to its log. `membersCommitted` says whether that
   * membership entry is committed.
   */
  readonly members?: readonly GroupMember[];
  readonly membersCommitted?: boolean;
  /** For a `recovering` replica, a text that says what it waits for. */
  readonly recovering?: string;
  /** What a recovering replica needs from its peers. */
  readonly awaits?: "log" | "state";
  /**
   * Set if the end of the replica's log was found damaged at startup, so that entries may be missing. Until the replica
   * has caught up, its vote counts only in a unanimous election.
   */
  readonly inDoubt?: boolean;
  /** The replica's disk has only the reserved space left: it accepts no new entries until there is more. */
  readonly diskFull?: boolean;
  /** How long the replica's pending disk writes have been stalled. Set only while the disk hangs. */
  readonly diskHangsMs?: number;
  /** For an order replica, the error message from etcd or PostgreSQL, if some kind of request to it keeps failing. */
  readonly engineProblem?: string;
  /** For an order replica, the status of the market's archive, if there is one. */
  readonly archive?: ArchiveStatus;
  /** For a front-end, the ids of the order replicas to which it is connected. */
  readonly reaches?: readonly number[];
  /** Set by a front-end whose leader has stopped committing entries. */
  readonly isLeaderStalled?: true;
  /** For a front-end that is draining, the number of connections with a request in progress. */
  readonly requests?: number;
  readonly cache?: CacheCounts;
  /** Set by the tiers of a published system. */
  readonly contents?: TierContents;
  readonly rssBytes: number;
}

/** The counters of a front-end's cache since the process started. */
export interface CacheCounts {
  readonly entries: number;
  readonly hits: number;
  readonly misses: number;
  readonly evictions: number;
  /**
   * The number of reads that skipped the cache, because it is off, the front-end has no lease, or such replies are
   * never cached.
   */
  readonly bypasses: number;
  /** The number of leases that expired or were lost. Each such event clears the whole cache. */
  readonly lapses: number;
}

/** The size of a host's data directory, and the space on its disk. */
export interface DiskUsage {
  /** The name of the host. Absent for the host that answers the status request. */
  readonly host?: string;
  readonly dataBytes: number;
  /** The disk's free space, without the part that is reserved for root. */
  readonly freeBytes: number;
  /** How many more files the disk can hold. Absent if its file system has no such limit. */
  readonly freeInodes?: number;
  readonly totalBytes: number;
  /**
   * The estimated time until the disk is full, at the growth rate of the last few hours. Absent if the disk is not
   * filling up, or the host has run for less than an hour.
   */
  readonly fullInSeconds?: number;
}

/** The body of `GET /cluster` and of `status --json`. */
export interface ClusterStatus {
  readonly market: string;
  /** Set for Pygmy's protocol (published/), which never has a leader, and whose order servers each keep their own orders. */
  readonly isLeaderless?: true;
  /** The published system whose protocol runs, if any. */
  readonly protocol?: DialectName;
  /** The tiers that `up --addresses` leaves to the user, if any. They are not among `processes`, but one may be the leader. */
  readonly externalTiers?: readonly TierAddress[];
  /** The path of the market's items in the API, such as `stocks`. */
  readonly resource: string;
  readonly engine: string;
  readonly leader: string | null;
  readonly term: number;
  /** Present if all roles run in one process, by `up --standalone`. */
  readonly standalone?: true;
  /** The network links between processes that an operator has cut or slowed to simulate faults, if any. */
  readonly links?: LinkRules;
  /** Other hosts of the market that do not answer, if any. */
  readonly silentHosts?: readonly string[];
  /** The leader according to etcd or PostgreSQL, if it is on another host that runs. That host may be among `silentHosts`. */
  readonly remoteLeader?: { readonly name: string; readonly host: string };
  /** Other hosts whose clocks differ greatly from this host's, if any. A positive offset means that the other clock is ahead. */
  readonly clockOffsets?: readonly { readonly host: string; readonly seconds: number }[];
  /** The error message from etcd or PostgreSQL, if the supervisor's requests to it keep failing. */
  readonly engineProblem?: string;
  /** Set if the reporting host's address of PostgreSQL has `replication=none`. */
  readonly isEngineUnreplicated?: true;
  /** How the reporting supervisor's connection to PostgreSQL is protected, while it has one. */
  readonly engineTransport?: "plain" | "unverified" | "verified";
  /** Set if this host has the variable PGSSLROOTCERT, but does not use it. */
  readonly isAuthorityIgnored?: boolean;
  /** With etcd or PostgreSQL: why a replica of the reporting host cannot lead, and what to do about it. */
  readonly obstacle?: string;
  /**
   * Present while the reporting host is draining (preparing to shut down). `hasSuccessor` means that a replica on
   * another host could take over as the leader.
   */
  readonly drain?: { readonly forMs: number; readonly hasSuccessor: boolean };
  /** The disk usage of each host that reports it. */
  readonly disks?: readonly DiskUsage[];
  readonly processes: readonly ({
    readonly name: string;
    readonly role: ProcessConfig["role"];
    readonly id: number;
    readonly pid: number | null;
    readonly address: string;
    readonly port: number;
    /** The name of the host that runs the process. Absent for the host that answers the status request. */
    readonly host?: string;
    readonly up: boolean;
    /** For an order replica, its role in the group according to the leader's log, or `none` if it is not a member. */
    readonly membership?: "voter" | "learner" | "none";
    /**
     * The process's lifecycle state; the name `life` is kept for compatibility. `paused` means stopped by SIGSTOP.
     * `failed` means that the process is not restarted, because its start cannot succeed or has failed several times.
     */
    readonly life: "starting" | "ready" | "paused" | "down" | "failed";
    /** Why the process has failed, and what to do. */
    readonly failure?: string;
    /** For an order replica that has failed: the log entry that it cannot apply. */
    readonly failedEntry?: number;
    /** For an order replica that has failed: why it must not continue from its log. */
    readonly refusedLog?: RefusedLog;
    /** The reason for the last crash. Set only while the process is in a crash loop. */
    readonly crashing?: string;
    /** The process runs but did not respond in time, so its status may be out of date. */
    readonly silent?: true;
    /** Set for a front-end whose host is draining (preparing to shut down). */
    readonly draining?: true;
    /** For a front-end: why it cannot use its TLS certificate files, if they were replaced with unusable ones. */
    readonly certificateProblem?: string;
    readonly restarts: number;
  } & Partial<ProcessStatus>)[];
}

export type ProcessRow = ClusterStatus["processes"][number];

/** An event that a process reports, for the timeline of `watch`. */
export type ProcessEvent = EventOf<typeof processEvents> | FeatureEvent | RequestEvent;

/**
 * The fields of one line of the access log, which docs/operate/monitoring.md#the-access-log explains. Undefined fields are left out of the
 * line.
 */
export interface RequestRecord {
  readonly id: string;
  readonly method: string;
  readonly route: string | undefined;
  readonly status: number;
  readonly reason: string | undefined;
  readonly ms: number;
  readonly position: number | undefined;
  readonly order: number | undefined;
  readonly orders?: readonly (readonly [first: number, last: number])[];
  readonly moreOrders?: number;
  readonly replayed: true | undefined;
  readonly cache: string | undefined;
  readonly keyId: number | undefined;
  readonly items?: readonly (string | number)[] | undefined;
  readonly refusedItem?: string | undefined;
  readonly customer?: string | undefined;
  readonly traceId?: string | undefined;
}

/**
 * A change to the members of the Raft group. An added replica first receives the log as a learner. The leader makes it
 * a voter when it has almost caught up.
 */
export type MemberChange =
  | { readonly kind: "add"; readonly replica: ServiceAddress }
  | { readonly kind: "remove"; readonly id: number };

/** Why a membership change cannot begin now; see replication/raft/membership-changes.ts. */
export type MemberChangeRefusal =
  "not-leading" | "too-early" | "pointless" | "not-ready" | "no-majority" | "leads";

/** For `check --deep`: the state hash of a replica, recomputed from the rows of its store (`Digest` in storage/store/port.ts). */
export interface StateDigest {
  readonly position: number;
  /** The state hash that the store has recorded. Like `computed`, it has 32 hexadecimal digits. */
  readonly stored: string;
  readonly computed: string;
  /** Set if damage kept the rows from being hashed. Only `problems` then has a meaning. */
  readonly isUnreadable?: true;
  readonly problems: readonly string[];
}

export interface DigestFailure {
  readonly error: string;
}

export type FromProcess =
  | { readonly kind: "ready" }
  /** `monotonicMs` is the time by the monotonic clock, which all processes of a machine share. */
  | { readonly kind: "event"; readonly monotonicMs: number; readonly event: ProcessEvent }
  /** Complete access log lines, and the number of lines that the front-end had to drop after them. */
  | { readonly kind: "requests"; readonly lines: string; readonly dropped: number }
  | { readonly kind: "status"; readonly ticket: number; readonly status: ProcessStatus }
  /**
   * The reply to `ping`, which shows that the event loop runs. `isFull` means that the front-end would refuse another
   * connection. `wantsPort` answers `offersPort`: the front-end will send `ask-port` instead of binding the port.
   */
  | { readonly kind: "pong"; readonly isFull?: true; readonly wantsPort?: true }
  /** Sent together with the listening socket that a front-end with `sharesPort` has bound. */
  | { readonly kind: "keep-port" }
  /** The front-end is ready to accept connections on the offered port. The reply is `port`. */
  | { readonly kind: "ask-port" }
  /**
   * The reply to `connection`, sent before reading from the connection. Without it, the supervisor may pass the
   * connection to another front-end.
   */
  | { readonly kind: "taken" }
  /** Sent by a front-end for `GET /cluster`. */
  | { readonly kind: "ask-cluster"; readonly ticket: number }
  | { readonly kind: "metrics"; readonly ticket: number; readonly samples: readonly Sample[] }
  /** Sent by a front-end for `GET /metrics`. */
  | { readonly kind: "ask-all-metrics"; readonly ticket: number }
  | {
      readonly kind: "change-answered";
      readonly ticket: number;
      readonly refusal: MemberChangeRefusal | null;
    }
  | { readonly kind: "scratch-answered"; readonly ticket: number; readonly error?: string }
  | { readonly kind: "lead-on-answered"; readonly ticket: number; readonly leadsOn: boolean }
  /**
   * The process received SIGTERM or SIGHUP, which may have been sent to all processes. It waits for `stop`.
   */
  | { readonly kind: "told-to-end" }
  /** `digest` is absent if the process is still starting. */
  | { readonly kind: "digest"; readonly ticket: number; readonly digest?: StateDigest | DigestFailure }
  /** An order replica has applied the commands up to this position. `isLogLost` means that the log lacks some of them. */
  | { readonly kind: "reached"; readonly position: number; readonly isLogLost?: boolean }
  /** Sent just before an error ends the process. It may be lost. */
  | { readonly kind: "crashed"; readonly crash: Crash }
  /** The process cannot continue, and a restart would not help. `message` is for the operator; the process then exits. */
  | ({ readonly kind: "failed"; readonly message: string } & FailureFacts);

export type ToProcess =
  /**
   * Tells a replica that its earlier runs crashed repeatedly while applying this log entry. See
   * `ProcessHost.repeatedCrash`.
   */
  | { readonly kind: "repeated-crash"; readonly crash: Crash }
  /** Start work with this configuration. */
  | { readonly kind: "start"; readonly config: ProcessConfig }
  /** Replace the rules for injected link faults. `self` is the name of this process. Sent before `start` if there are any. */
  | { readonly kind: "links"; readonly self: string; readonly rules: LinkRules }
  /** Updates `ProcessHost.highestPosition`. Sent to order replicas before `start`, and at every change. */
  | { readonly kind: "highest-position"; readonly position: number }
  | { readonly kind: "fitness"; readonly fitness: LeaderFitness }
  /** Whether the host is draining. Sent to front-ends before `start` and at every change. */
  | { readonly kind: "drain"; readonly on: boolean }
  | { readonly kind: "ask-status"; readonly ticket: number }
  | { readonly kind: "ask-digest"; readonly ticket: number }
  | { readonly kind: "ask-metrics"; readonly ticket: number }
  /**
   * A liveness check. `hasBacklog` means that connections to the public port are waiting for a front-end. `offersPort`
   * is sent before `start`, and means that the supervisor has kept the listening socket of the front-end's last run.
   */
  | { readonly kind: "ping"; readonly hasBacklog?: true; readonly offersPort?: true }
  /** Sent together with the kept listening socket, or without one if the supervisor has closed it meanwhile. */
  | { readonly kind: "port" }
  /** Sent together with a socket: a client's connection to the public port. */
  | { readonly kind: "connection" }
  /** The current certificate. Sent to front-ends that speak TLS, before `start` and at every change. */
  | { readonly kind: "certificate"; readonly certificate: Certificate }
  | { readonly kind: "cluster"; readonly ticket: number; readonly cluster: ClusterStatus }
  | { readonly kind: "all-metrics"; readonly ticket: number; readonly processes: readonly ProcessMetrics[] }
  /** The order replicas have changed. Replaces `orders` of the configuration. */
  | { readonly kind: "replicas"; readonly orders: readonly ServiceAddress[] }
  /** Asks the leader to begin a change of members. The reply is `change-answered`. */
  | { readonly kind: "change-members"; readonly ticket: number; readonly change: MemberChange }
  /** Asks the leader not to transfer leadership for `forMs`, because a subcommand is about to act on the leader. */
  | { readonly kind: "lead-on"; readonly ticket: number; readonly forMs: number }
  /**
   * Starts a second instance of the process's role, which serves the temporary market of the warm-up. If `config` is
   * absent, stops that instance.
   */
  | { readonly kind: "scratch"; readonly ticket: number; readonly config?: ProcessConfig }
  /**
   * `on` says whether a watcher is connected; frequent events are sent only then. Events about individual requests are
   * sent only if `requests` is true as well.
   */
  | { readonly kind: "watch"; readonly on: boolean; readonly requests?: boolean }
  /** A leader first hands over its leadership, unless the whole market is stopping. */
  | { readonly kind: "stop"; readonly isMarketStopping?: boolean };

/**
 * The services that a replica, catalog or front-end gets from the process that runs it
 * (processes/supervisor/children/process-host.ts).
 */
export interface ProcessHost {
  emit(event: ProcessEvent): void;
  /** Adds a line to the access log, or drops it. Never blocks. */
  logRequest?(record: RequestRecord): void;
  /**
   * Whether a watcher, such as `bazaar watch`, is connected to the supervisor. Frequent events (more than one a second)
   * are emitted only while this is true.
   */
  readonly watched: boolean;
  /** Whether a connected watcher has asked for events about individual requests (request-events.ts). */
  readonly tracesRequests?: boolean;
  /** The whole cluster's status, from the supervisor. */
  cluster(): Promise<ClusterStatus>;
  /** The metrics of all processes, this one included, from the supervisor. */
  metrics(): Promise<readonly ProcessMetrics[]>;
  /** The process's limit on open files and connections, if known. */
  readonly openFilesMax?: number | undefined;
  /** The current certificate of a front-end that speaks TLS. */
  readonly certificate?: Certificate | undefined;
  /** Gives the supervisor a copy of the front-end's listening socket, to keep for the next run. */
  sharePort?(socket: ListeningSocket): void;
  /**
   * Set if the supervisor has kept the listening socket of this front-end's last run, so that connections may be
   * waiting. Resolves to the socket, on which the caller must listen at once, or to `undefined` if it was closed.
   */
  readonly takeKeptPort?: (() => Promise<ListeningSocket | undefined>) | undefined;
  /**
   * Registers a listener that gets the full list of order replicas whenever the list changes. The listener is called
   * even during startup, because the process may be waiting for replicas that have since been removed.
   */
  onReplicas?(listener: (orders: readonly ServiceAddress[]) => void): void;
  /**
   * Registers a listener for whether the host is draining (preparing to shut down). It is called at once, and again at
   * every change.
   */
  onDraining?(listener: (isDraining: boolean) => void): void;
  /** The highest log position that any order replica has reported to the supervisor (by calling `reached`). */
  readonly highestPosition?: number;
  reached?(position: number, isLogLost?: boolean): void;
  /**
   * Aborted when this replica, catalog or front-end must stop. A startup that is still waiting for other processes then
   * returns at once.
   */
  readonly stopSignal?: AbortSignal;
  /** How suitable this replica is as the leader. The default is `fit`. */
  readonly fitness?: LeaderFitness;
  /**
   * Shows the message to the operator, and exits soon. The process is not restarted. If this method is absent, call
   * `fatal` instead.
   */
  fail?(message: string, facts?: FailureFacts): void;
  /**
   * Set if earlier runs of this order replica have crashed repeatedly while applying this log entry. The replica must
   * stop before that entry, and call `fail`.
   */
  readonly repeatedCrash?: Crash | undefined;
  /**
   * Log the error and exit with code 1. For errors that must stop the process at once, such as a failed fsync or
   * assertion.
   */
  fatal(error: unknown): void;
}

/** What `startOrderReplica`, `startCatalog` and `startFrontend` resolve to once the process is ready. */
export interface RunningProcess {
  status(): ProcessStatus;
  /** The metrics that are specific to this kind of process, in addition to those that every process has. */
  metrics?(): readonly Sample[];
  /** Passes a front-end a client's connection that the supervisor has accepted on the public port. */
  connection?(socket: Socket): void;
  /** For front-ends: whether this process has reached its limit on client connections. */
  isFull?(): boolean;
  /**
   * Tells a front-end whether connections to the public port are queued at the supervisor, waiting for a front-end to
   * take them. Called at each of the supervisor's pings.
   */
  notePortBacklog?(hasBacklog: boolean): void;
  /** Order replicas: begin a Raft membership change. Returns the reason if it cannot begin. */
  changeMembers?(change: MemberChange): MemberChangeRefusal | undefined;
  /**
   * For order replicas: asks the leader not to transfer its leadership for `forMs`. Returns false if this replica is
   * not the leader. If the method is missing, callers assume true.
   */
  leadOn?(forMs: number): boolean;
  /** Order replicas: transfers the leadership before `stop`. Resolves within a second, also without a successor. */
  handOver?(): Promise<void>;
  /** Order replicas: recompute the state hash from the rows of the store. Returns a `StateDigest`. */
  digest?(): Promise<unknown>;
  /** Stop cleanly: finish what was accepted, close files and sockets. */
  stop(): Promise<void>;
}
