/**
 * Coordinates this host with the market's other hosts: publishes this host's record, tracks the other hosts' records,
 * and answers requests from their supervisors.
 */

import { createHmac } from "node:crypto";
import { latestRules } from "../../../app/schema.ts";
import { usageFailure } from "../../../lib/command-line/command-failure.ts";
import { processGroups } from "../../../lib/command-line/process-groups.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import type { Address, SecureAddress, ServiceAddress } from "../../../lib/net/address.ts";
import { poll } from "../../../lib/waiting.ts";
import type { ProcessMetrics } from "../../../protocol/metrics.ts";
import type { Deployment } from "../../../protocol/recovery-advice.ts";
import type { WatchLevel } from "../../../protocol/request-events.ts";
import type { TimelineEvent } from "../../../protocol/timeline.ts";
import { type ObservedEngine, observeEngine } from "../../../replication/external/observed-engine.ts";
import { openEngine } from "../../../replication/external/open-engine.ts";
import {
  ignoresAuthorityVariable,
  isUnreplicatedEngine,
} from "../../../replication/external/port/engine-url.ts";
import type { Layout } from "../children/layout.ts";
import type { HostStatus } from "../children/merge-host-statuses.ts";
import type { HostProblems, RemoteHosts, Supervisor } from "../children/supervisor.ts";
import {
  type ControlKind,
  type ControlReply,
  type ControlRequest,
  done,
  refused,
} from "../control/control.ts";
import { ControlServer } from "../control/control-server.ts";
import { orderReplicaName } from "../data-directory/data-directory.ts";
import { type HostRecord, replicaAddressesOfHost } from "../data-directory/host-record.ts";
import { type ControlledMarket, handleControlRequest } from "../requests/control-requests.ts";
import { EngineSurvey } from "./engine-survey.ts";
import { clockToleranceMs } from "./fitness.ts";
import { twinAdvice, twinProblem } from "./host-identity.ts";
import { hostMetrics } from "./host-metrics.ts";
import { HostRegistry, type KnownHost, proofWait } from "./host-registry.ts";
import { type ArchiveWitness, LeaderEligibility } from "./leader-eligibility.ts";
import { hostOfReplica, LeaderTakeover, type ReplicaView } from "./leader-takeover.ts";
import { OtherHosts } from "./other-hosts.ts";
import { routeRequest } from "./route-request.ts";
import { awaitsState, StateRecovery } from "./state-recovery.ts";

/** Derives the encryption key for connections between hosts from the market's secret. */
export const deriveInterHostKey = (secret: string): string =>
  createHmac("sha256", secret).update("connections between hosts").digest("hex");

export interface HostGroupOptions {
  readonly url: string;
  readonly name: string;
  readonly cluster: string;
  readonly layout: Layout;
  readonly control: SecureAddress;
  readonly market: () => ControlledMarket;
  readonly supervisor: Supervisor;
  readonly areHostsDisposable: boolean;
  /** Stops this host with an error message. */
  readonly fail: (message: string) => void;
  readonly deployment: Deployment;
  /** Set with `--auto-restore`. The archive then stands in for hosts that are gone: it has their state, and vouches for the log. */
  readonly witness: ArchiveWitness | undefined;
  /** Called with each event from another host, while a client on this host is watching events. */
  readonly publish: (event: TimelineEvent) => void;
}

export class HostGroup implements RemoteHosts {
  readonly #options: HostGroupOptions;
  readonly #engine: ObservedEngine;
  readonly #survey: EngineSurvey;
  readonly #otherHosts: OtherHosts;
  readonly #registry: HostRegistry;
  readonly #eligibility: LeaderEligibility;
  readonly #takeover = new LeaderTakeover(
    async (host) => (await this.#otherHosts.statusOf(host)) !== undefined,
  );
  readonly recovery: StateRecovery;
  readonly #server: ControlServer;
  #upHostNames = new Set<string>();
  /**
   * The other hosts' addresses and up/down states after the previous sync, as JSON. It is compared to detect changes.
   */
  #lastHostStates = "";

