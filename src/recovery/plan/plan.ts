/**
 * The plan: turns the survey's facts into what a start does, and into the operator's choices. Any history may be a test
 * copy's, and Bazaar cannot know. So each choice counts what it loses, and none is recommended.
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
  /** For every counted source, the beginning of this one that it has either kept or given up on purpose. */
  readonly givenUpBy?: Readonly<Record<string, Sales>>;
  /** The related sources that lack a change of this one, such as a sale or a revocation, and have not given it up. */
  readonly exceeds?: readonly string[];
  /** For a history that the market has left, how many changes of each kind in its feed the local market lacks. */
  readonly lacked?: Readonly<Record<string, number>> | undefined;
  /** Where an archived history ended when it was counted. */
  readonly lastIndex?: number;
  /** What an archived history holds at `Facts.untilMs`, if it can be restored to that time. */
  readonly atUntil?:
    | (Sales & { readonly atMs: number; readonly position: number; readonly nextOrder: number })
    | undefined;
  /** The time at which damage ends what can be restored. */
  readonly untilMs?: number | undefined;
}

export interface History {
  readonly id: string;
  readonly location: string;
  /** Whether the log belongs to this history, or is closest to it. */
  readonly isOwn: boolean;
  /** Whether the local data has all of it. */
  readonly isContinued?: boolean;
  /**
   * - `clear`: the market has its sales, or has given them up.
   * - `missing`: it has sales that the market lacks, and nobody has given them up.
   * - `successor-ran`: it is a restore of this market, and has run since this one did.
   */
  readonly verdict: "clear" | "missing" | "successor-ran" | "unchecked";
  /** The value of `--ignore-archived` that gives this history up. */
  readonly accept: string;
  /** Whether it has a common beginning with the local market. Only `recover` sets this and the following fields. */
  readonly isRelated?: boolean;
  /** Whether it is `clear`, but has changes other than sales that the market lacks, and has not given up. */
  readonly isUndecided?: boolean;
  /** For an undecided history, the values of `--ignore-archived` that give it up as far as it was compared. */
  readonly ends?: readonly string[];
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
  /** Whether too few replicas have the embedded log to elect a leader. A start does not ask. */
  readonly lacksMajority?: boolean;
  /** The values of `recover --until` and `--undo`. */
  readonly untilMs?: number | undefined;
  readonly undo?: readonly string[] | undefined;
}

export interface Choice {
  /** Changes with what the operator agrees to, so that an outdated choice fails. */
  readonly id: string;
  readonly action: "continue" | "restore-archive" | "restore-disk" | "restore-log" | "create";
  /** The location of the history to restore. */
  readonly source?: string;
  /** Another source that served customers. The restore skips its numbers, and repeats its revocations and erasures. */
  readonly served?: string;
  /** The related sources that are treated as test copies: nothing of that is done for them. */
  readonly ignores?: readonly string[];
  /** When going back to another history, the locations of all histories whose erasures and revocations are repeated. */
  readonly protects?: readonly string[];
  readonly untilMs?: number;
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
    | "no-majority"
    | "unconfirmed";
  /** The ways out of a refusal or a loss. With `--until`, the restores of the market's own and the disputed histories. */
  readonly choices: readonly Choice[];
  /** Choices that no start needs: going back to a related history, and deciding on an undecided one. */
  readonly otherChoices?: readonly Choice[];
}

/** Whether the history keeps a stopped market from starting until the operator chooses. */
export const isDisputed = ({ verdict }: History): boolean =>
  verdict === "missing" || verdict === "successor-ran";

export const isLocal = (source: string): source is "disk" | "log" => source === "disk" || source === "log";

/** The source from which a restore or `continue` goes on. */
export const sourceOf = ({ action, source }: Choice): string =>
  source ?? (action === "restore-disk" ? "disk" : "log");

const isPartlyUnread = ({ archive, histories }: Facts): boolean =>
  archive === "unreadable" || histories.some(({ verdict }) => verdict === "unchecked");

/** Counting a log builds its state as a start would. So a stopped log that was not counted cannot be continued. */
export const canContinue = ({ log, contents, lacksMajority }: Facts): boolean =>
  !lacksMajority && (log === "running" || "log" in contents);

/** Whether a start can do without the history: it is not the market's own, and no sales of it are missing. */
export const isOptional = ({ isOwn, verdict }: History): boolean => !isOwn && verdict === "clear";

export const undecidedLocations = ({ histories }: Facts): readonly string[] =>
  histories.filter(({ isUndecided }) => isUndecided).map(({ location }) => location);

/** The facts from which `Plan.choices` follow. What is optional must change neither their ids nor their counts. */
export function withoutOptional(facts: Facts): Facts {
  const optional = facts.histories.filter(isOptional).map(({ location }) => location);
  const needed = Object.entries(facts.contents).filter(([source]) => !optional.includes(source));
  return { ...facts, contents: Object.fromEntries(needed) };
}

