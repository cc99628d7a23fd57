/**
 * A Raft group of `EmbeddedLog`s for tests. All members run in this process, each with its own directory and port, like
 * real order replicas. The operating system assigns the ports, so tests never compete for one. A later test may get the
 * same port again, so each group has its own cluster name.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { type ConnectionHandler, Listener } from "../../lib/net/listener.ts";
import { seededRandom } from "../../lib/random.ts";
import type { ReplicaId } from "../../lib/units.ts";
import { readHello } from "../../protocol/hello.ts";
import { until } from "../log/group.test-support.ts";
import { zeroBase } from "../raft/log-view.ts";
import { EmbeddedLog } from "./embedded-log.ts";
import type { ReplicaAddress } from "./peers.ts";

interface RunningMember {
  readonly log: EmbeddedLog;
  readonly listener: Listener;
  readonly address: ReplicaAddress;
}

export class MemberGroup {
  readonly #rootDirectory: string;
  readonly #cluster: string;
  readonly #runningMembers = new Map<ReplicaId, RunningMember>();
  #isClosed = false;

  private constructor(root: string) {
    this.#rootDirectory = root;
    this.#cluster = basename(root);
  }

  /** Start a new group with these members. */
  static async bootstrap(bootstrapIds: readonly ReplicaId[]): Promise<MemberGroup> {
    const group = new MemberGroup(await mkdtemp(join(tmpdir(), "bazaar-log-")));
    try {
      for (const id of bootstrapIds) await group.format(id, bootstrapIds);
      for (const id of bootstrapIds) await group.start(id);
      return group;
    } catch (error) {
      await group.close();
      throw error;
    }
  }

  /** The logs of the members that are running. */
  get logs(): readonly EmbeddedLog[] {
    return [...this.#runningMembers.values()].map(({ log }) => log);
  }

  get leader(): EmbeddedLog | undefined {
    return this.logs.find((log) => log.leadership.leading);
  }

  /** Returns the member's log, or `undefined` if the member is not running. */
  logOf(id: ReplicaId): EmbeddedLog | undefined {
    return this.#runningMembers.get(id)?.log;
  }

  /**
   * Creates a member's empty log. Pass `bootstrapIds` for a first member of the group, and omit them for one that joins
   * later.
   */
  async format(id: ReplicaId, bootstrapIds?: readonly ReplicaId[]): Promise<void> {
    const identity = { cluster: this.#cluster, replica: id };
    await EmbeddedLog.format(this.#directory(id), identity, bootstrapIds && { bootstrapIds });
  }

  /** Start a member whose store is empty. Returns its address. */
  async start(id: ReplicaId): Promise<ReplicaAddress> {
    // No member connects to itself, so it need not know its own port.
    const self = { id, host: "127.0.0.1", port: 0 };
    const log = await EmbeddedLog.open({
      cluster: this.#cluster,
      name: `member-${id}`,
      id,
      members: [...this.#addresses, self],
      directory: this.#directory(id),
      applied: zeroBase,
      stateMachineReady: true,
      keptBytes: 0,
      segmentBytes: 1024 * 1024,
      random: seededRandom(id),
      onFatal: (error) => {
        throw error;
      },
      onEvent: () => {},
    });
    const listener = await Listener.open(self, (connection) => {
      let acceptor: ConnectionHandler | undefined;
      return {
        frame: (kind, body) => {
          if (acceptor === undefined) acceptor = log.accept(readHello(body, this.#cluster), connection);
          else acceptor.frame(kind, body);
        },
        closed: () => acceptor?.closed(),
      };
    });
    const address = { ...self, port: listener.port };
    this.#runningMembers.set(id, { log, listener, address });
    for (const each of this.logs) each.setAddresses(this.#addresses);
    return address;
  }

  async stop(id: ReplicaId): Promise<void> {
    const member = this.#runningMembers.get(id);
    this.#runningMembers.delete(id);
    await member?.listener.close();
    await member?.log.close();
  }

  /** Waits until `find` returns a value. Rejects when the group is closed. */
  until<T>(find: () => T | undefined): Promise<T> {
    return until(find, () => this.#isClosed);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const id of [...this.#runningMembers.keys()]) await this.stop(id);
    await rm(this.#rootDirectory, { recursive: true, force: true });
  }

  get #addresses(): readonly ReplicaAddress[] {
    return [...this.#runningMembers.values()].map(({ address }) => address);
  }

  #directory(id: ReplicaId): string {
    return join(this.#rootDirectory, `member-${id}`);
  }
}
