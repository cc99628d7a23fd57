/**
 * The client with which this supervisor reaches the market's other hosts. It fetches their status, metrics and events,
 * and forwards control requests to them, because each supervisor acts only on its own processes.
 */

import type { Socket } from "node:net";
import { connectTo } from "../../../lib/net/secure-link.ts";
import type { ProcessMetrics } from "../../../protocol/metrics.ts";
import type { WatchLevel } from "../../../protocol/request-events.ts";
import type { TimelineEvent } from "../../../protocol/timeline.ts";
import type { HostStatus } from "../children/merge-host-statuses.ts";
import type { ReplicaDigest } from "../control/control.ts";
import { type ControlReply, type ControlRequest, digestTimeoutMs } from "../control/control.ts";
import { askOverSocket, watchSupervisor } from "../control/control-client.ts";
import { controlAddressOfHost, type PeerHost } from "../data-directory/host-record.ts";
import type { KnownHost } from "./host-registry.ts";

/** A host that does not answer within this time is shown as not responding in the status. */
const responseTimeoutMs = 1_000;

export class OtherHosts {
  readonly #encryptionKey: string;
  readonly #publish: (event: TimelineEvent) => void;
  readonly #stopWatchingByHost = new Map<string, () => void>();
  #hosts: readonly KnownHost[] = [];
  #watchLevel: WatchLevel = "off";

  /** `key` encrypts the connections between hosts. `publish` receives the other hosts' events while a watcher is connected. */
  constructor(key: string, publish: (event: TimelineEvent) => void) {
    this.#encryptionKey = key;
    this.#publish = publish;
  }

  setHosts(hosts: readonly KnownHost[]): void {
    this.#hosts = hosts;
    this.#updateEventStreams();
  }

  get runningNames(): readonly string[] {
    return this.#hosts.flatMap(({ record, isUp }) => (isUp ? record.name : []));
  }

  setWatching(level: WatchLevel): void {
    if (level === this.#watchLevel) return;
    this.#watchLevel = level;
    // Reconnect to every host, because an open event stream cannot change its level of detail.
    for (const stop of this.#stopWatchingByHost.values()) stop();
    this.#stopWatchingByHost.clear();
    this.#updateEventStreams();
  }

  /** Fetches each host's status. The processes of a host that is down are omitted, because their state is unknown. */
  async statuses(): Promise<readonly HostStatus[]> {
    return await Promise.all(
      this.#hosts.map(async (peer) => ({
        host: peer.record.name,
        cluster: peer.isUp ? await this.statusOf(peer) : undefined,
      })),
    );
  }

  async digests(): Promise<readonly ReplicaDigest[]> {
    const replies = await this.askAll({ verb: "digests" }, digestTimeoutMs + 10 * responseTimeoutMs);
    return replies.flatMap((reply) => (reply.kind === "digests" ? reply.digests : []));
  }

  /** Returns the metrics of each host that answers, keyed by its name. */
  async metrics(): Promise<ReadonlyMap<string, readonly ProcessMetrics[]>> {
    const ask = async (peer: KnownHost) => {
      const reply = peer.isUp ? await this.#ask(peer, { verb: "metrics" }) : undefined;
      return reply?.kind === "metrics" ? [[peer.record.name, reply.processes] as const] : [];
    };
    return new Map((await Promise.all(this.#hosts.map(ask))).flat());
  }

  /** Returns the host's status, or `undefined` if it does not answer, or another host now has its address. */
  async statusOf(peer: PeerHost): Promise<HostStatus["cluster"]> {
    const reply = await this.#ask(peer, { verb: "status" });
    return reply?.kind === "status" ? reply.cluster : undefined;
  }

  /** Sends a request to every host that is up, and returns the replies that arrive in time. */
  async askAll(request: ControlRequest, withinMs = responseTimeoutMs): Promise<readonly ControlReply[]> {
    const up = this.#hosts.filter(({ isUp }) => isUp);
    const replies = await Promise.all(up.map((peer) => this.#ask(peer, request, withinMs)));
    return replies.filter((reply) => reply !== undefined);
  }

  /** Sends a request to the named host. Returns `undefined` if the host is unknown or does not answer. */
  async askHost(host: string, request: ControlRequest): Promise<ControlReply | undefined> {
    const known = this.#hosts.find(({ record }) => record.name === host);
    return known && (await this.#ask(known, request, 10 * responseTimeoutMs));
  }

  close(): void {
    this.#hosts = [];
    this.#watchLevel = "off";
    this.#updateEventStreams();
  }

  #connect(peer: PeerHost): Socket {
    return connectTo(controlAddressOfHost(peer, this.#encryptionKey), () => {});
  }

  #ask(
    peer: PeerHost,
    request: ControlRequest,
    withinMs = responseTimeoutMs,
  ): Promise<ControlReply | undefined> {
    return askOverSocket(this.#connect(peer), request, AbortSignal.timeout(withinMs)).catch(() => undefined);
  }

  /** Keeps an event stream open to every host that is up, as long as a client on this host is watching events. */
  #updateEventStreams(): void {
    const hostsToWatch = new Map(
      this.#watchLevel !== "off"
        ? this.#hosts.flatMap((peer) => (peer.isUp ? [[peer.record.name, peer]] : []))
        : [],
    );
    for (const [name, stop] of this.#stopWatchingByHost) {
      if (hostsToWatch.has(name)) continue;
      this.#stopWatchingByHost.delete(name);
      stop();
    }
    for (const [name, peer] of hostsToWatch) {
      if (this.#stopWatchingByHost.has(name)) continue;
      const socket = this.#connect(peer);
      const stop = (): unknown => socket.destroy();
      this.#stopWatchingByHost.set(name, stop);
      const receive = (reply: ControlReply) => reply.kind === "event" && this.#publish(reply.event);
      const ended = (): void => {
        if (this.#stopWatchingByHost.get(name) === stop) this.#stopWatchingByHost.delete(name);
      };
      // If the host's event stream ends early, the next update of the host list reopens it.
      watchSupervisor(socket, receive, { level: this.#watchLevel }).then(ended, ended);
    }
  }
}
