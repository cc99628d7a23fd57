/**
 * Owns all processes of a running market: starts them in parallel, restarts those that exit, stops them in the right
 * order, and reports the cluster's status.
 */

import { present } from "../../../lib/assert.ts";
import type { ServiceAddress } from "../../../lib/net/address.ts";
import { type LinkRules, noLinkRules } from "../../../lib/net/link-faults.ts";
import { within } from "../../../lib/waiting.ts";
import type { ProcessMetrics, Sample } from "../../../protocol/metrics.ts";
import type { Certificate, ClusterStatus, DiskUsage, ProcessConfig } from "../../../protocol/process.ts";
import { highestWatchLevel, isRequestEvent, type WatchLevel } from "../../../protocol/request-events.ts";
import type { ObservedEvent, TimelineEvent } from "../../../protocol/timeline.ts";
import { digestTimeoutMs, type ReplicaDigest } from "../control/control.ts";
import type { HighestPosition } from "../data-directory/highest-position.ts";
import { clusterStatus, type MarketDescription } from "./cluster-status.ts";
import type { ConnectionTarget } from "./connection-target.ts";
import { EventClock, monotonicMs } from "./event-clock.ts";
import { linkRulesForProcess } from "./link-rules.ts";
import { type HostStatus, mergeHostStatuses } from "./merge-host-statuses.ts";
import { type ProcessPlan, SupervisedProcess } from "./supervised-process.ts";
import { Watchdog } from "./watchdog.ts";

/**
 * How long each role may take to stop before it is killed, which loses no data. The sum stays below the ten seconds
 * after which `docker stop` kills everything.
 */
const stopTimeoutMs = { frontend: 4_500, catalog: 1_000, order: 2_500 } as const;

/**
 * How long the supervisor waits for a killed process to exit. A process that is blocked on a hung disk exits only when
 * the disk responds.
 */
const killTimeoutMs = 1_000;

/**
 * The kinds of event watcher: a client on this host, a client on another host, or the standard output of `bazaar up`.
 */
type WatcherKind = "here" | "elsewhere" | "output";

export type HostProblems = Pick<
  ClusterStatus,
  | "engineProblem"
  | "clockOffsets"
  | "isEngineUnreplicated"
  | "engineTransport"
  | "isAuthorityIgnored"
  | "obstacle"
  | "remoteLeader"
>;

/** What this supervisor knows of the processes on other hosts. */
export interface RemoteHosts {
  statuses(): Promise<readonly HostStatus[]>;
  problems(): HostProblems;
  /** Whether a replica of another host could take over the leadership. */
  readonly hasSuccessor: boolean;
  metrics(): Promise<readonly ProcessMetrics[]>;
}

/** Measures the disk usage and other metrics that belong to the host, and not to one process. */
export interface HostGauges {
  disk(): Promise<DiskUsage | undefined>;
  samples(): Promise<readonly Sample[]>;
}

export class Supervisor {
  readonly highestPosition: HighestPosition;
  /** Whether all roles run in this process. */
  readonly isStandalone: boolean;
  readonly market: MarketDescription;
  readonly #watchdog: Watchdog | undefined;
  #processes: readonly SupervisedProcess[];
  readonly #onTimelineEvent: (event: TimelineEvent) => void;
  readonly #clock = new EventClock();
  readonly #started: PromiseWithResolvers<void> = Promise.withResolvers();
  #links = noLinkRules;
  #drainingSinceMs: number | undefined;
  /** The warnings since `stop` was called, such as that the archive lacks the newest changes. Undefined before. */
  stopWarnings: Set<string> | undefined;
  readonly #watchers = new Map<WatcherKind, WatchLevel>();
  /** This host's current order replicas. Undefined until the market's list of replicas first changes. */
  #localReplicas: readonly ServiceAddress[] | undefined;
  /** The order replicas of the other hosts. */
  #remoteReplicas: readonly ServiceAddress[] = [];
  /** The processes on other hosts. Undefined if the market runs only on this host. */
  remoteHosts: RemoteHosts | undefined;
  gauges: HostGauges | undefined;