  private constructor(options: HostGroupOptions, server: ControlServer) {
    const { url, control, supervisor } = options;
    this.#options = options;
    this.#server = server;
    const { deployment, witness } = options;
    this.#eligibility = new LeaderEligibility(witness, this.#takeover);
    this.recovery = new StateRecovery(supervisor, { ...deployment, url, restores: witness !== undefined });
    this.#engine = observeEngine(openEngine(url), (words) =>
      this.#warn(options.name, `the engine that keeps the log: ${words}`),
    );
    this.#survey = new EngineSurvey(this.#engine);
    this.#otherHosts = new OtherHosts(control.key, options.publish);
    this.#registry = new HostRegistry({
      engine: this.#engine,
      self: () => this.#buildOwnRecord(),
      areHostsDisposable: options.areHostsDisposable,
      onTwin: (twin) => options.fail(`${twinProblem(twin)} This one started later, and stops. ${twinAdvice}`),
      statusOf: (peer) => this.#otherHosts.statusOf(peer),
      synced: (self, others) => this.#onSynced(self, others),
    });
    supervisor.remoteHosts = this;
  }

  /**
   * Joins the market's group of hosts. Resolves when the running hosts have had time to prove themselves. Throws
   * `CommandFailure` if one of them is too old, before a replica of this host could change the market's rules.
   */
  static async join(options: HostGroupOptions): Promise<HostGroup> {
    const { market, supervisor } = options;
    const server = await ControlServer.openToHosts(options.control, {
      request: (request) => handleControlRequest(market(), request),
      watched: (level) => supervisor.setWatched(level, "elsewhere"),
    });
    const group = new HostGroup(options, server);
    await group.#registry.start();
    await poll(proofWait, async () => !group.#registry.awaitsProofs || undefined);
    const { tooOldHosts } = group.#registry;
    if (tooOldHosts.length === 0) return group;
    await group.close();
    throw usageFailure(
      `These hosts run a version before 2.0, which cannot work together with this one: ${tooOldHosts.join(", ")}.`,
      `Stop the market with ${quoteCommand("down")} on every host. Then start the hosts with this version (docs/operate/upgrade.md).`,
    );
  }

  /** What this host's running replicas have last read from the log. */
  get #replicaViews(): readonly ReplicaView[] {
    return this.#options.supervisor.processes.flatMap(({ role, life, plan, lastStatus }) =>
      role === "order" && life === "ready" ? { ...lastStatus, id: plan.id } : [],
    );
  }

  /** The order replicas of the other hosts, except for those whose address now belongs to a running host. */
  get orders(): readonly ServiceAddress[] {
    const { control, layout } = this.#options;
    const { others } = this.#registry;
    const replicasOf = (host: KnownHost) => replicaAddressesOfHost(host, control.key);
    const taken = [
      control,
      ...layout.outside.values(),
      ...others.filter(({ isUp }) => isUp).flatMap(replicasOf),
    ];
    const isFree = ({ host, port }: Address): boolean =>
      !taken.some((each) => each.host === host && each.port === port);
    return others.flatMap((host) =>
      host.isAbandoned ? [] : replicasOf(host).filter((each) => host.isUp || isFree(each)),
    );
  }

  get hasSuccessor(): boolean {
    return this.#eligibility.hasSuccessor;
  }

  statuses(): Promise<readonly HostStatus[]> {
    return this.#otherHosts.statuses();
  }

  problems(): HostProblems {
    const engineProblem = this.#engine.problem();
    const engineTransport = this.#engine.transport?.();
    const clockOffsets = this.#registry.others.flatMap(({ record: { name }, clockOffsetMs = 0 }) =>
      Math.abs(clockOffsetMs) > clockToleranceMs
        ? [{ host: name, seconds: Math.round(clockOffsetMs / 1_000) }]
        : [],
    );
    const obstacle = this.recovery.obstacle ?? this.#eligibility.obstacle;
    const leader = this.#replicaViews[0]?.leader ?? 0;
    const host = hostOfReplica(leader, this.#registry.others)?.record.name;
    return {
      ...(host !== undefined && { remoteLeader: { name: orderReplicaName(leader), host } }),
      ...(obstacle !== undefined && { obstacle }),
      ...(engineProblem !== undefined && { engineProblem }),
      ...(engineTransport !== undefined && { engineTransport }),
      ...(ignoresAuthorityVariable(this.#options.url) && { isAuthorityIgnored: true }),
      ...(clockOffsets.length > 0 && { clockOffsets }),
      ...(isUnreplicatedEngine(this.#options.url) && { isEngineUnreplicated: true }),
    };
  }

  async metrics(): Promise<readonly ProcessMetrics[]> {
    const [answers, servers] = await Promise.all([this.#otherHosts.metrics(), this.#survey.recent()]);
    return hostMetrics(this.#options.name, this.#registry.others, answers, {
      isFailing: this.#engine.problem() !== undefined,
      servers,
    });
  }

  async request(request: ControlRequest<Exclude<ControlKind, "watch">>): Promise<ControlReply> {
    if (request.verb === "engine-servers") {
      const [count, isPasswordUnused] = await Promise.all([
        this.#survey.current(),
        this.#engine.isPasswordUnused?.().catch(() => undefined),
      ]);
      return { kind: "engine-servers", ...count, isPasswordUnused };
    }
    if (request.verb === "member-add" && (await this.#buildOwnRecord()).isLogLost === true)
      return refused(
        `No replica can be added, because etcd or PostgreSQL has lost entries of the market's log. ${quoteCommand("status")} says what to do.`,
      );
    const retired = request.verb === "member-remove" ? await this.#removeHost(request.name) : undefined;
    return retired ?? (await routeRequest(this.#options.market(), this.#otherHosts, request));
  }

  /**
   * Sets the level of detail at which this host watches the other hosts' events. Call it whenever local watchers come
   * or go.
   */
  setWatched(level: WatchLevel): void {
    this.#otherHosts.setWatching(level);
  }

  /** Sends an event of this host to the other supervisors that are watching. */
  publish(event: TimelineEvent): void {
    this.#server.publish(event);
  }

  async close(): Promise<void> {
    this.#otherHosts.close();
    await this.#registry.close();
    await this.#server.close();
  }

  /**
   * Handles `member remove NAME` if NAME is a host, or a replica on an unresponsive host (which is refused). For other
   * replicas and for groups such as `leader`, returns `undefined`.
   */
  async #removeHost(name: string): Promise<ControlReply | undefined> {
    const { others } = this.#registry;
    const host = others.find(({ record }) => record.name === name);
    if (name === this.#options.name || host?.isUp === true)
      return refused(
        `The host ${name} is running. Run ${quoteCommand("down")} on it, wait a few seconds, and then repeat this command on another host.`,
      );
    if (host === undefined) {
      const owner = others.find(
        ({ record, isUp }) => !isUp && record.orders.some((order) => order.name === name),
      )?.record.name;
      const isReplicaOrGroup = /^order-\d+$/.test(name) || processGroups.some((group) => group === name);
      if (owner === undefined && isReplicaOrGroup) return undefined;
      if (owner === undefined)
        return refused(`The market has no host or replica ${name}. It may have been removed or forgotten.`);
      return refused(
        `${name} belongs to the host ${owner}, which does not answer. If that host is gone for good, use ${quoteCommand("member", `remove ${owner}`)}.`,
      );
    }
    try {
      await this.#registry.remove(host.record);
      return done(
        `the host ${name} and its replicas were removed, as all hosts will show within seconds; it joins again if it is started`,
      );
    } catch (error) {
      return refused(
        `The host ${name} could not be removed from the list of hosts in etcd or PostgreSQL: ${(error as Error).message}. Try again when that database is available.`,
      );
    }
  }

  async #buildOwnRecord(): Promise<Omit<HostRecord, "beat">> {
    const { name, cluster, layout, control, supervisor } = this.#options;
    const { processes } = await supervisor.status();
    const working = processes.filter(({ up, silent }) => up && silent !== true);
    const canLead = ({ role, state, diskFull }: (typeof processes)[number]): boolean =>
      role === "order" && state !== "recovering" && diskFull !== true && !this.#eligibility.hasWrongClock;
    return {
      name,
      cluster,
      address: control.host,
      controlPort: control.port,
      // List the replicas from the current status, because some may have been added or removed since the start.
      orders: processes.flatMap(({ id, name: order }) => {
        const port = layout.outside.get(order)?.port;
        return port === undefined ? [] : [{ id, name: order, port }];
      }),
      highestPosition: supervisor.highestPosition.value,
      isLogLost: processes.some((each) => supervisor.process(each.name)?.isLogLost),
      reaches: [...new Set(working.flatMap(({ reaches = [] }) => reaches))],
      candidates: supervisor.isDraining ? [] : working.filter(canLead).map(({ id }) => id),
      isDraining: supervisor.isDraining,
      knownRules: latestRules,
      run: layout.run,
      claimedFrom: this.#takeover.from,
    };
  }

  #onSynced(self: Omit<HostRecord, "beat">, hosts: readonly KnownHost[]): void {
    const { supervisor, name } = this.#options;
    // Each host's highest log position is used to detect a log that has lost entries. Ignore stale host records: they
    // are stored in the same etcd or PostgreSQL as the log, and so may have lost the same writes.
    for (const { record, isCurrent } of hosts)
      if (isCurrent) supervisor.recordReachedPosition(record.highestPosition ?? 0);
    const before = this.#eligibility.obstacle;
    for (const [id, fitness] of this.#eligibility.evaluate(self, hosts, this.#replicaViews)) {
      const replica = supervisor.process(orderReplicaName(id));
      // A leader without a state takes no orders, yet its heartbeats would tell starting hosts that the market runs.
      replica?.set({ kind: "fitness", fitness: awaitsState(replica) ? "unfit" : fitness });
    }
    this.recovery.poll();
    const { obstacle } = this.#eligibility;
    const { from } = this.#takeover;
    if (from !== undefined && from !== self.claimedFrom)
      this.#warn(name, `this new host cannot reach the leader on the host ${from}, and takes the lead`);
    if (obstacle !== undefined && obstacle !== before) this.#warn(name, obstacle);
    const states = JSON.stringify(
      hosts.map(({ record, isProven, isUp, isAbandoned }) => [
        record.name,
        record.address,
        record.controlPort,
        record.orders,
        record.run,
        isProven,
        isUp,
        isAbandoned,
      ]),
    );
    if (states !== this.#lastHostStates) this.#onHostsChanged(hosts);
    this.#lastHostStates = states;
  }

  #onHostsChanged(hosts: readonly KnownHost[]): void {
    const { supervisor, layout } = this.#options;
    this.#otherHosts.setHosts(hosts);
    supervisor.updateRemoteReplicas(layout.orders, this.orders);
    const up = new Set(hosts.flatMap(({ record, isUp }) => (isUp ? [record.name] : [])));
    for (const name of up)
      if (!this.#upHostNames.has(name)) this.#warn(name, "this host is up and part of the market");
    for (const name of this.#upHostNames)
      if (!up.has(name)) this.#warn(name, "this host does not answer any more");
    this.#upHostNames = up;
  }

  #warn(host: string, message: string): void {
    this.#options.supervisor.emit(host, { kind: "warning", message });
  }
}
