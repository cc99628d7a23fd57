/**
 * `check`: compares the states of all order replicas. It collects their published hashes until all live replicas have
 * reported one for the same position. With `--deep`, each replica first recomputes its hash from its database.
 */

import { setTimeout as sleep } from "node:timers/promises";
import {
  CommandFailure,
  commandFailure,
  type ExitCode,
  exitCodes,
} from "../../lib/command-line/command-failure.ts";
import { showProgress } from "../../lib/command-line/progress.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import {
  compareStates,
  minorityReplicas,
  type ReplicaHash,
  replicaHashesOf,
  type StateComparison,
} from "../../processes/replica/state-comparison.ts";
import type { ReplicaDigest } from "../../processes/supervisor/control/control.ts";
import { askStatus, askSupervisorOrThrow } from "../../processes/supervisor/control/control-client.ts";
import { describeExternalTier } from "../../protocol/course.ts";
import type { ClusterStatus, ProcessRow } from "../../protocol/process.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { repairAdvice } from "../diagnosis/repair-advice.ts";

const commonPositionTimeoutMs = 5_000;
const pollMs = 50;

interface CollectedHashes {
  readonly cluster: ClusterStatus;
  readonly live: readonly string[];
  readonly down: readonly string[];
  readonly sightings: readonly ReplicaHash[];
  readonly comparison: StateComparison;
}

/**
 * Collects hashes until all live replicas have reported one for the same position, or until `commonPositionTimeoutMs`
 * has passed.
 */
async function collectHashes(data: string, known: readonly ReplicaHash[]): Promise<CollectedHashes> {
  const until = performance.now() + commonPositionTimeoutMs;
  const sightings = new Map<string, ReplicaHash>();
  const add = (sighting: ReplicaHash): unknown =>
    sightings.set(`${sighting.name} ${sighting.position} ${sighting.hash}`, sighting);
  known.forEach(add);
  for (;;) {
    const cluster = await askStatus(data);
    const replicas = cluster.processes.filter(({ role }) => role === "order");
    const isLive = ({ up, state }: ProcessRow): boolean => up && state !== "recovering";
    const live = replicas.filter(isLive).map(({ name }) => name);
    const down = replicas
      .filter((row) => !isLive(row))
      .map(({ name, up, life }) => `${name} is ${up ? "recovering" : life}`);
    for (const tier of cluster.externalTiers ?? [])
      if (tier.role === "order") down.push(describeExternalTier(tier));
    for (const row of replicas) if (isLive(row)) replicaHashesOf(row).forEach(add);
    const seen = [...sightings.values()];
    const comparison = compareStates(live, seen);
    if (live.length === 0 || comparison.kind !== "no-common-position" || performance.now() > until) {
      return { cluster, live, down, sightings: seen, comparison };
    }
    await sleep(pollMs);
  }
}

interface MissingDigest {
  readonly name: string;
  readonly reason: string;
}

const describeMissing = ({ name, reason }: MissingDigest): string => `${name}: ${reason}`;

/** The findings of `--deep`, which makes each replica recompute the digest of its database. */
interface DigestFindings {
  /** A description of each problem. */
  readonly problems: readonly string[];
  /** The names of the replicas whose databases are internally inconsistent. */
  readonly wrong: readonly string[];
  /** Replicas that returned no digest, each with the reason. */
  readonly missing: readonly MissingDigest[];
  /** The recomputed hashes, for a comparison between replicas. */
  readonly sightings: readonly ReplicaHash[];
}

function evaluateDigests(digests: readonly ReplicaDigest[]): DigestFindings {
  const problems: string[] = [];
  const wrong: string[] = [];
  const missing: MissingDigest[] = [];
  const sightings: ReplicaHash[] = [];
  for (const { name, digest } of digests) {
    if (digest === undefined || "error" in digest) {
      missing.push({ name, reason: digest?.error ?? "it is not ready or did not respond" });
      continue;
    }
    const { position, stored, computed, isUnreadable } = digest;
    const found = digest.problems.map((problem) => `${name}: ${problem}`);
    if (!isUnreadable && stored !== computed)
      found.unshift(
        `${name}: the hash of its rows at position ${position} is ${computed}, but it stored ${stored}`,
      );
    if (found.length > 0) wrong.push(name);
    problems.push(...found);
    if (!isUnreadable) sightings.push({ name, position, hash: computed });
  }
  return { problems, wrong, missing, sightings };
}

async function recomputeDigests(data: string): Promise<DigestFindings> {
  const reply = await showProgress((progress) => {
    // A replica answers only once it has finished, so no share is known.
    progress.report("waiting for each replica to check its whole database");
    return askSupervisorOrThrow(data, { verb: "digests" });
  });
  if (reply.kind !== "digests")
    throw commandFailure(
      "The supervisor did not return the databases' checksums, so the replicas cannot be compared.",
    );
  return evaluateDigests(reply.digests);
}

/**
 * In a published protocol, a position is a number of orders, and no replica catches up by itself. So replicas differ if
 * they have stayed at different positions for the whole wait.
 */
const haveUnequalLogs = ({ cluster, comparison, sightings, live }: CollectedHashes): boolean =>
  cluster.engine === "course" &&
  comparison.kind === "no-common-position" &&
  live.length > 1 &&
  sightings.length === live.length &&
  new Set(sightings.map(({ name }) => name)).size === live.length;