/** The local source with the market's newest state. */
const localSourceOf = ({ disk, contents }: Facts): "disk" | "log" =>
  disk === "ahead-of-log" || !contents.log ? "disk" : "log";

export function planRecovery(facts: Facts): Plan {
  const [needed, isStopped] = [withoutOptional(facts), facts.log !== "running"];
  const plan = planStart(needed);
  const choices = facts.untilMs === undefined ? plan.choices : isStopped ? offerEarlierTime(needed) : [];
  const otherChoices = [...(isStopped ? offerWaysBack(facts) : []), ...offerToStay(facts, plan)];
  return { ...plan, choices, ...(otherChoices.length > 0 && { otherChoices }) };
}

/** The first rule that applies decides. */
function planStart(facts: Facts): Plan {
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
  if (facts.lacksMajority && !histories.some(isDisputed))
    return { step: "wait", reason: "no-majority", choices: restores };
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
  const ignores = action === "continue" ? sourcesBeyond(facts, "log") : [];
  return { id: choiceId(action, accepts), action, ...counts, accepts, ignores };
}

function offerRestores(facts: Facts): readonly Choice[] {
  if (facts.log === "running") return [];
  const sources = restorableSources(facts).filter((source) => source in facts.contents);
  const log = "log" in facts.contents && facts.disk !== "ahead-of-log" ? ["log"] : [];
  // A surviving replica may lag behind the market's own archive, which is no test copy.
  const lags = facts.histories.some(
    ({ isOwn, location }) => isOwn && sourcesBeyond(facts, "log").includes(location),
  );
  return [
    ...[...(facts.lacksMajority && !lags ? log : []), ...sources].map((source) =>
      offerRestore(facts, source),
    ),
    ...[...log, ...sources].flatMap((source) =>
      sourcesBeyond(facts, source).map((served) => offerRestore(facts, source, served)),
    ),
  ];
}

function offerRestore(facts: Facts, source: string, served?: string): Choice {
  const action = isLocal(source) ? (`restore-${source}` as const) : "restore-archive";
  const [counts, read] = [countOutcome(facts, source), served === undefined ? [] : [served]];
  return {
    id: choiceId(action, source, counts, ...read),
    action,
    ...(!isLocal(source) && { source }),
    ...(served !== undefined && { served }),
    ...counts,
    accepts: [],
    ignores: sourcesBeyond(facts, source, ...read),
  };
}

/** The restores of `--until`. The local data may have later entries of the history, which are then dropped with it. */
export function offerEarlierTime(facts: Facts): readonly Choice[] {
  const { histories, contents, untilMs, undo } = facts;
  const local = localSourceOf(facts);
  return histories.flatMap(({ location, isContinued }) => {
    const [all, kept] = [contents[location], contents[location]?.atUntil];
    if (all === undefined || kept === undefined || untilMs === undefined) return [];
    const whole = offerRestore(facts, location, isContinued && local in contents ? local : undefined);
    const lost = (kind: keyof Sales): number => whole.loses[kind] + all[kind] - kept[kind];
    return {
      ...whole,
      id: choiceId(whole.action, whole.id, untilMs, undo),
      untilMs,
      keeps: { orders: kept.orders, others: kept.others, isExact: true },
      loses: { orders: lost("orders"), others: lost("others"), isExact: whole.loses.isExact && all.isExact },
    };
  });
}

/** Offers each related history that the market has left, whole or up to `--until`, in place of the present one. */
export function offerWaysBack(facts: Facts): readonly Choice[] {
  const { histories, contents, untilMs, undo = [] } = facts;
  // A restore lists the orders of only one history, so those of a disputed one would vanish unlisted.
  if (histories.some(isDisputed)) return [];
  const related = histories.filter(({ isRelated }) => isRelated);
  const own = related.find(({ isContinued }) => isContinued)?.location ?? "";
  const served = [localSourceOf(facts), own].find((source) => source in contents);
  const tests = undo.flatMap((value) => value.split(",")).map((word) => word.trim());
  return related.flatMap(({ location: source, verdict, isContinued }) => {
    const [then, ownThen] = [contents[source]?.atUntil, contents[own]?.atUntil];
    const kept = untilMs === undefined ? contents[source] : then;
    // A time before the fork is already offered as a time of the market's own history.
    const isOwnTime = then !== undefined && then.atMs === ownThen?.atMs && then.position === ownThen.position;
    if (verdict !== "clear" || isContinued || kept === undefined || isOwnTime) return [];
    const protects = related
      .filter(({ id, location }) => location === source || location === own || !tests.includes(id))
      .map(({ location }) => location);
    const counts = countWayBack(facts, source, kept);
    return {
      id: choiceId("restore-archive", source, served, protects.toSorted(), counts, untilMs, undo),
      action: "restore-archive",
      source,
      ...(served !== undefined && { served }),
      ...(untilMs !== undefined && { untilMs }),
      protects,
      ...counts,
      accepts: [],
    };
  });
}

