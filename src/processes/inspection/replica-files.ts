/** Finds the files of an order replica, for subcommands that read them while the replica runs or is down. */

import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { commandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { type ReplicaId, replicaId } from "../../lib/units.ts";
import { poll } from "../../lib/waiting.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import { openReadOnlyView, type ReadOnlyView } from "../../storage/sqlite/read-only-view.ts";
import { askStatus, NotRunning } from "../supervisor/control/control-client.ts";
import { replicasOf } from "../supervisor/data-directory/cluster-file.ts";
import { orderReplicaName, readClusterFile } from "../supervisor/data-directory/data-directory.ts";

export interface ReplicaFiles {
  readonly directory: string;
  readonly identity: { readonly cluster: string; readonly replica: ReplicaId };
}

/** How long to wait for a leader. An election or a leadership transfer takes less than this. */
const leaderTimeoutMs = 2_000;
/**
 * How long to wait for a running replica's database to catch up with the replica. That normally takes a fraction of a
 * second, and longer if the disk is full or slow.
 */
const databaseCatchUpTimeoutMs = 10_000;
const pollMs = 50;

/**
 * Resolves the name `leader` to the current leader's name, waiting for an election if necessary. Other names are
 * returned unchanged.
 */
export async function resolveReplicaName(data: string, given: string): Promise<string> {
  if (given !== "leader") return given;
  const times = { withinMs: leaderTimeoutMs, everyMs: pollMs };
  const leader = await poll(times, async () => (await askStatus(data)).leader ?? undefined);
  if (leader !== undefined) return leader;
  throw commandFailure("There is no leader at the moment. Try again, or name a replica.");
}

/**
 * Locates the files of the replica with this name. Throws `NotRunning` if there is no data directory, and
 * `CommandFailure` if it has no such replica.
 */
export function replicaFilesOf(data: string, name: string): ReplicaFiles {
  const directory = resolve(data);
  const parsed = readClusterFile(directory);
  if (parsed === undefined) throw new NotRunning(`There is no Bazaar data directory at ${directory}.`);
  if (parsed.kind === "invalid")
    throw commandFailure(
      `${directory}/cluster.json is invalid. Run ${quoteCommand("up")} on this data directory to see what is wrong with the file.`,
    );
  const { cluster, engine } = parsed.file;
  if (engine === "course")
    throw usageFailure(
      `A market with a published protocol (--protocol) keeps its log as plain text, in the folder ${join(directory, name)}.`,
    );
  const replicas = replicasOf(parsed.file);
  const replica = replicas.find(({ id }) => orderReplicaName(id) === name);
  if (replica === undefined) {
    const names = replicas.map(({ id }) => orderReplicaName(id)).join(", ");
    throw usageFailure(`${name} is not an order replica in this data directory. Choose one of: ${names}.`);
  }
  return { directory: join(directory, name), identity: { cluster, replica: replicaId(replica.id) } };
}

/**
 * Locates the files of all replicas on this host. Returns an empty list if the data directory `data` holds no valid
 * market.
 */
export function allReplicaFiles(data: string): readonly ReplicaFiles[] {
  const parsed = readClusterFile(resolve(data));
  if (parsed?.kind !== "valid") return [];
  return replicasOf(parsed.file).map(({ id }) => ({
    directory: resolve(data, orderReplicaName(id)),
    identity: { cluster: parsed.file.cluster, replica: replicaId(id) },
  }));
}

/**
 * Whether the market in the data directory `data` uses the embedded Raft log. If so, all of its replicas are in that
 * directory.
 */
export function usesEmbeddedLog(data: string): boolean {
  const parsed = readClusterFile(resolve(data));
  return parsed?.kind === "valid" && parsed.file.engine === "embedded";
}

/** Returns the replica's status, or `undefined` if the replica or its supervisor is not running. */
export async function runningReplicaStatus(
  data: string,
  name: string,
): Promise<ClusterStatus["processes"][number] | undefined> {
  try {
    const row = (await askStatus(data)).processes.find((process) => process.name === name);
    return row?.up === true ? row : undefined;
  } catch (error) {
    if (error instanceof NotRunning) return undefined;
    throw error;
  }
}

/**
 * Opens the replica's database. If the replica is running, first waits until the database includes position `through`,
 * which defaults to everything that the replica has applied.
 */
export async function openDatabaseAtPosition(
  data: string,
  name: string,
  through?: number,
): Promise<ReadOnlyView> {
  const { directory } = replicaFilesOf(data, name);
  const running = await runningReplicaStatus(data, name);
  const requested = through ?? running?.position ?? 0;
  const until = performance.now() + (running === undefined ? 0 : databaseCatchUpTimeoutMs);
  for (;;) {
    const view = openReadOnlyView(directory);
    if (view === undefined) throw commandFailure(`${name} has no orders: its database is empty.`);
    if (!view.copying && view.position >= requested) return view;
    view.close();
    if (view.copying)
      throw commandFailure(
        `${name} is still copying the state of another replica.`,
        "Export another replica.",
      );
    if (performance.now() >= until) {
      throw commandFailure(
        `The database of ${name} has only reached position ${view.position}, but the export needs position ${requested}.`,
        running === undefined
          ? "Export another replica, or leave --through out."
          : "The market may not have reached that position yet. Leave --through out for the newest one.",
      );
    }
    await sleep(pollMs);
    // Request the replica's status for its side effect: an idle replica then writes its latest log entries (clock
    // ticks) to its database.
    await runningReplicaStatus(data, name);
  }
}
