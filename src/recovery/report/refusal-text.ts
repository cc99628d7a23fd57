/** Says in words why a market may not start, or would take no orders, and what the operator can do about it. */

import { present, unreachable } from "../../lib/assert.ts";
import { CommandFailure, exitCodes } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { recoverAdvice, replacedLogRefusal } from "../../protocol/recovery-advice.ts";
import {
  describeMissingChanges,
  hasDefiniteMissingChanges,
} from "../../storage/archive/comparison/record-findings.ts";
import { formatMarketList } from "../../storage/archive/reading/market-summary.ts";
import { formatLossCauses, formatRecoveryAdvice } from "../../storage/backup/lost-database.ts";
import type { Plan } from "../plan/plan.ts";
import { isDisputed, isLocal } from "../plan/queries.ts";
import { deploymentOf } from "../survey/start-context.ts";
import type { Survey } from "../survey/survey.ts";

const restoreAgainAdvice = (archive: string): string =>
  `If this data was restored from a backup file, restore that file again, into an empty directory and together with the archive: ${quoteCommand("restore", `FILE --archive ${quoteForShell(archive)}`)}.`;

const elsewhereAdvice =
  "If the market runs at another address, or can be started there, do not restore it: give --join its address, and --data an empty directory.";

/**
 * `findings` compare the market with its archive. `earlier` are the findings for the archive that its last start used. An
 * "unrelated" market has the same name, but no change in common with this one, so all its changes are missing.
 */
function listMissingChanges({ findings, earlier }: Survey): string {
  const all = [...findings, ...earlier];
  const related = all.flatMap(({ location, verdict }) =>
    verdict.kind === "missing" ? `  ${location}  ${describeMissingChanges(verdict.changes)}` : [],
  );
  const unrelated = all.flatMap(({ verdict }) => (verdict.kind === "unrelated" ? verdict.summary : []));
  return ["", ...related, formatMarketList(unrelated)].join("\n").trimEnd();
}

const describeUnchecked = ({ findings }: Survey): string | undefined =>
  findings.flatMap(({ location, verdict }) =>
    verdict.kind === "unchecked" ? `${location} cannot be compared with the market: ${verdict.reason}.` : [],
  )[0];

