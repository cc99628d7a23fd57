/** The checks of `doctor` that concern etcd or PostgreSQL: how many of its servers may fail, and how it is reached. */

import { usesEmbeddedLog } from "../../health/majority.ts";
import type { Problem } from "../../health/problems.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import type { EngineServers } from "../../replication/external/port/engine.ts";

export interface EngineFacts {
  readonly cluster: ClusterStatus;
  /** Absent if the supervisor has not counted them. */
  readonly engineServers?: EngineServers | undefined;
  /** Why the count has failed, if it has. */
  readonly engineCountProblem?: string | undefined;
  /** Whether the engine admits this host without the password that the host has for it. */
  readonly isEnginePasswordUnused?: boolean | undefined;
}

export type CheckOf<Facts> = (facts: Facts) => Problem | readonly Problem[];
type Check = CheckOf<EngineFacts>;

const etcdSteps = "docs/operate/several-machines.md#replace-an-etcd-member";
const postgresSteps = "docs/reference/configuration.md#the-log-on-postgresql";

function engineFinding(
  severity: Problem["severity"],
  title: string,
  meaning: string,
  advice: string,
): readonly Problem[] {
  return [{ topic: "engine", severity, title, meaning, remedy: { advice } }];
}

/** The flags are unknown if the servers were not counted. */
const etcdctlOf = (servers: EngineServers | undefined): string =>
  servers?.etcdctl ?? "etcdctl --endpoints URLS";

function toleranceText({ up, unknown, needed }: EngineServers): string {
  if (up === 0) return "Orders need a majority of the members.";
  if (needed === undefined || unknown > 0) return "This host cannot tell how many more may fail.";
  if (up < needed) return `Orders need ${needed} servers.`;
  return up === needed
    ? "If one more fails, orders may stop."
    : `Orders go on if ${up - needed} more should fail.`;
}

function etcdProblems(servers: EngineServers): readonly Problem[] {
  const { up, down, unknown, needed, failedAddresses = [] } = servers;
  const total = up + down + unknown;
  if (down > 0)
    return engineFinding(
      "warning",
      `Only ${up} of ${total} etcd members serve this host`,
      `${failedAddresses.length > 0 ? `Reads fail at ${failedAddresses.join(" and ")}` : "A new member has not started"}. ${toleranceText(servers)}`,
      `Start each missing member. If it has lost its data or has a new address, follow ${etcdSteps}.`,
    );
  if (needed === undefined)
    return engineFinding(
      "notice",
      "etcd did not list its members",
      `Every address of etcd works. ${toleranceText(servers)}`,
      `Check the members with \`${etcdctlOf(servers)} endpoint health --cluster\`.`,
    );
  if (total === needed)
    return engineFinding(
      // A single member is the operator's choice. Two are what an unfinished replacement leaves.
      total === 1 ? "notice" : "warning",
      total === 1 ? "etcd has a single member" : "etcd has only two members",
      "If a member fails, orders stop.",
      `Add members until there are three (${etcdSteps}).`,
    );
  if (unknown === 0) return [];
  return engineFinding(
    "notice",
    `This host sees only ${up} of ${total} etcd members`,
    "Its addresses did not lead to the others, so it cannot tell whether they work.",
    "List every member in --join or --log, and restart this host.",
  );
}

