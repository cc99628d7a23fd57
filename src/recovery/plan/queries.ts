/**
 * Answers questions about the facts that were gathered on disk, log and archive, and reads the values of `--undo`. A
 * *history* is one sequence of changes in the archive. *Irreversible changes* are orders, shipments, refunds and the like.
 * A *source* is "disk", "log", or a history's location. `Facts.contents` has the readable sources; `Facts.disk` and
 * `Facts.log` are statuses.
 */
import type { Facts, History } from "./facts.ts";

/**
 * A *disputed* history keeps the market from starting until the operator chooses between the two. Either the history has
 * changes that the market lacks (`missing`), or it was restored from the market and ran more recently (`successor-ran`).
 */
export const isDisputed = ({ verdict }: History): boolean =>
  verdict === "missing" || verdict === "successor-ran";

export const isLocal = (source: string): source is "disk" | "log" => source === "disk" || source === "log";

/** Whether any part of the archive, or all of it, could not be read and compared with the market. */
export const isPartlyUnread = ({ archive, histories }: Facts): boolean =>
  archive === "unreadable" || histories.some(({ verdict }) => verdict === "unchecked");

/** Whether the market can go on from its log: a majority of the replicas has the log, and the log is in use or readable. */
export const canContinue = ({ log, contents, lacksMajority }: Facts): boolean =>
  !lacksMajority && (log === "running" || "log" in contents);

/**
 * An *optional* history is not the market's own, and is "clear": the market has its changes, or has decided to do without
 * them.
 */
export const isOptional = ({ isOwn, verdict }: History): boolean => !isOwn && verdict === "clear";

/**
 * Removes the optional histories from `contents`. The ways out of a refused start are computed from the result, so that a
 * test copy which stops no start cannot change what those choices are said to keep and lose.
 */
export function withoutOptional(facts: Facts): Facts {
  const optional = facts.histories.filter(isOptional).map(({ location }) => location);
  const needed = Object.entries(facts.contents).filter(([source]) => !optional.includes(source));
  return { ...facts, contents: Object.fromEntries(needed) };
}

/**
 * The sources other than the archive that hold a market. `ahead-of-log`: the log has lost entries that a database has.
 * `no-database`: the host has replicas, but no usable database. `absent`: etcd or PostgreSQL has no log.
 */
export function localSources({ disk, log }: Pick<Facts, "disk" | "log">): readonly ("disk" | "log")[] {
  // An embedded log is in the data directory, so `disk` tells whether that log is missing or has lost entries.
  const hasLog = log === "embedded" ? disk === "intact" || disk === "no-database" : log !== "absent";
  const hasDisk = disk === "intact" || disk === "ahead-of-log";
  return [...(hasDisk ? (["disk"] as const) : []), ...(hasLog ? (["log"] as const) : [])];
}

/** `--undo` names what a restore must not repeat from the histories that it drops. `["7,8", "9"]` gives three words. */
export const undoWords = (values: readonly string[] = []): readonly string[] =>
  values.flatMap((value) => value.split(",")).map((word) => word.trim());

/** The word of `--undo` that lets the units which a given-up history took off sale come back. */
export const writeOffsGroup = "write-offs";

/** Tells a history's id from the other words of `--undo`: order numbers, and kinds of change such as `fulfillments`. */
export const isHistoryId = (word: string): boolean => /^[0-9a-f]{32}$/.test(word);

/** With `--undo ID`, the operator declares that history a test copy, whose shipments and refunds were not real. */
export const isDeclaredTest = ({ id }: History, { undo }: Facts): boolean => undoWords(undo).includes(id);
