/**
 * The plan: turns the survey's facts into what a start does, and into the operator's choices. Any history may be a test
 * copy's, and Bazaar cannot know. So each choice counts what it loses, and none is recommended.
 *
 * "The market" is the one in the local data, which is the disk and the log. A "way back" restores a related history that
 * hinders no start. `recover --json` prints these types, so the names of their fields cannot change.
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
  /** `contents[A].shared[B]` counts the sales that A and B both have, which are those before their fork. */
  readonly shared: Readonly<Record<string, Sales>>;
  /** `contents[A].givenUpBy[B]` counts A's sales from the first one to the last that B has given up, including shared ones. */
  readonly givenUpBy?: Readonly<Record<string, Sales>>;
  /** `contents[A].exceeds` lists each related source B that lacks a change of A, and has not given that change up. */
  readonly exceeds?: readonly string[];
  /** Whether the market descends from this history through restores. Absent if the local data could not be counted. */
  readonly isAncestor?: boolean | undefined;
  /** The number of this history's changes that the market lacks, by kind. Set if the history is `clear`, but not continued. */
  readonly lacked?: Readonly<Record<string, number>> | undefined;
  /** An archived history's last log index at the time of counting. */
  readonly lastIndex?: number;
  /** What an archived history holds at `Facts.untilMs`, if it can be restored to that time. */
  readonly atUntil?:
    | (Sales & { readonly atMs: number; readonly position: number; readonly nextOrder: number })
    | undefined;
  /** Set if the history is damaged: the last time that can be restored. It has nothing to do with `--until`. */
  readonly untilMs?: number | undefined;
}

