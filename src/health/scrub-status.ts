/** Describes the results of the replicas' scrubs, for `status`, `doctor` and the console. */

import { quoteCommand } from "../lib/command-to-type.ts";
import type { ClusterStatus, ProcessRow, ScrubStatus } from "../protocol/process.ts";
import { recoverAdvice, repairReplicasMin } from "../protocol/recovery-advice.ts";
import { usesEmbeddedLog } from "./majority.ts";

type ScrubNote = Readonly<Record<"title" | "meaning" | "advice", string>>;

function scrubText({ finishedAtMs: atMs, isRunning, isDue }: ScrubStatus): string {
  const last = atMs === undefined ? "not yet" : `at ${new Date(atMs).toISOString().replace(/\.\d+/, "")}`;
  return isRunning || isDue ? `${last} (a scrub is ${isRunning ? "running" : "waiting"})` : last;
}

/** Says when each replica last finished a scrub, and whether one runs or waits. Returns no line if there is nothing to say. */
export function lastScrubLines({ processes }: ClusterStatus): readonly string[] {
  if (!processes.some(({ scrub }) => scrub?.finishedAtMs || scrub?.isRunning || scrub?.isDue)) return [];
  const texts = processes.flatMap(({ name, scrub }) => (scrub ? `${name} ${scrubText(scrub)}` : []));
  return [`last scrub: ${texts.join(", ")}`];
}

function damageAdvice({ name, scrub }: ProcessRow, cluster: ClusterStatus): string {
  const replicas = cluster.processes.filter(({ role }) => role === "order");
  const areAllDamaged = replicas.every((row) => row.scrub?.problem !== undefined);
  // `recover` looks for damage only beside an embedded log, and is content with one intact database.
  if (areAllDamaged && usesEmbeddedLog(cluster))
    return `It cannot be rebuilt while the market runs, so stop the market with ${quoteCommand("down")}. ${recoverAdvice}`;
  if (areAllDamaged || replicas.length < repairReplicasMin)
    return `It cannot be rebuilt while the market runs. Run ${quoteCommand("check", "--deep")} on its host, which prints the commands that rebuild it.`;
  return scrub?.wantsRebuild
    ? `It rebuilds itself once all other replicas run and agree, and one has passed a new scrub. If that does not happen, run ${quoteCommand("check", "--deep")}.`
    : `It does not rebuild itself if its disk lacks room for a second database, or if it was just rebuilt. Check the disk, then run ${quoteCommand("repair", name)}.`;
}

/** Returns a note for each damaged database and each overdue scrub, and one if the replicas' states differ. */
export function scrubNotes(cluster: ClusterStatus): readonly ScrubNote[] {
  const notes: ScrubNote[] = [];
  for (const row of cluster.processes) {
    const { problem, overdue } = row.scrub ?? {};
    if (problem !== undefined)
      notes.push({
        title: `The database of ${row.name} is damaged`,
        meaning: `The replica keeps serving, and may answer wrongly. Its scrub reports: ${problem}. A restart can hide this warning until the next scrub, although the damage remains.`,
        advice: damageAdvice(row, cluster),
      });
    if (overdue !== undefined)
      notes.push({
        title: `${row.name} has finished no scrub for a day`,
        meaning: `Damage to its database may go unnoticed. The scrub's state: ${overdue}.`,
        advice: `Run ${quoteCommand("check", "--deep")}, which scrubs at full speed.`,
      });
  }
  const disputed = cluster.processes.flatMap(({ scrub }) => scrub?.disputedPosition ?? []);
  if (disputed.length > 0)
    notes.push({
      title: `The replicas' states differed at position ${Math.min(...disputed)}`,
      meaning: "They have not all agreed since. A replica that a majority contradicts rebuilds itself.",
      advice: `If this lasts while no replica is recovering, run ${quoteCommand("check", "--deep")}.`,
    });
  return notes;
}
