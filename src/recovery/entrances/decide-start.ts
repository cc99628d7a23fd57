/**
 * Decides for `up`, `status` and `doctor` whether a market may start from its data. For `up`, it also restores or rebuilds
 * that data if need be, and records the start. Rarely needed code is loaded on demand.
 * An *engine* is the etcd or PostgreSQL that holds the log, unless the log is embedded.
 */

import { quoteCommand } from "../../lib/command-to-type.ts";
import { type OpenedCluster, readCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { recoverAdvice } from "../../protocol/recovery-advice.ts";
import type { RestoreTarget } from "../carry-out/restore-market.ts";
import { planRecovery } from "../plan/plan.ts";
import type { StartContext } from "../survey/start-context.ts";
import { surveySources } from "../survey/survey-sources.ts";

export { isHistoryId, undoWords, writeOffsGroup } from "../plan/queries.ts";
export { lostDatabaseAdvice } from "../survey/database-losses.ts";
export { deploymentOf, type StartContext } from "../survey/start-context.ts";

const embeddedTarget = { log: { engine: "embedded" }, host: undefined, orders: undefined } as const;
const loadRefusalText = () => import("../report/refusal-text.ts");

/**
 * Resolves if the start may go on, after any restore or rebuild, and otherwise throws `CommandFailure`. `cluster` is
 * `undefined` if there is no market yet. Call it with the data directory locked, before any replica runs.
 */
export async function decideStart(
  start: StartContext,
  cluster: OpenedCluster | undefined,
  say: (line: string) => void,
  target: Omit<RestoreTarget, "directory"> = embeddedTarget,
): Promise<void> {
  const survey = await surveySources(start, { by: "up", cluster, say });
  const plan = planRecovery(survey.facts);
  if (plan.step === "refuse") throw (await loadRefusalText()).refusalOf(survey, plan);
  const { location: archive } = start;
  if (archive === undefined) return;
  // If an engine has lost entries, the replicas take no orders. They start only to tell the other hosts of the loss.
  if (plan.reason === "log-lost" && start.engineUrl !== undefined) return;
  const wasArchiveRead = survey.facts.archive === "read";
  if (plan.step === "create" && wasArchiveRead) {
    const { listArchivedNames, otherMarketsNotice } = await import("../survey/archived-names.ts");
    for (const line of otherMarketsNotice(await listArchivedNames(archive), start.name)) say(line);
  }
  if (plan.step === "restore") {
    const { autoRestore } = await import("../carry-out/auto-restore.ts");
    // `survey.ignored` has the values of `--ignore-archived`, both given and stored.
    await autoRestore({ ...start, location: archive, ignored: survey.ignored }, target, say);
    // The newest history may lack the changes of another, if it began while the archive was away.
    return await decideStart({ ...start, autoRestores: false }, readCluster(start.data, target.log), say);
  }
  // On an engine, the host starts first and rebuilds later, because a peer may send the state faster than a rebuild.
  if (plan.step === "rebuild" && start.engineUrl === undefined) {
    await (await import("../carry-out/rebuild-database.ts")).rebuildLostDatabases(survey, say);
    // Compare the rebuilt database with the archive, without `--auto-restore`, which would allow a second rebuild.
    return await decideStart({ ...start, autoRestores: false }, cluster, say);
  }
  await (await import("../carry-out/record-start.ts")).recordStart(survey, archive, say);
}

/** Says why a start would be refused, would take no orders, or may be a mistake. Otherwise returns `undefined`. */
export async function explainStart(
  start: StartContext,
  cluster: OpenedCluster,
  upCommand: string,
): Promise<string | undefined> {
  const survey = await surveySources(start, { by: "status", cluster, say: () => {} });
  const { step, reason } = planRecovery(survey.facts);
  const startsWithoutSelling = reason === "no-majority" || (start.engineUrl && reason === "log-lost");
  if (reason && (step === "refuse" || startsWithoutSelling))
    return [...(await loadRefusalText()).explainReason(survey, reason), recoverAdvice].join("\n");
  // Each finding compares the market with one in the archive. "clear" means that no changes of the archived one are missing.
  const newerRestore = survey.findings.find(
    ({ verdict }) => verdict.kind === "clear" && verdict.isNewerRestore,
  );
  if (newerRestore === undefined) return undefined;
  return `${newerRestore.location} has a newer restore of this market. If that replaces it, name the restored directory with --data, with BAZAAR_DATA, or in the file that you give to --config.
To go on with this directory instead, stop the restored market, and run \`${upCommand}\`, with its other flags as before.`;
}

/**
 * A new host cannot know whether etcd or PostgreSQL has lost the end of the log. If no other host can confirm that end,
 * the archive must confirm it. Returns `undefined` if the archive does so. Otherwise returns the reason why the host waits,
 * which continues "... after another host or the archive has confirmed that the log is complete, but".
 */
export async function askArchiveAsWitness(
  start: StartContext,
  { file, secret }: OpenedCluster,
): Promise<string | undefined> {
  // Leave out this host's replicas, so that only the log and the archive are compared.
  const cluster = { file: { ...file, replicas: [] }, secret };
  const survey = await surveySources(start, { by: "witness", cluster, isRunning: false, say: () => {} });
  // A plan without a reason would create or restore a market, or find it running, which confirms no log.
  const { reason = "no-market" } = planRecovery(survey.facts);
  const lacksOnlyDatabase = reason === "no-database";
  if (lacksOnlyDatabase) return undefined;
  const lines = (await loadRefusalText()).explainReason(survey, reason);
  const advice = `To see the choices, run ${quoteCommand("recover")} with the settings of \`up\``;
  // `status` shows the reason on one line.
  return ["the archive does not.", ...lines, advice].join(" ").replaceAll(/\s+/g, " ");
}
