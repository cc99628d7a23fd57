/**
 * Builds the repair instructions that `check` and `status` print for damage that a running market cannot repair by
 * itself.
 */
import { join, resolve } from "node:path";
import { usesEmbeddedLog } from "../../health/majority.ts";
import { isLogUnrecoverable } from "../../health/problems.ts";
import { commandToType } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { repairRefusal } from "../../processes/supervisor/requests/store-repair.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import {
  type Deployment,
  lostDatabaseRecoverySteps,
  lostLogRecoverySteps,
  recoverOrElse,
  repairReplicasMin,
} from "../../protocol/recovery-advice.ts";
import { readLastCompactedIndex } from "../../storage/backup/lost-database.ts";

const describeDeployment = (data: string, cluster: ClusterStatus): Deployment => ({
  data: resolve(data),
  archive: cluster.processes.find(({ host, archive }) => host === undefined && archive)?.archive?.location,
  isStandalone: cluster.standalone,
  isOnEngine: !usesEmbeddedLog(cluster),
  isRunning: true,
});

/** Returns recovery instructions if too few replicas still have the log. */
export function lostLogAdvice(data: string, cluster: ClusterStatus): readonly string[] {
  if (!isLogUnrecoverable(cluster)) return [];
  const [best] = cluster.processes
    .filter(({ role, position = 0 }) => role === "order" && position > 0)
    .toSorted((a, b) => (b.position ?? 0) - (a.position ?? 0));
  if (best === undefined)
    return ["No running replica has data. Restore the archive or a backup (docs/operate/backups.md)."];
  const market = describeDeployment(data, cluster);
  return recoverOrElse(market, [
    `Restore the market from ${best.name}, which has the highest position of the running replicas. The newest orders may be missing.`,
    ...lostLogRecoverySteps(market, { replica: best.name }),
  ]);
}

/** Returns repair instructions for the replicas in `damaged`. They suggest `repair` only if another replica is intact. */
export async function repairAdvice(
  directory: string,
  cluster: ClusterStatus,
  damaged: readonly string[],
): Promise<readonly string[]> {
  if (damaged.length === 0) return [];
  const data = resolve(directory);
  const replicas = cluster.processes.filter(({ role }) => role === "order");
  if (replicas.length >= repairReplicasMin && damaged.length < replicas.length) {
    return damaged.flatMap((name, i) => [
      `${name} differs: \`repair ${name}\` quarantines its database and rebuilds it from the log and the other replicas`,
      ...[
        repairRefusal(cluster, name) ?? (i > 0 ? `Wait until ${damaged[i - 1]} has recovered.` : []),
      ].flat(),
      `    ${commandToType("repair")} ${name} --data ${quoteForShell(data)}`,
    ]);
  }
  const own = replicas.filter(({ host }) => host === undefined);
  const elsewhere = replicas
    .filter(({ name, host }) => host !== undefined && damaged.includes(name))
    .map(
      ({ name, host }) =>
        `The database of ${name} is damaged. Run this check on the host ${host} to see the commands.`,
    );
  const here = own.map(({ name }) => name).filter((name) => damaged.includes(name));
  const [first] = here;
  if (first === undefined) return elsewhere;
  const bases = await Promise.all(here.map((name) => readLastCompactedIndex(join(data, name))));
  const steps = lostDatabaseRecoverySteps({
    ...describeDeployment(data, cluster),
    uncompactedLog:
      usesEmbeddedLog(cluster) && Math.max(...bases) === 0 ? join(data, first, "log") : undefined,
    skipsRecover: damaged.length < replicas.length,
    readableReplica: own.find(({ name }) => !damaged.includes(name))?.name,
  });
  return [...here.map((name) => `The database of ${name} is damaged.`), ...steps, ...elsewhere];
}
