/** A real etcd cluster of several members on loopback, with a directory of its own. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { choosePort } from "../../../lib/net/choose-port.test-support.ts";
import type { Login } from "../port/engine-url.ts";
import { EtcdClient, type EtcdOptions } from "./etcd-client.ts";
import { etcdctlCommand } from "./etcdctl-command.ts";

export const hasEtcd = spawnSync("etcd", ["--version"]).status === 0;
export const skipWithoutEtcd = !hasEtcd && "etcd is not installed";

const host = "127.0.0.1";
const readyWithinMs = 30_000;

interface EtcdMember {
  readonly name: string;
  readonly port: number;
  readonly peerPort: number;
  process: ChildProcess | undefined;
}

export class EtcdCluster {
  readonly #directory: string;
  readonly #flags: readonly string[];
  readonly members: readonly EtcdMember[];

  private constructor(directory: string, members: readonly EtcdMember[], flags: readonly string[]) {
    this.#flags = flags;
    this.#directory = directory;
    this.members = members;
  }

  /** Starts a cluster. `flags` are extra command-line flags for every member. */
  static async start(size: number, flags: readonly string[] = []): Promise<EtcdCluster> {
    const members: EtcdMember[] = [];
    for (let i = 1; i <= size; i++) {
      const [port, peerPort] = [await choosePort(), await choosePort()];
      members.push({ name: `etcd-${i}`, port, peerPort, process: undefined });
    }
    const cluster = new EtcdCluster(await mkdtemp(join(tmpdir(), "bazaar-etcd-")), members, flags);
    try {
      for (const member of members) cluster.startMember(member);
      await cluster.waitUntilReady();
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  get options(): EtcdOptions {
    const endpoints = this.members.map(({ port }) => ({ host, port }));
    return { endpoints, timeoutMs: 1_000, etcdctl: etcdctlCommand({ endpoints, hasLogin: false }) };
  }

  /** The address for `up --log`. `login` has the form `user:password@`. */
  url(login = ""): string {
    return `etcd://${login}${this.members.map(({ port }) => `${host}:${port}`).join(",")}`;
  }

  startMember(member: EtcdMember, flags: readonly string[] = []): void {
    const { name, port, peerPort } = member;
    const peerUrl = `http://${host}:${peerPort}`;
    const clientUrl = `http://${host}:${port}`;
    member.process = spawn(
      "etcd",
      [
        ...["--name", name, "--data-dir", join(this.#directory, name), "--log-level", "error"],
        ...["--listen-client-urls", clientUrl, "--advertise-client-urls", clientUrl],
        ...["--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl],
        "--initial-cluster",
        this.members.map((each) => `${each.name}=http://${host}:${each.peerPort}`).join(","),
        ...["--pre-vote", "--snapshot-count", "1000"],
        ...this.#flags,
        ...flags,
      ],
      { stdio: "ignore" },
    );
  }

  async kill(member: EtcdMember): Promise<void> {
    const { process: child } = member;
    member.process = undefined;
    if (child === undefined || child.exitCode !== null) return;
    const exited = once(child, "exit");
    child.kill("SIGKILL");
    await exited;
  }

  /** Kills the member, and deletes its data. */
  async wipe(member: EtcdMember): Promise<void> {
    await this.kill(member);
    await rm(join(this.#directory, member.name), { recursive: true });
  }

  /** Resolves when a majority accepts writes. */
  async waitUntilReady(user?: Login): Promise<void> {
    const client = new EtcdClient({ ...this.options, ...(user && { user: async () => user }) });
    const limitMs = performance.now() + readyWithinMs;
    try {
      for (;;) {
        try {
          await client.call("/v3/kv/put", { key: "cmVhZHk=", value: "" });
          return;
        } catch (error) {
          if (performance.now() > limitMs) throw error;
          await sleep(50);
        }
      }
    } finally {
      client.close();
    }
  }

  async close(): Promise<void> {
    for (const member of this.members) await this.kill(member);
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** Starts an etcd cluster with short election timeouts, so that it is ready quickly. It is closed after the test. */
export async function startEtcd(
  t: TestContext,
  size: number,
  flags: readonly string[] = [],
): Promise<EtcdCluster> {
  const quick = [
    "--heartbeat-interval",
    "50",
    "--election-timeout",
    size === 1 ? "250" : "500",
    "--bcrypt-cost",
    "4",
  ];
  const cluster = await EtcdCluster.start(size, [...quick, ...flags]);
  t.after(() => cluster.close());
  return cluster;
}