function postgresProblems(servers: EngineServers): readonly Problem[] {
  const { up, down, unknown, needed = up, standbys = [], absent = [] } = servers;
  if (down > 0 || up < needed)
    return engineFinding(
      "warning",
      "A standby of PostgreSQL is not connected to the primary",
      `The primary's synchronous standbys are: ${standbys.join(", ") || "none"}. ${toleranceText(servers)}`,
      `Start or rebuild the standby. If it is gone for good, remove it from synchronous_standby_names (${postgresSteps}).`,
    );
  // A failover manager removes a lost standby from the setting, so a loss may show only in the number that is left.
  if (up + unknown === needed)
    return engineFinding(
      "warning",
      "PostgreSQL has no spare standby",
      `Orders need the primary and each of its connected standbys: ${standbys.join(", ")}. If one of them fails, orders stop.`,
      `Start or rebuild a standby that was lost, or add one (${postgresSteps}).`,
    );
  if (absent.length > 0)
    return engineFinding(
      "notice",
      "A standby of PostgreSQL may be missing",
      absent.includes("*")
        ? "synchronous_standby_names has *, so it does not say which standbys to expect."
        : `synchronous_standby_names has ${absent.join(", ")}, which is either the primary or a standby that is not connected.`,
      `Check the standbys. Name each one in that setting, and set each server's cluster_name to its name (${postgresSteps}).`,
    );
  if (up > needed) return [];
  // A notice, because this is the healthy state under Patroni, which this host cannot see.
  return engineFinding(
    "notice",
    "PostgreSQL has no spare synchronous standby",
    "If a server fails, orders stop until your failover manager makes another standby synchronous.",
    `Name one more standby in synchronous_standby_names, unless a failover manager sets it (${postgresSteps}).`,
  );
}

/** What could not be seen is a notice, so that it neither passes as "ok" nor changes the exit code of a healthy market. */
const checkEngineServers: Check = ({ cluster, engineServers, engineCountProblem }) => {
  if (usesEmbeddedLog(cluster) || cluster.isEngineUnreplicated) return [];
  if (engineServers !== undefined)
    return engineServers.kind === "etcd" ? etcdProblems(engineServers) : postgresProblems(engineServers);
  return engineFinding(
    "notice",
    "The engine's servers were not counted",
    engineCountProblem ?? "This host cannot count them if the address has replication=external.",
    "Check with your database's own tools that it would survive the loss of a server.",
  );
};

const checkEngineLogin: Check = ({ cluster, engineServers, isEnginePasswordUnused }) => {
  if (!isEnginePasswordUnused) return [];
  const [name, advice] =
    cluster.engine === "etcd"
      ? [
          "etcd",
          `Create its users, and run \`${etcdctlOf(engineServers)} auth enable\` (docs/reference/configuration.md#the-log-on-etcd).`,
        ]
      : [
          "PostgreSQL",
          "In its pg_hba.conf, replace the method trust with scram-sha-256, and reload the server.",
        ];
  return engineFinding(
    "warning",
    `${name} needs no login, although this host has a password for it`,
    "Others who reach it can read and write the market's log.",
    advice,
  );
};

/** A notice, like a standalone market, because the operator has chosen it. */
const checkEngineReplication: Check = ({ cluster }) => {
  if (!cluster.isEngineUnreplicated) return [];
  return engineFinding(
    "notice",
    "PostgreSQL has no standby (replication=none)",
    "Orders stop while it is down. If it loses data, the market must be restored, and the newest orders survive only on the hosts' disks.",
    "Add a synchronous standby, and remove the option (docs/reference/configuration.md).",
  );
};

/** A notice, because the network may be private, and scripts rely on `doctor`'s exit code. */
const checkEngineEncryption: Check = ({ cluster: { engineTransport } }) => {
  if (engineTransport === undefined || engineTransport === "verified") return [];
  const isPlain = engineTransport === "plain";
  return {
    topic: "tls",
    severity: "notice",
    title: `This host reaches PostgreSQL ${isPlain ? "without TLS" : "with TLS, but accepts any certificate"}`,
    meaning: isPlain ? "Orders can be read in transit." : "Another machine could pose as the server.",
    remedy: {
      advice: `Unless the network is private, ${isPlain ? "enable TLS on the server, and " : ""}write sslmode=verify-full in the address (docs/reference/configuration.md).`,
    },
  };
};

/** A notice, because scripts rely on `doctor`'s exit code. */
const checkEngineAuthority: Check = ({ cluster }) => {
  if (!cluster.isAuthorityIgnored) return [];
  return {
    topic: "tls",
    severity: "notice",
    title: "This host ignores PGSSLROOTCERT",
    meaning: "It may accept a server that psql refuses.",
    remedy: { advice: "Add sslrootcert=FILE to the address (docs/reference/configuration.md)." },
  };
};

export const engineChecks: readonly Check[] = [
  checkEngineServers,
  checkEngineLogin,
  checkEngineReplication,
  checkEngineEncryption,
  checkEngineAuthority,
];
