/**
 * Decides what a start or a restore does, and what an operator may choose if a start is refused. Any history may be a
 * copy or a trial, and Bazaar cannot know. So each choice counts what it loses, and none is recommended.
 */
import { hash } from "node:crypto";

export interface Sales {
  readonly orders: number;
  /** Holds, shipments, refunds, returns and cancellations. */
  readonly others: number;
}

export interface Count extends Sales {
  /** False if something could not be read. The numbers are then lower bounds. */
  readonly isExact: boolean;
}

/** What a source holds. A source is "disk", "log", or the location of an archived history. */
export interface Contents extends Count {
  /** For every counted source, the sales that it has in common with this one. */
  readonly shared: Readonly<Record<string, Sales>>;
  /** The time at which damage ends what can be restored. */
  readonly untilMs?: number | undefined;
}

export interface History {
  readonly id: string;
  readonly location: string;
  /** Whether the log belongs to this history, or is closest to it. */
  readonly isOwn: boolean;
  /** `missing`: it has sales that the market lacks, and nobody has accepted their loss. */
  readonly verdict: "clear" | "missing" | "successor-ran" | "unchecked";
  /** The value of `--ignore-archived` that gives this history up. */
  readonly accept: string;
}

export interface Facts {
  readonly disk: "empty" | "intact" | "no-database" | "ahead-of-log" | "other-market";
  /** `embedded` is a log on the disk whose market is stopped. */
  readonly log: "embedded" | "absent" | "stopped" | "running" | "sealed";
  readonly archive: "none" | "unreadable" | "short-of-log" | "read";
  readonly histories: readonly History[];
  /** By source. Only `recover` counts them, and it leaves out those that cannot be read. */
  readonly contents: Readonly<Record<string, Contents>>;
  readonly joins: boolean;
  /** False with `--join` but without `--create-on`. */
  readonly mayCreate: boolean;
  readonly autoRestores: boolean;
}

export interface Choice {
  /** Changes with what the operator agrees to, so that an outdated choice fails. */
  readonly id: string;
  readonly action: "continue" | "restore-archive" | "restore-disk" | "create";
  /** The location of the history to restore. */
  readonly source?: string;
  readonly keeps: Count;
  readonly loses: Count;
  /** Values of `--ignore-archived`. A restore has none: it gives up the other histories as far as they were counted. */
  readonly accepts: readonly string[];
}

export interface Plan {
  /** `wait`: the host starts, and waits for another host's copy of the state. */
  readonly step: "create" | "start" | "rebuild" | "restore" | "wait" | "refuse";
  readonly reason?:
    | "replaced"
    | "other-market"
    | "no-market"
    | "log-lost"
    | "missing-sales"
    | "successor-ran"
    | "no-database"
    | "unconfirmed";
  readonly choices: readonly Choice[];
}

export const isDisputed = ({ verdict }: History): boolean =>
  verdict === "missing" || verdict === "successor-ran";

const isPartlyUnread = ({ archive, histories }: Facts): boolean =>
  archive === "unreadable" || histories.some(({ verdict }) => verdict === "unchecked");

/** Counting a log builds its state as a start would. So a stopped log that was not counted cannot be continued. */
export const canContinue = ({ log, contents }: Facts): boolean => log === "running" || "log" in contents;

/** The first rule that applies decides. */
export function planRecovery(facts: Facts): Plan {
  const { disk, log, archive, histories, autoRestores } = facts;
  if (log === "sealed") return { step: "refuse", reason: "replaced", choices: [] };
  if (disk === "other-market") return { step: "refuse", reason: "other-market", choices: [] };
  if (disk === "empty" && (log === "absent" || log === "embedded")) return planWithoutMarket(facts);
  const isMissing = histories.some(({ verdict }) => verdict === "missing");
  if (disk === "ahead-of-log" || log === "absent") {
    // The replicas sell nothing from such a log. They are started so that they tell the other hosts.
    const step = isMissing && (log === "stopped" || log === "embedded") ? "refuse" : "start";
    return { step, reason: "log-lost", choices: offerRestores(facts) };
  }
  const restores = offerRestores(facts);
  const choices = canContinue(facts) ? [offerWithoutRestore(facts, "continue"), ...restores] : restores;
  if (histories.some(isDisputed))
    return {
      step: log === "running" ? "start" : "refuse",
      reason: isMissing ? "missing-sales" : "successor-ran",
      choices,
    };
  if (log === "running") return { step: "start", choices: [] };
  const isUnconfirmed = archive === "unreadable" || archive === "short-of-log";
  if (disk === "intact")
    return { step: "start", ...(isUnconfirmed && { reason: "unconfirmed" }), choices: [] };
  if (log === "stopped") {
    const reason = isUnconfirmed ? "unconfirmed" : "no-database";
    return { step: autoRestores ? "rebuild" : "wait", reason, choices: restores };
  }
  return { step: autoRestores ? "rebuild" : "refuse", reason: "no-database", choices };
}