/**
 * Counts as if `source` ended with `kept`, and had given nothing up. After going from A to B and back, B has given up
 * orders that the market has again, and a second way to B loses them again.
 */
function countWayBack(facts: Facts, source: string, kept: Sales): Pick<Choice, "keeps" | "loses"> {
  const cut = (sales: Sales | undefined): Sales => ({
    orders: Math.min(kept.orders, sales?.orders ?? 0),
    others: Math.min(kept.others, sales?.others ?? 0),
  });
  const contents = Object.entries(facts.contents).map(([name, each]): [string, Contents] => {
    const shared = { ...each.shared, [source]: cut(each.shared[source]) };
    return [name, { ...each, ...(name === source && cut(each)), shared, givenUpBy: {} }];
  });
  return countOutcome({ ...facts, contents: Object.fromEntries(contents) }, source);
}

/** Offers to keep the log's history, and to give up the undecided ones: one as having served, or all as test copies. */
function offerToStay(facts: Facts, { reason, choices }: Plan): readonly Choice[] {
  const ignores = undecidedLocations(facts);
  if (ignores.length === 0 || facts.untilMs !== undefined || reason === "log-lost") return [];
  const needed = withoutOptional(facts);
  const restores = ignores
    .filter((served) => facts.log !== "running" && "log" in facts.contents && served in facts.contents)
    .map((served) => offerRestore(needed, "log", served))
    .filter(({ id }) => !choices.some((offered) => offered.id === id));
  if (!canContinue(facts) || facts.histories.some(isDisputed)) return restores;
  // Whatever those histories sell later must still refuse a start, so they are given up only to their present ends.
  const accepts = facts.histories.flatMap(({ ends = [] }) => ends);
  const counts = countOutcome(needed, "log");
  return [
    ...restores,
    { id: choiceId("continue", ignores), action: "continue", ...counts, accepts, ignores },
  ];
}

/** The sources with a change that none of `kept` has. What is only a part of the log or the disk is left out. */
function sourcesBeyond({ contents, histories, disk }: Facts, ...kept: readonly string[]): readonly string[] {
  const isPart = (source: string): boolean =>
    source === "disk"
      ? disk === "intact" && "log" in contents
      : Object.keys(contents).some(isLocal) &&
        histories.some(({ location, isContinued }) => isContinued && location === source);
  return Object.keys(contents).filter(
    (source) => !isPart(source) && kept.every((each) => contents[source]?.exceeds?.includes(each)),
  );
}

/** The disputed histories and, if the log cannot be continued, what else remains of the market. */
function restorableSources(facts: Facts): readonly string[] {
  const isAhead = facts.disk === "ahead-of-log" || facts.log === "absent";
  const needsOwn = !canContinue(facts) && !(isAhead && "disk" in facts.contents);
  const archived = facts.histories.filter((each) => isDisputed(each) || (needsOwn && each.isOwn));
  const needsDisk = (isAhead || (needsOwn && !facts.contents.log)) && localSources(facts).includes("disk");
  return [...(needsDisk ? ["disk"] : []), ...archived.map(({ location }) => location)];
}

/** The sources other than the archive that hold a market. */
export function localSources({ disk, log }: Pick<Facts, "disk" | "log">): readonly ("disk" | "log")[] {
  const hasLog = log === "embedded" ? disk === "intact" || disk === "no-database" : log !== "absent";
  const hasDisk = disk === "intact" || disk === "ahead-of-log";
  return [...(hasDisk ? (["disk"] as const) : []), ...(hasLog ? (["log"] as const) : [])];
}

/**
 * Counts what a market keeps and loses if it continues from `chosen`. Histories that have forked never meet again. So
 * a source adds the sales beyond the longest beginning that it shares with any source before it, or that `chosen` has
 * given up earlier.
 */
function countOutcome(facts: Facts, chosen: string | undefined): Pick<Choice, "keeps" | "loses"> {
  const none = { orders: 0, others: 0, isExact: chosen === undefined };
  const kept = chosen === undefined ? none : facts.contents[chosen];
  if (kept === undefined) return { keeps: none, loses: none };
  const loses = { ...none, isExact: !isPartlyUnread(facts) && !facts.lacksMajority };
  const seen = chosen === undefined ? [] : [chosen];
  for (const source of new Set([...localSources(facts), ...restorableSources(facts)])) {
    const contents = facts.contents[source];
    loses.isExact &&= contents?.isExact === true;
    if (contents === undefined) continue;
    const known = [contents.givenUpBy?.[chosen ?? ""], ...seen.map((each) => contents.shared[each])];
    for (const kind of ["orders", "others"] as const)
      loses[kind] += contents[kind] - Math.max(0, ...known.map((sales) => sales?.[kind] ?? 0));
    seen.push(source);
  }
  return { keeps: { orders: kept.orders, others: kept.others, isExact: true }, loses };
}
