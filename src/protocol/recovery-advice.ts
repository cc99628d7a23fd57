/**
 * Builds the recovery instructions that an operator sees when a replica's database or log is lost, and no peer can
 * replace it. The commands in them are indented by four spaces, and can be run unchanged. They omit the URL of etcd or
 * PostgreSQL, which may contain a password.
 */
import { commandToType, quoteCommand } from "../lib/command-to-type.ts";
import { quoteForShell } from "../lib/quote-for-shell.ts";

/** The startup options that affect a market's recovery commands. */
export interface Deployment {
  /** The absolute path of the data directory. */
  readonly data: string;
  readonly archive?: string | undefined;
  readonly isStandalone?: boolean | undefined;
  readonly isOnEngine?: boolean;
  /** Whether the market will still be running when the operator reads the advice. */
  readonly isRunning?: boolean;
}

export interface RebuildOptions extends Deployment {
  /** The directory of a replica's log that was never compacted, and so can rebuild the whole database. */
  readonly uncompactedLog?: string | undefined;
  /** The name of a replica whose database rows may all be intact, so that it is worth trying to back it up. */
  readonly readableReplica?: string | undefined;
  /** Set if `recover` would not help: another database is intact, or it has just found no way to rebuild this one. */
  readonly skipsRecover?: boolean;
}

/** A running market writes to its archive at least this often, even when it is idle. */
export const archiveWriteIntervalSecondsMax = 75;

/** The minimum group size for a repair. In a smaller group, the remaining replicas would not form a majority. */
export const repairReplicasMin = 3;

export const recoverAdvice = `Run ${quoteCommand("recover")} with the settings of \`up\`. It shows the choices, each with the orders that it keeps and loses, and carries out none until you choose (docs/operate/recovery.md).`;

/** The way out if no host can join a market in etcd or PostgreSQL any more. */
export const lostSecretAdvice = `If every host has lost its data directory, and you have no copy of the secret, run ${quoteCommand("restore", "ARCHIVE --log URL")} with a new name in the address (etcd://HOST/NAME or postgres://HOST/DATABASE?name=NAME). Then start the market with that --log.`;

/** Leads with `recover`. The manual `steps` remain for data that it cannot read. */
export function recoverOrElse(
  { isRunning }: Pick<Deployment, "isRunning">,
  steps: readonly string[],
): readonly string[] {
  return [
    `${isRunning ? `Stop the market with ${quoteCommand("down")}. ` : ""}${recoverAdvice}`,
    "The following steps are needed only if it offers no choice.",
    ...steps,
  ];
}

const howToRunCommands =
  "Run these commands as the market's user, and give `up` its --config, other flags and BAZAAR_TOKEN as before.";

export function upCommand({ data, archive, isStandalone }: Deployment): string {
  const archived = archive === undefined ? "" : ` --archive ${quoteForShell(archive)}`;
  return `${commandToType("up")} --data ${quoteForShell(data)}${isStandalone ? " --standalone" : ""}${archived}`;
}

/**
 * The shell-quoted path for the backup that is made during a recovery. It is in the data directory, because a service
 * may be unable to write elsewhere, and in a container nothing else persists.
 */
const rescueBackupPath = ({ data }: Deployment): string => quoteForShell(`${data}/rescue.backup`);

const backupCommand = (market: Deployment, name: string): string =>
  `${commandToType("backup")} ${rescueBackupPath(market)} --force --from ${name} --data ${quoteForShell(market.data)}`;

function formatOfflineCommands(
  { data, isRunning }: Deployment,
  commands: readonly string[],
): readonly string[] {
  const down = isRunning ? [`${commandToType("down")} --data ${quoteForShell(data)}`] : [];
  return [...[...down, ...commands].map((command) => `    ${command}`), howToRunCommands];
}

/**
 * Returns the shell commands that an operator runs to recover from a lost log. The commands create a new market, either
 * from the database of `from.replica`, or from the backup or archive in `from.source` (already shell-quoted).
 */
export function lostLogRecoverySteps(
  market: Deployment,
  from: { readonly replica: string } | { readonly source: string },
): readonly string[] {
  const data = `${market.data}/restored`;
  const log = market.isOnEngine ? ' --log "$NEW_LOG"' : "";
  const source = "source" in from ? from.source : rescueBackupPath(market);
  const steps = formatOfflineCommands(market, [
    ...("replica" in from ? [backupCommand(market, from.replica)] : []),
    `${commandToType("restore")} ${source} --data ${quoteForShell(data)}${log}${market.isStandalone ? " --orders 1" : ""}`,
    upCommand({ ...market, data }) + log,
  ]);
  return [
    ...steps,
    `If a settings file or BAZAAR_DATA names the data directory, change it to ${data}. Otherwise later commands mean the old market.`,
  ];
}

/** Returns the instructions for recovering from a lost database. `recover` needs an embedded log, and reads no backup file. */
export function lostDatabaseRecoverySteps(market: RebuildOptions): readonly string[] {
  const { archive, uncompactedLog, isOnEngine, skipsRecover } = market;
  const canRecover = !skipsRecover && !isOnEngine && (archive ?? uncompactedLog) !== undefined;
  return canRecover ? recoverOrElse(market, keepLogSteps(market)) : keepLogSteps(market);
}

function keepLogSteps(market: RebuildOptions): readonly string[] {
  const { data, archive, uncompactedLog, readableReplica, isOnEngine } = market;
  const log = isOnEngine ? ' --log "$LOG"' : "";
  const steps = (source: string, ...preparation: string[]): readonly string[] => [
    ...formatOfflineCommands(market, [
      ...preparation,
      `${commandToType("restore")} ${source} --keep-log --data ${quoteForShell(data)}${log}`,
      upCommand(market) + log,
    ]),
    ...(isOnEngine ? ["LOG is the engine's address."] : []),
  ];
  const keepsOrdersNote = "This keeps the orders that are in the log:";
  if (uncompactedLog !== undefined)
    return [
      "Rebuild the database from the log, which was never compacted:",
      ...steps(quoteForShell(uncompactedLog)),
    ];
  if (archive !== undefined)
    return [`Rebuild the database from the archive. ${keepsOrdersNote}`, ...steps(quoteForShell(archive))];
  if (readableReplica === undefined)
    return [
      `Set BACKUP to your newest backup, and rebuild the database from it. ${keepsOrdersNote}`,
      ...steps('"$BACKUP"'),
    ];
  return [
    `Rebuild the database from the rows of ${readableReplica}. ${keepsOrdersNote}`,
    ...steps(rescueBackupPath(market), backupCommand(market, readableReplica)),
    "`backup` fails if a row is damaged. Then give `restore` your newest backup instead.",
  ];
}

/** The failure of a host or replica that finds its log sealed by `restore --replaces`. */
export const replacedLogRefusal =
  "A restore has replaced the market at this address, so this host takes no orders. Give --join the restored market's address. Give --data an empty directory, or the one that `restore` wrote.";

/** Why a replica that has found the log lost does not start. */
export const lostLogRefusal =
  "The market does not continue from this log, because it would sell the same units again.";