export interface History {
  readonly id: string;
  readonly location: string;
  /** Whether this is the history in the market's own archive folder that agrees with the log up to the highest index. */
  readonly isOwn: boolean;
  /** Whether the history is `isOwn`, and the local data continues it without a fork or missing sales. */
  readonly isContinued?: boolean;
  /**
   * - `clear`: the market has the history's sales, or has given them up.
   * - `missing`: the history has sales that the market lacks, and nobody has given them up.
   * - `successor-ran`: the history is a restore of the market, and has run more recently than the market.
   * - `unchecked`: the history could not be compared with the market.
   */
  readonly verdict: "clear" | "missing" | "successor-ran" | "unchecked";
  /** What `Choice.accepts` must contain to give up this history if it is disputed. It usually covers future sales too. */
  readonly accept: string;
  /** Whether the history has a common beginning with the market. Only `recover` sets this and the following fields. */
  readonly isRelated?: boolean;
  /** Whether the history is `clear`, but has changes other than sales that the market lacks, and has not given up. */
  readonly isUndecided?: boolean;
  /** What `Choice.accepts` must contain to give up this history if it is undecided: its present end, as `ID@INDEX` for each of its ids. */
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
  /** Whether `--join` and `--auto-restore` were given. */
  readonly joins: boolean;
  readonly autoRestores: boolean;
  /** False with `--join` but without `--create-on`. */
  readonly mayCreate: boolean;
  /** Whether too few replicas have the embedded log to elect a leader. The survey for `up` does not check this. */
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
  /** The related sources that are treated as test copies: their erasures and revocations are not repeated. */
  readonly ignores?: readonly string[];
  /** The opposite of `ignores`, set only on a way back: the histories whose erasures and revocations are repeated. */
  readonly protects?: readonly string[];
  /** The value of `--until`: the time to restore to. */
  readonly untilMs?: number;
  readonly keeps: Count;
  readonly loses: Count;
  /**
   * The histories that `continue` or `create` stores as given up, in the notation of `--ignore-archived`. Empty for a
   * restore, which gives up all other histories as far as they were counted.
   */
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

/** Removes the contents of optional histories, which must change neither the ids nor the counts of `Plan.choices`. */
export function withoutOptional(facts: Facts): Facts {
  const optional = facts.histories.filter(isOptional).map(({ location }) => location);
  const needed = Object.entries(facts.contents).filter(([source]) => !optional.includes(source));
  return { ...facts, contents: Object.fromEntries(needed) };
}

/** The local source with the market's newest state. */
const localSourceOf = ({ disk, contents }: Facts): "disk" | "log" =>
  disk === "ahead-of-log" || !contents.log ? "disk" : "log";

/** Splits the values of `--undo`, each of which may be a list. */
export const undoWords = (values: readonly string[] = []): readonly string[] =>
  values.flatMap((value) => value.split(",")).map((word) => word.trim());
export const isHistoryId = (word: string): boolean => /^[0-9a-f]{32}$/.test(word);

/** Whether the operator has named the history in `--undo`, and so declared it a test copy's. */
export const isDeclaredTest = ({ id }: History, { undo }: Facts): boolean => undoWords(undo).includes(id);

export function planRecovery(facts: Facts): Plan {
  const [needed, isStopped] = [withoutOptional(facts), facts.log !== "running"];
  const plan = planStart(needed);
  const earlierTimes = isStopped ? offerEarlierTime(needed) : [];
  const choices = facts.untilMs === undefined ? plan.choices : earlierTimes;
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

/** The id leaves the counts out, because a test copy that still sells would outdate the id at once. */
function offerWithoutRestore(facts: Facts, action: "continue" | "create"): Choice {
  const accepts = facts.histories.filter(isDisputed).map(({ accept }) => accept);
  const counts = countOutcome(facts, action === "continue" ? "log" : undefined);
  const ignores = action === "continue" ? sourcesBeyond(facts, "log") : [];
  return { id: choiceId(action, accepts), action, ...counts, accepts, ignores };
}

/** Offers each restorable source alone, and then once with each other source that may have served customers. */
function offerRestores(facts: Facts): readonly Choice[] {
  if (facts.log === "running") return [];
  const sources = restorableSources(facts).filter((source) => source in facts.contents);
  const log = "log" in facts.contents && facts.disk !== "ahead-of-log" ? ["log"] : [];
  // A surviving replica may lag behind the market's own archive, which is no test copy.
  const logLags = facts.histories.some(
    ({ isOwn, location }) => isOwn && sourcesBeyond(facts, "log").includes(location),
  );
  const alone = facts.lacksMajority && !logLags ? [...log, ...sources] : sources;
  return [
    ...alone.map((source) => offerRestore(facts, source)),
    ...[...log, ...sources].flatMap((source) =>
      sourcesBeyond(facts, source).map((served) => offerRestore(facts, source, served)),
    ),
  ];
}

function offerRestore(facts: Facts, source: string, served?: string): Choice {
  const action = isLocal(source) ? (`restore-${source}` as const) : "restore-archive";
  const counts = countOutcome(facts, source);
  const servedIfAny = served === undefined ? [] : [served];
  return {
    id: choiceId(action, source, counts, ...servedIfAny),
    action,
    ...(!isLocal(source) && { source }),
    ...(served !== undefined && { served }),
    ...counts,
    accepts: [],
    ignores: sourcesBeyond(facts, source, ...servedIfAny),
  };
}

/** The restores of `--until`. The local data may have entries that are not archived yet, so it is given up as `served`. */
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

/** Offers each related history that the market has left, whole or up to `--until`, in place of the present one. Ancestors come first. */
export function offerWaysBack(facts: Facts): readonly Choice[] {
  const { histories, contents, untilMs, undo = [] } = facts;
  // A restore lists the orders of only one history, so those of a disputed one would vanish unlisted.
  if (histories.some(isDisputed)) return [];
  const related = histories.filter(({ isRelated }) => isRelated);
  const own = related.find(({ isContinued }) => isContinued)?.location ?? "";
  const served = [localSourceOf(facts), own].find((source) => source in contents);
  const real = related.filter((history) => history.location === own || !isDeclaredTest(history, facts));
  const protects = real.map(({ location }) => location);
  const rank = ({ location }: History): number => (contents[location]?.isAncestor ? 0 : 1);
  const ancestorsFirst = real.toSorted((a, b) => rank(a) - rank(b));
  return ancestorsFirst.flatMap(({ location: source, verdict, isContinued }) => {
    const [state, ownState] = [contents[source]?.atUntil, contents[own]?.atUntil];
    const kept = untilMs === undefined ? contents[source] : state;
    // A time before the fork is already offered as a time of the market's own history.
    const isBeforeFork = state && state.atMs === ownState?.atMs && state.position === ownState.position;
    if (verdict !== "clear" || isContinued || kept === undefined || isBeforeFork) return [];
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
  const restores = facts.histories
    .filter((history) => history.isUndecided && !isDeclaredTest(history, facts))
    .map(({ location }) => location)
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

/** The sources with a change that none of `kept` has. A source that the log or the disk contains whole is left out. */
function sourcesBeyond({ contents, histories, disk }: Facts, ...kept: readonly string[]): readonly string[] {
  const counted = Object.keys(contents);
  const isContained = (source: string): boolean => {
    if (source === "disk") return disk === "intact" && "log" in contents;
    return counted.some(isLocal) && histories.some((each) => each.isContinued && each.location === source);
  };
  return counted.filter(
    (source) => !isContained(source) && kept.every((each) => contents[source]?.exceeds?.includes(each)),
  );
}

/** The disputed histories and, if the log cannot be continued, what else remains of the market. */
function restorableSources(facts: Facts): readonly string[] {
  const { disk, log, contents, histories } = facts;
  const hasLogLostEntries = disk === "ahead-of-log" || log === "absent";
  const isLogUnreadable = !canContinue(facts) && !("log" in contents);
  const offersDisk = localSources(facts).includes("disk") && (hasLogLostEntries || isLogUnreadable);
  const diskReplacesLog = hasLogLostEntries && "disk" in contents;
  const offersOwnArchive = !canContinue(facts) && !diskReplacesLog;
  const archived = histories.filter((each) => isDisputed(each) || (offersOwnArchive && each.isOwn));
  return [...(offersDisk ? ["disk"] : []), ...archived.map(({ location }) => location)];
}

/** The sources other than the archive that hold a market. */
export function localSources({ disk, log }: Pick<Facts, "disk" | "log">): readonly ("disk" | "log")[] {
  const hasLog = log === "embedded" ? disk === "intact" || disk === "no-database" : log !== "absent";
  const hasDisk = disk === "intact" || disk === "ahead-of-log";
  return [...(hasDisk ? (["disk"] as const) : []), ...(hasLog ? (["log"] as const) : [])];
}

/**
 * Counts what a market keeps and loses if it continues from `chosen`, or starts empty. A source's sale is not counted
 * as lost if `chosen` has it, if `chosen` gave it up earlier, or if it was counted for another source. Forked histories
 * never meet again, so each of these three groups is a prefix of the source's sales, and the longest covers the others.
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
    const prefixes = [contents.givenUpBy?.[chosen ?? ""], ...seen.map((each) => contents.shared[each])];
    for (const kind of ["orders", "others"] as const)
      loses[kind] += contents[kind] - Math.max(0, ...prefixes.map((sales) => sales?.[kind] ?? 0));
    seen.push(source);
  }
  return { keeps: { orders: kept.orders, others: kept.others, isExact: true }, loses };
}
