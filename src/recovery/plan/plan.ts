/**
 * Decides, as a pure function of the surveyed facts (facts.ts), what a host does when it is launched, and which choices
 * `recover` offers. A *history* is one sequence of changes in the archive. It is *disputed* if it has changes that the market
 * lacks (verdict `missing`), or if it was restored from the market and ran more recently than the market (`successor-ran`).
 */

import { type Choice, offerEarlierTime, offerRestores, offerWithoutRestore } from "./choices.ts";
import type { Facts } from "./facts.ts";
import { canContinue, isDisputed, isPartlyUnread, withoutOptional } from "./queries.ts";
import { offerWaysBack } from "./ways-back.ts";

/** `recover --json` prints this type, so the names of its fields cannot change. */
export interface Plan {
  /**
   * `rebuild` builds the lost databases anew and keeps the log. `restore` makes a new market from the archive.
   * `wait`: the market cannot serve until a database is copied from another host, or a majority of replicas has the log.
   */
  readonly step: "create" | "start" | "rebuild" | "restore" | "wait" | "refuse";
  /** What is wrong, even if the step is no refusal. report/refusal-text.ts words each reason. */
  readonly reason?:
    | "replaced" // A restore has sealed the log for good.
    | "other-market" // Disk and log belong to different markets.
    | "no-market" // There is no market to join.
    | "log-lost" // The log is gone, or lacks entries that a database has.
    | "missing-sales" // The archive has changes of any kind that the market lacks.
    | "successor-ran"
    | "unchecked-copy" // See `Facts.isUncheckedCopy`.
    | "no-database"
    | "no-majority" // Too few replicas have the log to elect a leader.
    | "unconfirmed"; // The archive is unreadable, or ends before the log begins.
  /** The ways out of a refusal or a loss. With `--until`, the restores to that time instead. */
  readonly choices: readonly Choice[];
  /** Offered even if the market can start: to go back to an earlier history. */
  readonly otherChoices?: readonly Choice[];
}

export function planRecovery(facts: Facts): Plan {
  // A history that is neither the market's own nor disputed is *optional*, and must not affect the ids and counts of
  // `choices`.
  const factsForStart = withoutOptional(facts);
  const plan = planStart(factsForStart);
  const earlierTimes = facts.log === "running" ? [] : offerEarlierTime(factsForStart);
  const choices = facts.untilMs === undefined ? plan.choices : earlierTimes;
  const otherChoices = facts.log === "running" ? [] : offerWaysBack(facts);
  return { ...plan, choices, ...(otherChoices.length > 0 && { otherChoices }) };
}

/**
 * The first rule that applies decides. `log` is "running" if the market runs. Otherwise it is "embedded" for a log in the
 * data directory, or else the status of the log in etcd or PostgreSQL.
 */
function planStart(facts: Facts): Plan {
  const { disk, log, archive, histories, autoRestores } = facts;
  if (log === "sealed") return { step: "refuse", reason: "replaced", choices: [] };
  if (disk === "other-market") return { step: "refuse", reason: "other-market", choices: [] };
  if (disk === "empty" && (log === "absent" || log === "embedded")) return planWithoutMarket(facts);
  const lacksChanges = histories.some(({ verdict }) => verdict === "missing");
  if (disk === "ahead-of-log" || log === "absent") {
    // The replicas will sell nothing, but are started so that the other hosts learn that the log has lost entries. The
    // start is refused only if archived changes are missing too, and the log still exists but does not run.
    const hasStoppedLog = log === "stopped" || log === "embedded";
    const step = lacksChanges && hasStoppedLog ? "refuse" : "start";
    return { step, reason: "log-lost", choices: offerRestores(facts) };
  }
  const restores = offerRestores(facts);
  if (facts.lacksMajority && !histories.some(isDisputed))
    return { step: "wait", reason: "no-majority", choices: restores };
  const choices = canContinue(facts) ? [offerWithoutRestore(facts, "continue"), ...restores] : restores;
  const dispute = lacksChanges ? "missing-sales" : "successor-ran";
  if (histories.some(isDisputed))
    return { step: log === "running" ? "start" : "refuse", reason: dispute, choices };
  if (log === "running") return { step: "start", choices: [] };
  // Files that ran last start without their archive, so that its outage does not prevent an unattended restart.
  if (facts.isUncheckedCopy) return { step: "refuse", reason: "unchecked-copy", choices: [] };
  const isUnconfirmed = archive === "unreadable" || archive === "short-of-log";
  if (disk === "intact")
    return { step: "start", ...(isUnconfirmed && { reason: "unconfirmed" }), choices: [] };
  // No local database is usable. With etcd or PostgreSQL, another host may have one; with an embedded log, none can.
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
  // The directory may be empty because the data was lost, and an unread part of the archive may hold that market.
  const archiveMayHideMarket = isPartlyUnread(facts);
  if (histories.some(isDisputed)) {
    const creation = mayCreate && !archiveMayHideMarket ? [offerWithoutRestore(facts, "create")] : [];
    return { step: "refuse", reason: "missing-sales", choices: [...restores, ...creation] };
  }
  if (archiveMayHideMarket) return { step: "refuse", reason: "unconfirmed", choices: [] };
  return mayCreate ? { step: "create", choices: [] } : { step: "refuse", reason: "no-market", choices: [] };
}
