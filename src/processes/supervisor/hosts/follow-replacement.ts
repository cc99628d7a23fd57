/** Lets a host's disk follow a recovery that has replaced its market in etcd or PostgreSQL. */
import { mkdir } from "node:fs/promises";
import { isDirectoryLocked } from "../../../storage/sqlite/file/directory-lock.ts";
import { storeTokenHash } from "../data-directory/access-token.ts";
import { type ClusterFile, replicasOf } from "../data-directory/cluster-file.ts";
import {
  joinCluster,
  prepareDirectory,
  readClusterFile,
  readSecret,
} from "../data-directory/data-directory.ts";
import { lockDataDirectory, waitForEarlierProcesses } from "../data-directory/data-directory-lock.ts";
import { HighestPosition, newHostPosition } from "../data-directory/highest-position.ts";
import {
  clusterIdIn,
  copyHostSettings,
  followSuccessors,
  hasSuccessor,
  listRestoredDirectories,
  refuseIfSetAside,
  unusedDirectory,
  writeSuccessor,
} from "../data-directory/successor.ts";
import { allocateHostNumber } from "./host-identity.ts";
import { readLogRecord, readReplacementOf, readSharedTokenHash } from "./shared-market.ts";

interface ReplacedHost {
  /** The absolute path of `--data`. */
  readonly given: string;
  readonly engine: ClusterFile["engine"];
  readonly url: string;
  readonly archive: string | undefined;
  /** Whether to join the log's market if this disk does not have it yet. */
  readonly mayJoin: boolean;
  warn(line: string): void;
}

/**
 * If the log belongs to a market that has replaced the disk's, sets the disk's aside. The disk may have the new market
 * already, from a recovery that was interrupted after its swap. In all other cases, nothing changes.
 */
export async function followReplacement(host: ReplacedHost): Promise<void> {
  const { given, engine, url, warn } = host;
  const { directory: old, problem } = followSuccessors(given);
  const parsed = readClusterFile(old);
  if (parsed?.kind !== "valid" || parsed.file.engine !== engine || isDirectoryLocked(old)) return;
  const { cluster, replacedBy } = (await readLogRecord(url)) ?? {};
  if (cluster === undefined || cluster === parsed.file.cluster || replacedBy !== undefined) return;
  using _lock = await lockDataDirectory(old);
  refuseIfSetAside(old, followSuccessors(old).directory);
  await waitForEarlierProcesses(
    old,
    replicasOf(parsed.file).map(({ id }) => id),
  );
  // Behind a broken pointer there may be the only database of the new market.
  const mayJoin = host.mayJoin && problem === undefined;
  const next =
    listRestoredDirectories(given).find((each) => clusterIdIn(each) === cluster && !hasSuccessor(each)) ??
    (mayJoin ? await joinReplacement(host, old, parsed.file) : undefined);
  if (next === undefined) return;
  copyHostSettings(old, next, host.archive);
  writeSuccessor(given, old, next);
  warn(
    `A recovery has replaced the market in ${old}, so this host continues in ${next}. The old data is set aside. Unless \`recover\` ran on this host, it may have orders that were not counted (docs/operate/recovery.md).`,
  );
}

/** Prepares a directory as a host's first start with `--join` does. Returns `undefined` if `file` was not replaced. */
async function joinReplacement(
  { given, url }: ReplacedHost,
  old: string,
  file: ClusterFile,
): Promise<string | undefined> {
  const [secret, name] = [readSecret(old), file.host?.name];
  if (secret === undefined || name === undefined) return undefined;
  const shared = await readReplacementOf(url, file.cluster, secret);
  if (shared === undefined) return undefined;
  const [next, host] = [unusedDirectory(given), { name, number: await allocateHostNumber(url, name) }];
  const beforeCompletion = async (): Promise<void> => {
    storeTokenHash(next, await readSharedTokenHash(url));
    const position = new HighestPosition(next);
    position.raise(newHostPosition);
    await position.written();
  };
  prepareDirectory(next);
  const joining = { orders: replicasOf(file).length, secret, host, beforeCompletion };
  await joinCluster(next, shared, joining, { format: (replica) => mkdir(replica, { mode: 0o700 }) });
  return next;
}
