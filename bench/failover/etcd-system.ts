/** Three etcd members for the failover benchmark, whose only fault is a killed leader. An order is the put of a new key. */
import { setTimeout as sleep } from "node:timers/promises";
import { call } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { EtcdCluster } from "../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import type { FailoverSystem } from "./system.ts";

/** `EtcdCluster` changes these two settings. The flags restore the defaults of etcd 3.4, which Debian has. */
const defaultSettings = ["--pre-vote=false", "--snapshot-count", "100000"];
const readyMinMs = 1_000;
const recoveryWithinMs = 60_000;

type Member = EtcdCluster["members"][number];
const urlOf = ({ port }: Member): string => `http://127.0.0.1:${port}`;

/** Resolves to `undefined` if the member does not answer with status 200. */
async function ask<Reply>(member: Member, path: string, body: object): Promise<Reply | undefined> {
  const answer = await call(urlOf(member) + path, { body }).catch(() => undefined);
  return answer?.status === 200 ? (JSON.parse(answer.body) as Reply) : undefined;
}

async function findLeader(members: readonly Member[]): Promise<Member | undefined> {
  for (const member of members) {
    const status = await ask<{ leader?: string; header: { member_id: string } }>(
      member,
      "/v3/maintenance/status",
      {},
    );
    if (status !== undefined && status.leader === status.header.member_id) return member;
  }
  return undefined;
}

export async function startEtcdSystem(): Promise<FailoverSystem> {
  const cluster = await EtcdCluster.start(3, defaultSettings);
  const { members } = cluster;
  const leader = (): Promise<Member> =>
    eventually("an etcd leader", () => findLeader(members), recoveryWithinMs);
  return {
    target: { kind: "etcd", urls: members.map(urlOf) },
    settle: () => sleep(readyMinMs),
    async inject() {
      const victim = await leader();
      const from = Date.now();
      await cluster.kill(victim);
      await leader();
      cluster.startMember(victim);
      // A linearizable read succeeds only on a member that has caught up.
      const read = (): Promise<unknown> => ask(victim, "/v3/kv/range", { key: btoa("any") });
      await eventually(`${victim.name} to catch up`, read, recoveryWithinMs);
      return { from, to: Date.now(), victim: victim.name };
    },
    async storedIds() {
      const allKeys = { key: btoa("\0"), range_end: btoa("\0"), keys_only: true };
      const reply = await ask<{ kvs: { key: string }[] }>(await leader(), "/v3/kv/range", allKeys);
      if (reply === undefined) throw new Error("etcd did not list its keys");
      return reply.kvs.map(({ key }) => atob(key));
    },
    close: () => cluster.close(),
  };
}