function planWithoutMarket(facts: Facts): Plan {
  const { histories, joins, mayCreate, autoRestores } = facts;
  const restores = offerRestores(facts);
  // A host that joins never restores by itself: that would silently drop the lost log's last orders.
  if (autoRestores && !joins) return { step: "restore", choices: restores };
  const isUnknown = autoRestores && isPartlyUnread(facts);
  if (histories.some(isDisputed)) {
    const creation = mayCreate && !isUnknown ? [offerWithoutRestore(facts, "create")] : [];
    return { step: "refuse", reason: "missing-sales", choices: [...restores, ...creation] };
  }
  if (isUnknown) return { step: "refuse", reason: "unconfirmed", choices: [] };
  return mayCreate ? { step: "create", choices: [] } : { step: "refuse", reason: "no-market", choices: [] };
}

export interface ReplacementFacts {
  readonly log: "stopped" | "running" | "sealed";
  /** The clients' requests that the log has and the source lacks; `unknown` if the log cannot tell. */
  readonly requests: number | "unknown";
}

/** Decides whether `restore --replaces` seals a log. Any other result is the reason to refuse. */
export function planReplacement({
  log,
  requests,
}: ReplacementFacts): "seal" | "sealed" | "running" | "unarchived" {
  if (log !== "stopped") return log;
  return requests === 0 ? "seal" : "unarchived";
}

export interface KeptLogFacts {
  /** The log has the entries after `base`, up to `last`. */
  readonly base: number;
  readonly last: number;
  readonly isTruncated: boolean;
  /** The state to put under the log; `none` if the log alone is the source. */
  readonly state: "none" | "unread" | { readonly index: number; readonly sharesHistory: boolean };
}

export type KeptLogPlan = "keep" | "compacted" | "log-lost" | "too-old" | "too-new" | "other-history";

/** Decides whether `restore --keep-log`, or any other rebuild, keeps a replica's log. */
export function planKeptLog({ base, last, isTruncated, state }: KeptLogFacts): KeptLogPlan {
  if (state === "none" && base > 0) return "compacted";
  if (isTruncated) return "log-lost";
  if (state === "none" || state === "unread") return "keep";
  if (state.index < base) return "too-old";
  if (state.index > last) return "too-new";
  return state.sharesHistory ? "keep" : "other-history";
}

const choiceId = (action: Choice["action"], ...terms: readonly unknown[]): string =>
  `${action}-${hash("sha256", JSON.stringify(terms)).slice(0, 8)}`;

/** The id leaves the counts out, because a preview that still sells would outdate it at once. */
function offerWithoutRestore(facts: Facts, action: "continue" | "create"): Choice {
  const accepts = facts.histories.filter(isDisputed).map(({ accept }) => accept);
  const counts = countOutcome(facts, action === "continue" ? "log" : undefined);
  return { id: choiceId(action, accepts), action, ...counts, accepts };
}

function offerRestores(facts: Facts): readonly Choice[] {
  if (facts.log === "running") return [];
  return restorableSources(facts)
    .filter((source) => facts.contents[source] !== undefined)
    .map((source) => {
      const [action, counts] = [
        source === "disk" ? "restore-disk" : "restore-archive",
        countOutcome(facts, source),
      ] as const;
      const id = choiceId(action, source, counts);
      return { id, action, ...(source !== "disk" && { source }), ...counts, accepts: [] };
    });
}

/** The disputed histories and, if the log cannot be continued, what else remains of the market. */
function restorableSources(facts: Facts): readonly string[] {
  const isAhead = facts.disk === "ahead-of-log" || facts.log === "absent";
  const needsOwn = !canContinue(facts) && !(isAhead && "disk" in facts.contents);
  const archived = facts.histories.filter((each) => isDisputed(each) || (needsOwn && each.isOwn));
  const needsDisk = (isAhead || needsOwn) && localSources(facts).includes("disk");
  return [...(needsDisk ? ["disk"] : []), ...archived.map(({ location }) => location)];
}

/** The sources other than the archive that hold a market. */
export function localSources({ disk, log }: Pick<Facts, "disk" | "log">): readonly ("disk" | "log")[] {
  const hasLog = log === "embedded" ? disk === "intact" || disk === "no-database" : log !== "absent";
  const hasDisk = disk === "intact" || disk === "ahead-of-log";
  return [...(hasDisk ? (["disk"] as const) : []), ...(hasLog ? (["log"] as const) : [])];
}

/**
 * Counts what a market keeps and loses if it continues from `chosen`. Histories that have parted never meet again. So
 * a source adds the sales beyond the longest beginning that it shares with any source before it.
 */
function countOutcome(facts: Facts, chosen: string | undefined): Pick<Choice, "keeps" | "loses"> {
  const none = { orders: 0, others: 0, isExact: chosen === undefined };
  const kept = chosen === undefined ? none : facts.contents[chosen];
  if (kept === undefined) return { keeps: none, loses: none };
  const loses = { ...none, isExact: !isPartlyUnread(facts) };
  const seen = chosen === undefined ? [] : [chosen];
  for (const source of new Set([...localSources(facts), ...restorableSources(facts)])) {
    const contents = facts.contents[source];
    loses.isExact &&= contents?.isExact === true;
    if (contents === undefined) continue;
    for (const kind of ["orders", "others"] as const)
      loses[kind] += contents[kind] - Math.max(0, ...seen.map((each) => contents.shared[each]?.[kind] ?? 0));
    seen.push(source);
  }
  return { keeps: { orders: kept.orders, others: kept.others, isExact: true }, loses };
}
