/** Executes the plan for a start of `up`. What only an unusual start needs is loaded on demand. */
import type { OpenedCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { recoverAdvice } from "../../protocol/recovery-advice.ts";
import type { RestoreTarget } from "../carry-out/restore-market.ts";
import { planRecovery } from "../plan/plan.ts";
import type { StartContext } from "../survey/start-context.ts";
import { surveySources } from "../survey/survey-sources.ts";

const embeddedTarget = { log: { engine: "embedded" }, host: undefined, orders: undefined } as const;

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
  if (plan.step === "refuse") throw (await import("../report/plan-text.ts")).refusalOf(survey, plan);
  const { location } = start;
  if (location === undefined || (plan.reason === "log-lost" && start.engineUrl !== undefined)) return;
  if (plan.step === "create" && survey.facts.archive === "read") {
    const { listArchivedNames, otherMarketsNotice } = await import("../survey/archived-names.ts");
    for (const line of otherMarketsNotice(await listArchivedNames(location), start.name)) say(line);
  }
  if (plan.step === "restore")
    return await (await import("../carry-out/auto-restore.ts")).autoRestore(
      { ...start, location, ignored: survey.ignored },
      target,
      say,
    );
  // On an engine the running host rebuilds its database, because a peer may send the state sooner.
  if (plan.step === "rebuild" && start.engineUrl === undefined) {
    await (await import("../carry-out/carry-out.ts")).rebuildLostDatabases(survey, say);
    return await decideStart({ ...start, autoRestores: false }, cluster, say);
  }
  await (await import("../carry-out/record-start.ts")).recordStart(survey, location, say);
}

/**
 * A new host cannot know whether etcd or PostgreSQL has lost the end of the log. If no other host remembers, it leads
 * only if the plan for an empty host of a stopped market has no doubt. Returns that doubt, if any.
 */
export async function askArchiveAsWitness(
  start: StartContext,
  { file, secret }: OpenedCluster,
): Promise<string | undefined> {
  const cluster = { file: { ...file, replicas: [] }, secret };
  const survey = await surveySources(start, { by: "witness", cluster, isRunning: false, say: () => {} });
  const { reason = "no-market" } = planRecovery(survey.facts);
  if (reason === "no-database") return undefined;
  const lines = (await import("../report/plan-text.ts")).explainReason(survey, reason);
  return ["the archive does not.", ...lines, recoverAdvice].join(" ").replaceAll(/\s+/g, " ").slice(0, -1);
}
