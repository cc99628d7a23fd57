/**
 * Creates and opens the data directory.
 *
 * A cluster is created in three durable steps:
 * 1. Write a marker file.
 * 2. Write the secret and the replicas' directories.
 * 3. Write `cluster.json`, which completes the creation.
 *
 * No process runs before the last step. So if the next start finds the marker but no `cluster.json`, it can delete the
 * partial files and create them again. Without the marker, nothing is ever deleted. The marker is named `creating`, or
 * `restoring` during a restore from a backup, so that `up` does not replace an interrupted restore with a new market.
 */

import { randomBytes } from "node:crypto";
import { accessSync, chmodSync, constants, existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../../lib/assert.ts";
import { usageFailure } from "../../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { OperatingFailure, systemErrorCode } from "../../../lib/failure.ts";
import { writeDurably } from "../../../lib/files/durable-file.ts";
import { makeDirectoryDurably, syncDirectory } from "../../../lib/files/sync-directory.ts";
import { readTextFile } from "../../../lib/files/text-file.ts";
import { formatHash } from "../../../lib/hash128.ts";
import { quoteForShell } from "../../../lib/quote-for-shell.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import { definitionHash } from "../../../market/definition/definition-codec.ts";
import { definitionHead } from "../../../market/definition/definition-head.ts";
import type { NewReplica } from "../../../protocol/process.ts";
import {
  type ClusterFile,
  clusterDifferences,
  clusterJson,
  dataFormat,
  type Engine,
  engineFlagOf,
  type HostIdentity,
  isEditedMarket,
  isExternalEngine,
  largeDataFormat,
  marketHash,
  type ParsedClusterFile,
  parseClusterFile,
  replicasOf,
} from "./cluster-file.ts";
import { firstProcessIdOfHost } from "./host-record.ts";

export const orderReplicaName = (id: number): string => `order-${id}`;
/**
 * The folder for the temporary market in which `up --warm-up` places orders, so that V8 optimises the code before
 * buyers arrive.
 */
export const warmUpFolder = "warm-up";

/**
 * Functions that write the replicas' files and the bootstrap file. The caller provides them, because this module does
 * not know those formats.
 */
export interface FileWriters {
  /** Create the directory of one replica, durably. */
  readonly format: (directory: string, identity: NewReplica) => Promise<void>;
  /** Write the commands that create this market to a file, durably. */
  readonly writeBootstrapFile: (path: string, market: MarketDefinition) => void;
}

export interface OpenedCluster {
  readonly file: ClusterFile;
  /** The cluster's secret, as 64 hexadecimal digits. */
  readonly secret: string;
}

/** The cluster settings that the flags of `up` request. An unset field matches any existing cluster. */
export interface RequestedCluster {
  readonly isStandalone?: boolean;
  readonly orders?: number;
  readonly market?: MarketDefinition;
  /**
   * The implementation of the replicated log. The default is `embedded` (the built-in Raft), even if the existing
   * cluster uses `course`. That teaching protocol is unsafe, so it must be requested at each start.
   */
  readonly engine?: Engine;
}

const creatingMarker = "creating";
/** Matches the line of the `creating` marker file that names the market being created. */
const marketLinePattern = /^Its market: (".*")$/m;
const restoringMarker = "restoring";
const secretFile = "secret";
/** The name of the file with the commands that create a market with many initial items. */
export const bootstrapFileName = "founding";
/** Files that a directory without a cluster may contain: the lock, and leftovers of an interrupted creation. */
const leftoverPattern =
  /^(lock\.sqlite(-[a-z]+)?|.*\.tmp|logs|archive-notes|accepted-losses|supervisor\.json|control\.sock)$/;
/** Names of files and folders that operating systems and tools put into an otherwise empty volume or folder. */
const systemEntries = {
  unix: /^(lost\+found|\.snap(shots?)?|\.zfs|\.Trash(-\d+)?|\.nfs[0-9a-f]+|\.directory|a?quota\.(user|group))$/,
  macOs:
    /^\.(DS_Store|_.*|fseventsd|Spotlight-V100|Trashes|TemporaryItems|DocumentRevisions-V100|VolumeIcon\.icns|localized|apdisk|metadata_never_index|com\.apple\..*)$/,
  windows: /^(System Volume Information|\$RECYCLE\.BIN|Thumbs\.db|desktop\.ini)$/i,
  networkStorage: /^(@eaDir|#recycle|#snapshot|@Recycle)$/,
  git: /^\.(gitkeep|keep)$/,
};

const isIgnorableEntry = (entry: string): boolean =>
  [leftoverPattern, ...Object.values(systemEntries)].some((pattern) => pattern.test(entry));

const isReplicaDirectoryName = (entry: string): boolean => /^order-\d+$/.test(entry);

/** Runs `use`, and turns a system error, such as a missing permission, into a `CommandFailure` that shows `advice`. */
function withDirectoryErrors<T>(directory: string, advice: string, use: () => T): T {
  try {
    return use();
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    const isDenied = systemErrorCode(error) === "EACCES";
    throw usageFailure(
      `The data directory ${directory} cannot be used: ${(error as Error).message}.`,
      advice,
      ...(isDenied ? ["Or let root create the directory, and give it to this user with `chown`."] : []),
    );
  }
}

/** Restricts the data directory to its owner, so that other users cannot read the market's data. */
function makePrivate(directory: string): void {
  try {
    chmodSync(directory, 0o700);
  } catch (error) {
    if (systemErrorCode(error) !== "EPERM") throw error;
    // The directory belongs to another user, as is usual for a mounted volume, so its mode cannot be changed. Instead,
    // set the umask so that new files in it are private. Child processes inherit the umask.
    accessSync(directory, constants.W_OK);
    process.umask(0o077);
    for (const entry of readdirSync(directory).filter(isReplicaDirectoryName))
      chmodSync(join(directory, entry), 0o700);
  }
}

/**
 * Creates the data directory if it does not exist, and restricts it to its owner. Throws `CommandFailure` if it holds
 * no market but contains unrelated files. The message advises `dataFlag`.
 */
export function prepareDirectory(directory: string, dataFlag = quoteCommand("up", "--data DIR")): void {
  withDirectoryErrors(directory, `Choose another directory with ${dataFlag}.`, () => {
    makeDirectoryDurably(directory, 0o700);
    const entries = readdirSync(directory);
    if (!entries.includes(clusterJson) && !entries.includes(creatingMarker))
      refuseOtherFiles(directory, entries, dataFlag);
    makePrivate(directory);
  });
}

/** Create the directory if it does not exist. Throws `CommandFailure` if it contains anything but an interrupted restore. */
export function prepareForRestore(directory: string): void {
  const entries = withDirectoryErrors(directory, "Choose another directory with --data DIR.", () => {
    makeDirectoryDurably(directory, 0o700);
    return readdirSync(directory);
  });
  const advice = "Restore into an empty or new directory with --data DIR. Nothing was changed.";
  if (entries.includes(clusterJson)) throw usageFailure(`${directory} already contains a market.`, advice);
  const examples = entries.filter((entry) => !isIgnorableEntry(entry)).slice(0, 3);
  if (examples.length > 0 && !entries.includes(restoringMarker)) {
    throw usageFailure(`${directory} is not empty (it contains ${examples.join(", ")}).`, advice);
  }
  withDirectoryErrors(directory, advice, () => makePrivate(directory));
}

export const isBeingRestored = (directory: string): boolean => existsSync(join(directory, restoringMarker));

/** Throws `CommandFailure` if a restore was interrupted here. */
export function refuseInterruptedRestore(directory: string): void {
  if (isBeingRestored(directory)) {
    throw usageFailure(
      `A restore into ${directory} was interrupted.`,
      `Restore it again with ${quoteCommand("restore", `FILE --data ${quoteForShell(directory)}`)}.`,
      "If `recover` began it, run that again. If it then offers no restore, start on an empty directory.",
    );
  }
}

function refuseOtherFiles(directory: string, entries: readonly string[], dataFlag: string): void {
  const others = entries.filter((entry) => !isIgnorableEntry(entry));
  if (others.length === 0) return;
  refuseInterruptedRestore(directory);
  const examples = others.slice(0, 3).join(", ");
  if (others.some(isReplicaDirectoryName)) {
    throw usageFailure(
      `${directory} contains replicas (${examples}) but no ${clusterJson}, so it cannot be started.`,
      `Restore its ${clusterJson}, or create a new market in another directory with ${dataFlag}. Nothing was changed.`,
    );
  }
  throw usageFailure(
    `${directory} is neither empty nor a data directory of Bazaar (it contains ${examples}).`,
    `Choose an empty or new directory with ${dataFlag}.`,
  );
}

/** Reads the cluster's secret. Returns `undefined` if the file is missing or damaged. */
export function readSecret(directory: string): string | undefined {
  const secret = readTextFile(join(directory, secretFile))?.trim() ?? "";
  return /^[0-9a-f]{64}$/.test(secret) ? secret : undefined;
}

/** Reads cluster.json. Returns `undefined` if the file is missing or unreadable. */
export function readClusterFile(directory: string): ParsedClusterFile | undefined {
  const text = readTextFile(join(directory, clusterJson));
  return text === undefined ? undefined : parseClusterFile(text);
}

/** Reads cluster.json if it is valid, and belongs to a market with `--log course`. */
export function readCourseClusterFile(directory: string): ClusterFile | undefined {
  const parsed = readClusterFile(directory);
  return parsed?.kind === "valid" && parsed.file.engine === "course" ? parsed.file : undefined;
}

/**
 * Reads the cluster in a data directory that the caller has locked, or returns `undefined` if there is none. Throws
 * `CommandFailure` if the cluster does not match `requested`.
 */
export function readCluster(directory: string, requested: RequestedCluster): OpenedCluster | undefined {
  if (!containsCluster(directory)) return undefined;
  const path = join(directory, clusterJson);
  const parsed = readClusterFile(directory);
  if (parsed === undefined) throw new OperatingFailure("storage", `${path} cannot be read.`);
  if (parsed.kind === "invalid") {
    const lines = parsed.problems.map(({ path: where, problem }) => `  ${where}: ${problem}`);
    throw usageFailure(
      `${path} is invalid:\n${lines.join("\n")}`,
      `Repair the file, or create a new market in another directory with ${quoteCommand("up", "--data DIR")}. Nothing was changed.`,
    );
  }
  const { length: replicas } = replicasOf(parsed.file);
  if (requested.isStandalone && replicas > 1) {
    throw usageFailure(
      `The market in ${directory} has ${replicas} order replicas, but --standalone runs only one, which may lack the newest orders.`,
      `Start it without --standalone. To make it standalone later, remove all replicas but one while it runs, with ${quoteCommand("member", "remove NAME")}. Nothing was changed.`,
    );
  }
  const differences = clusterDifferences(parsed.file, requested);
  if (differences.length > 0) {
    const { engine, market } = parsed.file;
    const toChangeItems =
      `To change the items of this market, start it without --market, and send \`POST /${market.resource}\` to add an item and ` +
      `\`PATCH /${market.resource}/NAME\` to change one: see docs/build/market-files.md.`;
    throw usageFailure(
      `The market in ${directory} does not match the flags: ${differences.join("; ")}.`,
      ...(isEditedMarket(parsed.file, requested.market)
        ? ["A market file is read only when its market is created.", toChangeItems]
        : []),
      engine === (requested.engine ?? "embedded")
        ? "Leave the flag out to continue with this market, or create a new one with another --data DIR."
        : `Start this market with ${engineFlagOf(parsed.file)}${isExternalEngine(engine) ? "://HOST (or --join, if this host joined it)" : ` and without ${requested.engine === "course" ? "--protocol" : "--join"}`}, or create a new one with another --data DIR.`,
      ...(engine === "embedded" && isExternalEngine(requested.engine ?? engine)
        ? [
            "To keep its log in etcd or PostgreSQL, restore it with --log: see docs/operate/several-machines.md#move-an-existing-market.",
          ]
        : []),
    );
  }
  rmSync(join(directory, creatingMarker), { force: true });
  const secret = readSecret(directory);
  if (secret !== undefined) return { file: parsed.file, secret };
  throw usageFailure(
    `${join(directory, secretFile)} is missing or is not 64 hexadecimal digits.`,
    "Restore the file. A new secret would invalidate the idempotency keys that clients received for retries.",
  );
}

/**
 * Returns the path of the bootstrap file, which holds the commands that load a large market's initial items. Returns
 * `undefined` for a small market, which needs no such file.
 *
 * If an older version created the cluster, the file is written now. That version tried to load all items in one log
 * entry, which may have failed.
 */
export function ensureBootstrapFile(
  directory: string,
  { engine, market }: ClusterFile,
  writeBootstrapFile: FileWriters["writeBootstrapFile"],
): string | undefined {
  if (engine === "course" || (definitionHead(market) === market && market.itemCount === undefined))
    return undefined;
  const path = join(directory, bootstrapFileName);
  if (market.itemCount === undefined && !existsSync(path)) writeBootstrapFile(path, market);
  return path;
}

/** Replace cluster.json. Durable when this returns. */
export function writeClusterFile(directory: string, file: ClusterFile): void {
  writeDurably(join(directory, clusterJson), `${JSON.stringify(file, undefined, 2)}\n`);
}

export function containsCluster(directory: string): boolean {
  return existsSync(join(directory, clusterJson));
}

/**
 * Throws `CommandFailure` if this directory holds a half-created market that is not the default market. A start without
 * `--market` must not silently replace it with the default.
 */
export function refuseInterruptedCreation(directory: string, defaultMarket: MarketDefinition): void {
  const path = join(directory, creatingMarker);
  // Marker files written by older versions do not name the market.
  const [, name] = existsSync(path) ? (marketLinePattern.exec(readFileSync(path, "utf8")) ?? []) : [];
  if (name === undefined || name === JSON.stringify(defaultMarket.name)) return;
  throw usageFailure(
    `The creation of the market ${name} in ${directory} was interrupted.`,
    "Create it again with the same --market, or create another market with another --data DIR. The market had no orders yet.",
  );
}

/** Throws `CommandFailure` if `file` has only the first items of its market, and `market` is not the whole definition. */
export function requireSameItems(file: ClusterFile | undefined, market: MarketDefinition | undefined): void {
  if (file?.definitionHash === undefined) return;
  if (market !== undefined && formatHash(definitionHash(market)) === file.definitionHash) return;
  throw usageFailure(
    `The creation of the market "${file.market.name}" was interrupted, and the log lacks some of its items.`,
    "Start this host with the same --market file as before. The market has no orders yet.",
  );
}

/** The identity and directory of a replica that `buildCluster` is about to create. */
type PlannedReplica = Required<NewReplica> & { readonly directory: string };

/** The parameters of a cluster that is being created. */
interface NewCluster {
  readonly orders: number;
  readonly secret: string;
  readonly host?: HostIdentity | undefined;
  /** The id of the cluster that this host joins. If absent, a new id is generated. */
  readonly cluster?: string;
  /** The last step before cluster.json is written. If it fails, the marker stays. */
  readonly beforeCompletion?: ((cluster: OpenedCluster) => Promise<void>) | undefined;
}

/**
 * Creates a new cluster in a locked data directory, in three durable steps: the marker file, the secret and the
 * replicas' directories, and cluster.json. `build` must durably create the replicas' directories, and return the
 * remaining fields of cluster.json.
 */
async function buildCluster(
  directory: string,
  marker: { readonly name: string; readonly text: string },
  { orders, secret, host, beforeCompletion, cluster = randomBytes(16).toString("hex") }: NewCluster,
  build: (replicas: readonly PlannedReplica[]) => Promise<Omit<ClusterFile, "cluster" | "orders">>,
): Promise<OpenedCluster> {
  writeDurably(join(directory, marker.name), marker.text);
  for (const entry of readdirSync(directory).filter(isReplicaDirectoryName))
    rmSync(join(directory, entry), { recursive: true });
  writeDurably(join(directory, secretFile), `${secret}\n`);
  const bootstrapIds = replicaIds(orders, host);
  const replicas = bootstrapIds.map((replica) => {
    return { cluster, replica, bootstrapIds, directory: join(directory, orderReplicaName(replica)) };
  });
  const { format, engine, ...others } = await build(replicas);
  syncDirectory(directory);
  const file: ClusterFile = {
    format,
    cluster,
    engine,
    orders,
    ...others,
    ...(host && hostFields(host, bootstrapIds)),
  };
  await beforeCompletion?.({ file, secret });
  writeClusterFile(directory, file);
  rmSync(join(directory, marker.name), { force: true });
  return { file, secret };
}

/**
 * Returns the ids for a new host's order replicas. If `host` is undefined, the market runs on one machine, and the ids
 * start at 1.
 */
export function replicaIds(orders: number, host: HostIdentity | undefined): readonly number[] {
  const first = firstProcessIdOfHost(host?.number ?? 1);
  return Array.from({ length: orders }, (_, i) => first + i);
}

function hostFields(
  host: HostIdentity,
  ids: readonly number[],
): Pick<ClusterFile, "host" | "replicas" | "nextReplica"> {
  const replicas = ids.map((id) => ({ id, standing: "member" as const }));
  return { host, replicas, nextReplica: (ids.at(-1) ?? 0) + 1 };
}

/**
 * Creates the data directory of a host that joins an existing market. `shared` is the cluster file that the market's
 * other hosts have published.
 */
export async function joinCluster(
  directory: string,
  shared: ClusterFile,
  joining: NewCluster,
  { format }: Pick<FileWriters, "format">,
): Promise<OpenedCluster> {
  const text = `This host is joining a market; see cluster.json when it is done.\nIts market: ${JSON.stringify(shared.market.name)}\n`;
  const marker = { name: creatingMarker, text };
  return await buildCluster(directory, marker, { ...joining, cluster: shared.cluster }, async (replicas) => {
    for (const { directory: own, cluster, replica } of replicas) await format(own, { cluster, replica });
    // Return the market's settings unchanged. Their `orders` is the number of replicas that the market was created
    // with, and must not become this host's number of replicas.
    return shared;
  });
}

/**
 * Creates a new cluster. Pass `external` if the log is kept in etcd or PostgreSQL: it identifies this host and
 * initialises that log.
 */
export async function createCluster(
  directory: string,
  market: MarketDefinition,
  { orders, secret, protocol }: NewCluster & { readonly protocol?: ClusterFile["protocol"] | undefined },
  engine: Engine,
  { format, writeBootstrapFile }: FileWriters,
  external?: { readonly host: HostIdentity; readonly beginLog: (cluster: string) => Promise<void> },
): Promise<OpenedCluster> {
  const text = `A cluster is being created here; see cluster.json when it is done.\nIts market: ${JSON.stringify(market.name)}\n`;
  return await buildCluster(
    directory,
    { name: creatingMarker, text },
    { orders, secret, host: external?.host },
    async (replicas) => {
      await external?.beginLog(present(replicas[0], "a replica").cluster);
      await Promise.all(replicas.map(({ directory: own, ...identity }) => format(own, identity)));
      // Normally, cluster.json holds only the first items of a large market. The teaching protocol (`--log course`)
      // reads all its items from that file, so it gets the complete definition.
      const head = engine === "course" ? market : definitionHead(market);
      const stored = { engine, ...(protocol && { protocol }), market: head, marketHash: marketHash(head) };
      if (head === market) return { format: dataFormat, ...stored };
      writeBootstrapFile(join(directory, bootstrapFileName), market);
      return { format: largeDataFormat, ...stored, definitionHash: formatHash(definitionHash(market)) };
    },
  );
}

/**
 * Create a cluster from a backup. `build` creates the directories of all replicas, durably, and returns the market's
 * definition.
 */
export async function createRestoredCluster(
  directory: string,
  properties: NewCluster,
  engine: Engine,
  build: (
    replicas: readonly PlannedReplica[],
  ) => Promise<Pick<ClusterFile, "market" | "restorations" | "isStaging">>,
): Promise<void> {
  const text = "A backup is being restored here. If that was interrupted, restore it again.\n";
  await buildCluster(directory, { name: restoringMarker, text }, properties, async (replicas) => {
    rmSync(join(directory, creatingMarker), { force: true });
    const built = await build(replicas);
    return { format: dataFormat, engine, ...built, marketHash: marketHash(built.market) };
  });
}