/** Says what is wrong, followed by any advice. */
export function explainReason(
  survey: Survey,
  reason: NonNullable<Plan["reason"]>,
  { omitsRecoverAdvice = false } = {},
): readonly string[] {
  // `engineLog` is the metadata of a log in etcd or PostgreSQL. Its `base` is the last entry that was trimmed.
  const {
    start: settings,
    cluster: existingMarket,
    facts,
    findings,
    earlier,
    losses: lostDatabases,
    record: engineLog,
  } = survey;
  const { data, location: archive } = settings;
  switch (reason) {
    case "replaced":
      return [
        replacedLogRefusal,
        "To undo that restore, restore this market's newest state in its turn.",
        `If the restored directory is lost, run ${quoteCommand("recover", "--until TIME")} with the new address and an empty data directory.`,
      ];
    case "other-market":
      return [
        `The log at this address belongs to another market than the one in ${data}.`,
        "Check the address and --data. If `recover` has replaced this market, `up` follows by itself. After `restore`, or with another secret, use --join with an empty data directory.",
      ];
    case "no-market":
      return ["There is no market at this address.", "Check --join, --archive and --market."];
    case "log-lost":
      return [
        `The log has lost entries that the market in ${data} had, so it could sell the same goods again.${listMissingChanges(survey)}`,
      ];
    case "missing-sales": {
      const isCertain = [...findings, ...earlier].some(({ verdict }) => hasDefiniteMissingChanges(verdict));
      const problem = existingMarket
        ? `The archive ${isCertain ? "has" : "may have"} changes that the market in ${engineLog ? "etcd or PostgreSQL" : data} lacks. It could sell, ship or refund the same goods again, and bring back what was erased, revoked or written off.`
        : `${data} has no market, but the archive has the market ${JSON.stringify(settings.name)}. A new market would lack its changes, and sell its units again.`;
      const newerDataAdvice = existingMarket
        ? "If a newer copy of the data directory exists, give it to --data."
        : "If newer data is elsewhere, mount that volume or correct --data.";
      const { accepted } = existingMarket?.file.restorations?.at(-1) ?? {};
      const isFromFileAlone = accepted !== undefined && Object.keys(accepted).length === 0;
      return [
        problem + listMissingChanges(survey),
        ...(isFromFileAlone ? [restoreAgainAdvice(`${archive}`)] : []),
        settings.engineUrl ? elsewhereAdvice : newerDataAdvice,
      ];
    }
    case "successor-ran":
      // A *disputed* history is one that stops the start. With this reason, it is the restored market's.
      return [
        `The market at this address was restored to ${facts.histories.find(isDisputed)?.location}, and the restored one has run since. Both would sell the same units.`,
        elsewhereAdvice,
      ];
    case "unchecked-copy":
      return [
        `The files in ${data} were copied since the market's last start, and only the archive can show whether they lack orders.\n${describeUnchecked(survey) ?? `${archive} has nothing of this market.`}`,
        "Check --archive, and that its volume is mounted.",
        `If you are sure that no newer data exists, start once with --ignore-archived ${existingMarket?.file.cluster}.`,
      ];
    case "no-majority":
      return [
        `Too few replicas in ${data} still have their log, so no leader can be elected. The remaining ones may lack the last orders.`,
        "If the folders of the others are on a volume that is not mounted, mount it.",
      ];
    case "no-database":
      if (lostDatabases === undefined) return ["This host has no database."];
      // `contents.log` counts the orders in the replayed log. If the replay worked, `recover` offers a rebuild by itself.
      if (facts.contents.log)
        return [`The market has no intact database.\n${formatLossCauses(lostDatabases)}`];
      return [
        formatRecoveryAdvice(lostDatabases, { ...deploymentOf(settings), skipsRecover: omitsRecoverAdvice }),
      ];
    case "unconfirmed": {
      const comparisonProblem = describeUnchecked(survey);
      const unread = existingMarket ? [] : facts.histories.filter(({ verdict }) => verdict === "unchecked");
      // An unmounted volume looks like an empty archive. So the archive must have been listed, and have shown a history.
      // The finding `of` the "archive" concerns that listing, and is "clear" if the listing worked.
      const couldListFolders = findings.some(
        ({ of, verdict }) => of === "archive" && verdict.kind === "clear",
      );
      const couldReadHistory = Object.keys(facts.contents).some((source) => !isLocal(source));
      const isMounted = couldListFolders && (comparisonProblem !== undefined || couldReadHistory);
      return [
        facts.archive === "short-of-log"
          ? `${archive} lacks the market's entries up to ${engineLog?.base.index}.`
          : (comparisonProblem ?? `${archive} cannot be read.`),
        isMounted
          ? `${quoteCommand("restore", "--check")} with that folder shows what is damaged or missing.`
          : "Check --archive, and that its volume is mounted.",
        ...unread.map(({ accept }) => `If ${accept} is not your market, add --ignore-archived ${accept}.`),
      ];
    }
    default:
      return unreachable(reason);
  }
}

/** The error with which `up` refuses to start. */
export function refusalOf(survey: Survey, plan: Plan): CommandFailure {
  const [problem = "", ...advice] = explainReason(survey, present(plan.reason, "the reason to refuse"));
  const hasLostDatabases = survey.losses !== undefined;
  const isStorageFailure = plan.reason === "unconfirmed" || hasLostDatabases;
  const outcome = survey.cluster ? "The market was not started." : "No new market was created.";
  return new CommandFailure(
    isStorageFailure ? exitCodes.failure : exitCodes.usage,
    `${problem}\n${outcome}`,
    [...advice, ...(survey.facts.histories.some(isDisputed) ? [recoverAdvice] : [])],
  );
}
