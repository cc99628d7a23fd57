/**
 * Recovery instructions for when no peer can replace a database or a log. The commands are indented by four spaces, and
 * can be typed as they stand. They omit the engine's address, which may contain a password.
 */
import { shellWord } from "../lib/shell-word.ts";

/** How a market was started, as far as the commands depend on it. */
export interface Deployment {
  /** The absolute path of the data directory. */
  readonly data: string;
  readonly archive?: string | undefined;
  readonly isStandalone?: boolean | undefined;
  readonly isOnEngine?: boolean;
  /** Whether the market will still be running when the operator reads the advice. */
  readonly isRunning?: boolean;
}

export interface Rebuild extends Deployment {
  /** The directory of a log that was never compacted. */
  readonly wholeLog?: string | undefined;
  /** A replica whose rows may all be intact, so that a backup of it is worth trying. */
  readonly readable?: string | undefined;
}

const asBefore = "Run them as the market's user, and give `up` its other flags and BAZAAR_TOKEN as before.";

export function upCommand({ data, archive, isStandalone }: Deployment): string {
  const archived = archive === undefined ? "" : ` --archive ${shellWord(archive)}`;
  return `bazaar up --data ${shellWord(data)}${isStandalone ? " --standalone" : ""}${archived}`;
}

/**
 * The rescue backup goes into the data directory: a service may be unable to write elsewhere, and in a container
 * nothing else persists.
 */
const rescueFile = ({ data }: Deployment): string => shellWord(`${data}/rescue.backup`);

const backupCommand = (market: Deployment, name: string): string =>
  `bazaar backup ${rescueFile(market)} --force --from ${name} --data ${shellWord(market.data)}`;

function whileStopped({ data, isRunning }: Deployment, commands: readonly string[]): readonly string[] {
  const down = isRunning ? [`bazaar down --data ${shellWord(data)}`] : [];
  return [...[...down, ...commands].map((command) => `    ${command}`), asBefore];
}

/**
 * Returns the instructions for recovering from a lost log. They create a new market from a replica's database, or from
 * a shell-quoted source for `restore`.
 */
export function rescueSteps(
  market: Deployment,
  from: { readonly replica: string } | { readonly source: string },
): readonly string[] {
  const data = `${market.data}/restored`;
  const log = market.isOnEngine ? ' --log "$NEW_LOG"' : "";
  const source = "source" in from ? from.source : rescueFile(market);
  return whileStopped(market, [
    ...("replica" in from ? [backupCommand(market, from.replica)] : []),
    `bazaar restore ${source} --data ${shellWord(data)}${log}${market.isStandalone ? " --orders 1" : ""}`,
    upCommand({ ...market, data }) + log,
  ]);
}

/** Returns the instructions for recovering from a lost database with `restore --keep-log`. */
export function rebuildSteps(market: Rebuild): readonly string[] {
  const { data, archive, wholeLog, readable, isOnEngine } = market;
  const log = isOnEngine ? ' --log "$LOG"' : "";
  const steps = (source: string, ...preparation: string[]): readonly string[] => [
    ...whileStopped(market, [
      ...preparation,
      `bazaar restore ${source} --keep-log --data ${shellWord(data)}${log}`,
      upCommand(market) + log,
    ]),
    ...(isOnEngine ? ["LOG is the engine's address."] : []),
  ];
  const keeps = "This keeps the orders that are in the log:";
  if (wholeLog !== undefined)
    return ["Rebuild the database from the log, which was never compacted:", ...steps(shellWord(wholeLog))];
  if (archive !== undefined)
    return [`Rebuild the database from the archive. ${keeps}`, ...steps(shellWord(archive))];
  if (readable === undefined)
    return [
      `Set BACKUP to your newest backup, and rebuild the database from it. ${keeps}`,
      ...steps('"$BACKUP"'),
    ];
  return [
    `Rebuild the database from the rows of ${readable}. ${keeps}`,
    ...steps(rescueFile(market), backupCommand(market, readable)),
    "`backup` fails if a row is damaged. Then give `restore` your newest backup instead.",
  ];
}

/** The backup failures that replicas cause. A full copy that fails with one of these is not the archive's fault. */
export const sourceFailures = {
  damaged: "A replica's database is damaged: its rows do not match the state's hash",
  unavailable: "No order replica could be copied",
} as const;

export const isSourceFailure = (message: string): boolean =>
  Object.values(sourceFailures).some((words) => message.includes(words));