function formatResult(observed: CollectedHashes, deep: DigestFindings | undefined): string {
  const { comparison, live, down, sightings } = observed;
  const lines = [...down.map((what) => `not compared: ${what}`)];
  const missing = (deep?.missing ?? []).filter(({ name }) => live.includes(name));
  lines.push(...missing.map((replica) => `not recomputed: ${describeMissing(replica)}`));
  lines.push(...(deep?.problems ?? []));
  if (comparison.kind === "different") {
    lines.push(`DIFFERENT at position ${comparison.position}:`);
    lines.push(...comparison.hashes.map(({ name, hash }) => `  ${name} ${hash}`));
  } else if (haveUnequalLogs(observed)) {
    lines.push("DIFFERENT numbers of orders; `diff` the replicas' files to see which:");
    lines.push(...sightings.map(({ name, position }) => `  ${name} ${position}`));
  } else if (isOnlyOneReplicaUp({ live, down })) {
    lines.push(`nothing to compare: only ${live.join()} is up`);
  } else if (comparison.kind === "equal") {
    const what = deep?.problems.length ? "the hashes in memory are equal" : "equal";
    lines.push(`${what} at position ${comparison.position}: ${comparison.hash} (${live.join(", ")})`);
  } else {
    lines.push("no position was found at which all replicas have published a state hash");
  }
  if (live.length + down.length === 1 && deep === undefined)
    lines.push("there is only one replica, so nothing was compared; --deep checks its database");
  const recomputed = deep?.sightings.map(({ name, position }) => `${name} at ${position}`) ?? [];
  if (recomputed.length > 0) lines.push(`recomputed from the databases: ${recomputed.join(", ")}`);
  return `${lines.join("\n")}\n`;
}

/** Returns the replicas whose databases are internally inconsistent, or differ from those of the majority. */
function damagedReplicas(
  { comparison }: Pick<CollectedHashes, "comparison">,
  deep: DigestFindings,
): readonly string[] {
  const hashes = comparison.kind === "different" ? comparison.hashes : [];
  // A damaged replica has no vote, because another one may have copied its state.
  const votes = hashes.filter(({ name }) => !deep.wrong.includes(name));
  const others = minorityReplicas(votes, new Set(hashes.map(({ name }) => name)).size);
  return [...new Set([...deep.wrong, ...others])].sort();
}

/** Whether only one of several replicas is up, so that there is nothing to compare. */
function isOnlyOneReplicaUp({ live, down }: Pick<CollectedHashes, "live" | "down">): boolean {
  return live.length === 1 && down.length > 0;
}

/**
 * Returns the replicas that exited during `check --deep`. A replica exits if it gives up its database meanwhile.
 */
function replicasExitedDuringCheck(
  before: ClusterStatus,
  after: ClusterStatus,
  deep: DigestFindings,
): readonly string[] {
  const answered = [...deep.wrong, ...deep.sightings.map(({ name }) => name)];
  return before.processes
    .filter(({ name, role, up }) => role === "order" && up && !answered.includes(name))
    .filter(({ name, pid }) => after.processes.some((row) => row.name === name && row.pid !== pid))
    .map(({ name }) => name);
}

function checkExitCode(observed: CollectedHashes, deep: DigestFindings | undefined): ExitCode {
  if (
    observed.comparison.kind === "different" ||
    haveUnequalLogs(observed) ||
    (deep !== undefined && deep.problems.length > 0)
  ) {
    return exitCodes.verification;
  }
  if (observed.comparison.kind === "no-common-position" || isOnlyOneReplicaUp(observed))
    return exitCodes.unreachable;
  // With `--deep`, the check is incomplete if a running replica returned no recomputed hash. Replicas that are down do
  // not affect the exit code: the output lists them as not compared.
  return deep !== undefined && deep.sightings.length < observed.live.length
    ? exitCodes.unreachable
    : exitCodes.ok;
}

export async function run(flags: FlagsOf<"check">): Promise<ExitCode> {
  const before = await askStatus(flags.data);
  const deep = flags.deep ? await recomputeDigests(flags.data) : undefined;
  const observed = await collectHashes(flags.data, deep?.sightings ?? []);
  if (observed.live.length === 0) {
    throw new CommandFailure(
      exitCodes.unreachable,
      `No order replica can be compared, because none answers the supervisor: ${observed.down.join(", ")}.`,
      [`Run ${quoteCommand("status")} to see why.`],
    );
  }
  const ended = deep === undefined ? [] : replicasExitedDuringCheck(before, observed.cluster, deep);
  const code = checkExitCode(observed, deep) || (ended.length > 0 ? exitCodes.unreachable : exitCodes.ok);
  if (flags.json) {
    const { live, down, comparison } = observed;
    const details = deep && {
      deep: {
        ...deep,
        missing: deep.missing.map(describeMissing),
        distrusted: damagedReplicas(observed, deep),
      },
    };
    const result = { ok: code === exitCodes.ok, live, down, comparison, ...details };
    process.stdout.write(`${JSON.stringify(result, undefined, 2)}\n`);
  } else {
    const advice = [
      ...ended.map(
        (name) =>
          `${name} exited while it read its database, which may be damaged; see its log, and check again`,
      ),
      ...(await repairAdvice(flags.data, observed.cluster, deep ? damagedReplicas(observed, deep) : [])),
    ];
    process.stdout.write(formatResult(observed, deep) + advice.map((line) => `${line}\n`).join(""));
  }
  return code;
}