  /**
   * Starts every process. `run` is a random id for this start of the market. It appears on each process's command line,
   * so that the watchdog can recognise the processes (watchdog.ts).
   */
  constructor(
    market: MarketDescription,
    run: string,
    plans: readonly ProcessPlan[],
    highestPosition: HighestPosition,
    timeline: (event: TimelineEvent) => void,
  ) {
    this.highestPosition = highestPosition;
    this.market = market;
    this.#onTimelineEvent = timeline;
    this.#processes = plans.map((plan) => this.#createProcess(plan));
    this.isStandalone = plans.some(({ inline }) => inline !== undefined);
    this.#watchdog = this.isStandalone ? undefined : new Watchdog(run);
    for (const process of this.#processes) process.spawn();
    if (!this.isStandalone) process.on("SIGCHLD", this.#recordOutsideSignals);
  }

  readonly #recordOutsideSignals = (): void => {
    for (const process of this.#processes) process.recordOutsideSignal();
  };

  get isLeaderless(): boolean {
    return this.market.isLeaderless === true;
  }

  #createProcess(plan: ProcessPlan): SupervisedProcess {
    const process = new SupervisedProcess(plan, {
      reached: (position) => this.recordReachedPosition(position),
      onEvent: (observed) => {
        if (observed.event.kind === "course-contents")
          return plan.log.logContents(this.#clock.unixMs(observed.monotonicMs), observed.event);
        const published = this.#publish(observed);
        if (this.market.engine === "course" || !isRequestEvent(observed.event)) plan.log.logEvent(published);
      },
      changed: () => this.#onProcessChanged(),
      cluster: () => this.statusOfAllHosts(),
      metrics: () => this.metricsOfAllHosts(),
    });
    this.#sendHighestPosition(process);
    return process;
  }

  /**
   * Records that a replica on any host has applied the commands up to `position`. If that is a new maximum, this host's
   * replicas are told.
   */
  recordReachedPosition(position: number): void {
    if (this.highestPosition.raise(position))
      for (const process of this.#processes) this.#sendHighestPosition(process);
  }

  #sendHighestPosition(process: SupervisedProcess): void {
    if (process.plan.role === "order")
      process.set({ kind: "highest-position", position: this.highestPosition.value });
  }

  #publish({ monotonicMs, process, event }: ObservedEvent): TimelineEvent {
    const published = { at: this.#clock.unixMs(monotonicMs), process, event };
    if (event.kind === "warning") this.stopWarnings?.add(event.message);
    this.#onTimelineEvent(published);
    return published;
  }

  /**
   * Publishes a supervisor event about the named process, and writes it to that process's log if the process still
   * exists.
   */
  emit(process: string, event: ObservedEvent["event"]): void {
    const published = this.#publish({ monotonicMs: monotonicMs(), process, event });
    this.process(process)?.plan.log.logEvent(published);
  }

  /** Starts an additional process. It is listed after the existing processes with the same role. */
  add(plan: ProcessPlan, config: ProcessConfig): void {
    const process = this.#createProcess(plan);
    const last = this.#processes.findLastIndex(({ plan: { role } }) => role === plan.role);
    this.#processes = this.#processes.toSpliced(last + 1, 0, process);
    process.spawn();
    process.set({ kind: "start", config });
    if (this.#remoteReplicas.length > 0)
      process.updateReplicas([...(this.#localReplicas ?? []), ...this.#remoteReplicas]);
    this.#sendWatchLevel(process);
  }

  /** Stop a process, and remove it from the list. */
  async remove(name: string): Promise<void> {
    const process = this.process(name);
    if (process === undefined) return;
    await process.stop();
    this.#processes = this.#processes.filter((each) => each !== process);
    await process.plan.log.close();
  }

  updateLocalReplicas(orders: readonly ServiceAddress[]): void {
    this.#localReplicas = orders;
    const all = [...orders, ...this.#remoteReplicas];
    for (const process of this.#processes) process.updateReplicas(all);
  }

  /**
   * Records `orders` as the current order replicas of the other hosts, and tells this host's processes. `own` lists the
   * replicas that this host had at startup.
   */
  updateRemoteReplicas(own: readonly ServiceAddress[], orders: readonly ServiceAddress[]): void {
    this.#remoteReplicas = orders;
    this.updateLocalReplicas(this.#localReplicas ?? own);
  }

  /** The metrics of this host and its processes. */
  async localMetrics(): Promise<readonly ProcessMetrics[]> {
    const asked = Promise.all(this.#processes.map((process) => process.askMetrics()));
    const samples = (await this.gauges?.samples()) ?? [];
    return [...(await asked), { process: "supervisor", role: "supervisor", samples }];
  }

  get processes(): readonly SupervisedProcess[] {
    return this.#processes;
  }

  /** Resolves when every process is ready, paused or has failed. */
  get started(): Promise<void> {
    return this.#started.promise;
  }

  process(name: string): SupervisedProcess | undefined {
    return this.#processes.find(({ plan }) => plan.name === name);
  }

  get #frontends(): readonly SupervisedProcess[] {
    return this.#processes.filter(({ role }) => role === "frontend");
  }

  /** The handles for passing client connections to the front-ends, one per front-end. */
  get connectionTargets(): readonly ConnectionTarget[] {
    return this.#frontends.map(({ connections }) => connections);
  }

  configure(configs: readonly ProcessConfig[]): void {
    for (const config of configs) {
      present(this.process(config.name), config.name).set({ kind: "start", config });
    }
  }

  /** Sets the certificate for the front-ends' new connections. Call it before `configure`, and at every change. */
  setCertificate(certificate: Certificate): void {
    for (const process of this.#frontends) {
      process.certificateProblem = undefined;
      process.set({ kind: "certificate", certificate });
    }
  }

  /** Reports that the certificate's files cannot be used. The status shows this until `setCertificate` is called. */
  setCertificateProblem(message: string): void {
    for (const process of this.#frontends) process.certificateProblem = message;
    this.emit("supervisor", { kind: "warning", message });
  }

  get isDraining(): boolean {
    return this.#drainingSinceMs !== undefined;
  }

  /**
   * Starts or stops draining this host, and tells the front-ends. The replicas give up leadership later, after this
   * host has exchanged status records with the other hosts (hosts/leader-eligibility.ts).
   */
  setDraining(on: boolean): void {
    if (on === this.isDraining) return;
    this.#drainingSinceMs = on ? performance.now() : undefined;
    for (const process of this.#frontends) process.set({ kind: "drain", on });
    this.emit("supervisor", { kind: "warning", message: `this host is ${on ? "" : "no longer "}draining` });
  }

  setWatched(level: WatchLevel, by: WatcherKind = "here"): void {
    if (level === (this.#watchers.get(by) ?? "off")) return;
    this.#watchers.set(by, level);
    for (const process of this.#processes) this.#sendWatchLevel(process);
  }

  #sendWatchLevel(process: SupervisedProcess): void {
    const level = highestWatchLevel([...this.#watchers.values()]);
    process.set({ kind: "watch", on: level !== "off", requests: level === "requests" });
  }

  /** The network links that are cut or slowed for fault injection. */
  get links(): LinkRules {
    return this.#links;
  }

  /**
   * Replaces the rules that cut or slow network links. Resolves when every affected process has applied its rules or
   * has timed out. A paused process applies them when it is resumed, before any later message.
   */
  async setLinks(rules: LinkRules): Promise<void> {
    const before = this.#links;
    this.#links = rules;
    const affected = this.#processes.filter(({ plan: { name } }) => {
      return (
        linkRulesForProcess(before, name) !== noLinkRules || linkRulesForProcess(rules, name) !== noLinkRules
      );
    });
    for (const process of affected) {
      const { name: self } = process.plan;
      process.set({ kind: "links", self, rules: linkRulesForProcess(rules, self) });
    }
    await Promise.all(affected.map((process) => process.ask("ask-status", {})));
  }

  /** The metrics of all hosts. */
  async metricsOfAllHosts(): Promise<readonly ProcessMetrics[]> {
    const [own, others = []] = await Promise.all([this.localMetrics(), this.remoteHosts?.metrics()]);
    return [...own, ...others];
  }

  /** The status of all hosts. */
  async statusOfAllHosts(): Promise<ClusterStatus> {
    const [own, others = []] = await Promise.all([this.status(), this.remoteHosts?.statuses()]);
    return { ...mergeHostStatuses(own, others), ...this.remoteHosts?.problems() };
  }

  #drainStatus(): Pick<ClusterStatus, "drain"> {
    if (this.#drainingSinceMs === undefined) return {};
    const forMs = Math.round(performance.now() - this.#drainingSinceMs);
    return { drain: { forMs, hasSuccessor: this.remoteHosts?.hasSuccessor ?? false } };
  }

  /** The status of the processes on this host. */
  async status(): Promise<ClusterStatus> {
    // Measure the disk first, so that the processes' statuses do not go stale during the measurement.
    const disk = await this.gauges?.disk();
    const processes = this.#processes;
    const answers = await Promise.all(processes.map((process) => process.ask("ask-status", {})));
    const responded = new Set(processes.filter((_, i) => answers[i] !== undefined));
    return {
      ...clusterStatus(this.market, processes, responded, this.#links),
      ...(disk && { disks: [disk] }),
      ...this.#drainStatus(),
      ...(this.isStandalone && { standalone: true }),
    };
  }

  async collectDigests(): Promise<readonly ReplicaDigest[]> {
    const replicas = this.#processes.filter(({ plan }) => plan.role === "order");
    return await Promise.all(
      replicas.map(async (replica) => {
        const response = await replica.ask("ask-digest", {}, digestTimeoutMs);
        return { name: replica.plan.name, ...(response?.digest && { digest: response.digest }) };
      }),
    );
  }

  /**
   * Stops all processes. Front-ends stop first, so that catalogs and replicas can still serve the front-ends' remaining
   * requests.
   */
  async stop(): Promise<void> {
    this.stopWarnings ??= new Set();
    process.off("SIGCHLD", this.#recordOutsideSignals);
    for (const process of this.#processes) process.disableRestart();
    for (const role of ["frontend", "catalog", "order"] as const) {
      const ofRole = this.#processes.filter(({ plan }) => plan.role === role);
      await Promise.all(ofRole.map((process) => this.#stopOrWarn(process, stopTimeoutMs[role])));
    }
    await within(killTimeoutMs, this.highestPosition.written());
    await this.#watchdog?.close();
    await Promise.all(this.#processes.map(({ plan }) => plan.log.close()));
  }

  async #stopOrWarn(process: SupervisedProcess, withinMs: number): Promise<void> {
    if ((await within(withinMs + killTimeoutMs, process.stop(withinMs, true))) !== "late") return;
    const message = `was killed but has not exited (pid ${process.pid}): it waits for a disk that does not respond`;
    this.emit(process.plan.name, { kind: "warning", message });
  }

  /** Kill all processes at once. */
  killAll(): void {
    for (const process of this.#processes) process.kill(true);
  }

  #onProcessChanged(): void {
    // Leave out processes without a pid: this also runs while the constructor is still spawning them.
    this.#watchdog?.watch(this.#processes.flatMap(({ pid }) => pid ?? []));
    if (this.#processes.every(({ life }) => life === "ready" || life === "failed" || life === "paused")) {
      this.#started.resolve();
    }
  }
}
