/**
 * Injects faults into a market whose log is stored in etcd or PostgreSQL (docs/operate/several-machines.md). The market's own
 * processes suffer the faults of `bazaar torture`, while the etcd or PostgreSQL servers are killed and paused one at a
 * time. With PostgreSQL, the primary is killed once, and a standby is promoted.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Market } from "../../lab/harness/market.ts";
import { allFaultKinds, type FaultKind } from "../../lab/torture/fault-kinds.ts";
import { createNemesis } from "../../lab/torture/nemesis.ts";
import { runRecordedLoad } from "../../lab/torture/recorded-run.ts";
import { longestGapMs } from "../../lab/torture/write-gaps.ts";
import { monotonicNs } from "../../src/client/clock.ts";
import { present } from "../../src/lib/assert.ts";
import { integerBetween, type Random, seededRandom } from "../../src/lib/random.ts";
import { EtcdCluster, hasEtcd } from "../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import {
  hasPostgres,
  PostgresCluster,
} from "../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { type Findings, roundToTenths } from "./findings.ts";

/** Faults that are skipped here, because they affect only the built-in Raft log or its leader election. */
const embeddedLogFaults: ReadonlySet<FaultKind> = new Set([
  "failed-sync",
  "hung-disk",
  "full-disk",
  "flipped-bit",
  "torn-log",
  "clock-jump",
  "hand-over",
]);
const applicableFaultKinds = allFaultKinds.filter((kind) => !embeddedLogFaults.has(kind));

const [shortestMs, longestMs] = [200, 6_000] as const;
const msBetweenFaultsMax = 10_000;
/** A write outage is attributed to a fault if it ends within this time after the fault. */
const outageAttributionNs = 5e9;

interface InjectedFault {
  readonly from: number;
  readonly to: number;
}

/**
 * The etcd or PostgreSQL servers that store a market's log, with a way to inject faults that leave a majority running.
 */
export interface EngineServers {
  /** The URL to pass to `bazaar up --log`. */
  readonly url: string;
  /**
   * Kills or pauses one server, and brings it or a replacement back. `share` is the fraction of the test's duration
   * that has passed. Resolves to a description of the fault, or to `undefined` if no further server may fail.
   */
  strike(random: Random, share: number): Promise<string | undefined>;
  close(): Promise<void>;
}

const randomFaultDurationMs = (random: Random): number =>
  Math.round(shortestMs * (longestMs / shortestMs) ** random());

export async function startEtcd(): Promise<EngineServers> {
  if (!hasEtcd) throw new Error("etcd is not installed");
  const cluster = await EtcdCluster.start(3);
  const hosts = cluster.options.endpoints.map(({ host, port }) => `${host}:${port}`);
  return {
    url: `etcd://${hosts.join(",")}/proof`,
    strike: async (random) => {
      const member = present(cluster.members[integerBetween(random, 0, 2)], "a member");
      const ms = randomFaultDurationMs(random);
      if (random() < 0.5) {
        await cluster.kill(member);
        await sleep(ms);
        cluster.startMember(member);
        return `${member.name} killed, and started after ${ms} ms`;
      }
      member.process?.kill("SIGSTOP");
      await sleep(ms);
      member.process?.kill("SIGCONT");
      return `${member.name} paused for ${ms} ms`;
    },
    close: () => cluster.close(),
  };
}

/** Starts a PostgreSQL primary with two standbys. With `isDurable`, they sync writes to disk as in production. */
export async function startPostgres(isDurable = false): Promise<EngineServers> {
  if (!hasPostgres) throw new Error("PostgreSQL is not installed");
  const names = ["a", "b", "c"] as const;
  const cluster = await (isDurable
    ? PostgresCluster.startDurable(...names)
    : PostgresCluster.start(...names));
  const [a, b, c] = [cluster.server("a"), cluster.server("b"), cluster.server("c")];
  let isPromoted = false;
  return {
    url: cluster.url("proof"),
    strike: async (random, share) => {
      const ms = randomFaultDurationMs(random);
      if (share > 0.5 && !isPromoted) {
        isPromoted = true;
        await cluster.kill(a);
        await sleep(ms);
        await cluster.promote(b, c);
        return `the primary killed, and a standby promoted after ${ms} ms`;
      }
      // Inject no more faults after the promotion: only two servers remain, and every write needs both.
      if (isPromoted) return undefined;
      const standby = random() < 0.5 ? c : b;
      await cluster.kill(standby);
      await sleep(ms);
      cluster.restart(standby);
      return `the standby ${standby.name} killed, and started after ${ms} ms`;
    },
    close: () => cluster.close(),
  };
}

export interface EngineLogOptions {
  readonly seconds: number;
  readonly seed: number;
}

export async function proveEngineLog(
  market: Market,
  servers: EngineServers,
  { seconds, seed }: EngineLogOptions,
  findings: Findings,
): Promise<void> {
  const shape = { orders: 3, frontends: 2, catalogs: 2 };
  const print = (line: string): void => console.error(line);
  const nemesis = createNemesis({ ...shape, kinds: applicableFaultKinds, seconds, seed }, print);
  const ending = new AbortController();
  const struck: InjectedFault[] = [];
  const strikeServers = async (): Promise<void> => {
    const random = seededRandom(seed + 1);
    const began = monotonicNs();
    while (!ending.signal.aborted) {
      const from = monotonicNs();
      const what = await servers.strike(random, (from - began) / (seconds * 1e9));
      if (what === undefined) return;
      struck.push({ from, to: monotonicNs() });
      print(`           ${what}`);
      await sleep(random() * msBetweenFaultsMax, undefined, { signal: ending.signal }).catch(() => undefined);
    }
  };
  const run = await runRecordedLoad(
    market,
    {
      ...{ writers: 6, readers: 4, crossReaders: 1, pipelinedEveryMs: 50, rate: 150, readRate: 100, seed },
      history: market.file("history.jsonl"),
      urls: await market.frontendUrls(),
      verify: { linearizable: true },
      print,
    },
    async (running) => {
      const strikeMarket = async (): Promise<void> => {
        try {
          await nemesis.run(market, running, ending.signal);
        } finally {
          ending.abort();
        }
      };
      const strikingServers = strikeServers().catch((error: unknown) => {
        ending.abort();
        throw error;
      });
      await Promise.all([strikeMarket(), strikingServers]);
    },
  );
  const { recorder, judged, undecided } = run;
  const gaps = struck.map(({ from, to }) =>
    longestGapMs(recorder.writeAnswerTimesNs, from, to + outageAttributionNs),
  );
  findings.addFigure("seed", seed);
  findings.addFigure("seconds", Math.round(run.seconds));
  findings.addFigure("faults of the market", nemesis.injected.length);
  findings.addFigure("faults of the engine", struck.length);
  findings.addFigure("orders placed", recorder.placedOrderNumbers.length);
  findings.addFigure("operations judged", judged.operations);
  findings.addFigure("items not decided", undecided.length);
  findings.addFigure(
    "longest write gap around a fault of the engine, ms",
    roundToTenths(Math.max(0, ...gaps)),
  );
  findings.addFigure("longest write gap, ms", roundToTenths(longestGapMs(recorder.writeAnswerTimesNs)));
  findings.addFaultUnless(struck.length > 0 && nemesis.injected.length > 0, "nothing was broken");
  findings.faults.push(...nemesis.anomalies, ...run.anomalies);
}
