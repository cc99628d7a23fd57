/**
 * The output of `recover` before a choice. A *history* is one sequence of a market's changes in the archive. To *give up*
 * its changes is to go on without them. A history is:
 * - *related* if it has a common beginning with the market. If A was restored as B, restoring A again is a *way back*.
 * - *disputed* if the market lacks some of its changes, or if it is a restore of the market that ran after the market did.
 */

import { quoteCommand } from "../../lib/command-to-type.ts";
import { mayHaveSold } from "../../storage/archive/reading/earlier-markets.ts";
import { describeOrderCount, formatMarketList } from "../../storage/archive/reading/market-summary.ts";
import type { Choice } from "../plan/choices.ts";
import type { Facts } from "../plan/facts.ts";
import type { Plan } from "../plan/plan.ts";
import { canContinue, isDisputed, localSources } from "../plan/queries.ts";
import { previewRestores } from "../plan/ways-back.ts";
import type { Survey } from "../survey/survey.ts";
import { describeChoice, explainWaysBack } from "./choice-text.ts";
import { explainReason } from "./refusal-text.ts";

const sourceStateTexts: { readonly [Name in "disk" | "log" | "archive"]: Record<Facts[Name], string> } = {
  disk: {
    empty: "no market",
    intact: "a market",
    "no-database": "no usable database",
    "ahead-of-log": "ahead of the log",
    "other-market": "another market than the log's",
  },
  log: {
    embedded: "kept on the disk",
    absent: "none at this address",
    stopped: "no host leads",
    running: "the market runs",
    sealed: "sealed by a restore",
  },
  archive: {
    none: "not examined",
    unreadable: "cannot be compared",
    "short-of-log": "ends before the log begins",
    read: "compared",
  },
};

const stepTexts: Record<Plan["step"], string> = {
  create: "A start creates a new market.",
  start: "A host can start.",
  rebuild: "A start rebuilds the database from the archive and the log.",
  restore: "A start restores the market from the archive, if it is clear which history is current.",
  wait: "A start replays the log. If that is trimmed, it needs another host's database, or --auto-restore.",
  refuse: "A start is refused.",
};

/** Says what a start would do now. */
function describeOutlook(
  { facts, losses: lostDatabases, start: settings }: Survey,
  { step, reason }: Plan,
): string {
  // `up` takes the market's name from its market file (`--market`), and never from the archive as `recover` may.
  if (settings.isNameFromArchive)
    return `Until ${JSON.stringify(settings.name)} is restored, a start without its market file does not look for it.`;
  if (reason === "log-lost")
    return "Unless a crash only tore the log's end, a host on this disk takes no orders.";
  if (facts.lacksMajority)
    return "Without a majority of its replicas, the market takes no orders until it is restored.";
  // `mayStart` says that a replica would start despite the damage in its database.
  if (reason === "no-database" && lostDatabases?.some(({ mayStart }) => mayStart))
    return "A host can start, but may give wrong answers until its database is rebuilt.";
  const hasUnusableLog = localSources(facts).includes("log") && !canContinue(facts);
  return step !== "start" && hasUnusableLog
    ? "The market cannot be rebuilt from this log here. If another host still has its database, go on there."
    : stepTexts[step];
}

/** Counts by kind what the market lacks of each disputed history. `lacked` is empty if the feed shows none of it. */
function describeLackedChanges({ histories, contents }: Facts): readonly string[] {
  return histories.filter(isDisputed).flatMap(({ location }) => {
    const counts = Object.entries(contents[location]?.lacked ?? {}).map(
      ([kind, count]) => `${count} ${kind}`,
    );
    return counts.length === 0 ? [] : `Of ${location}, the market lacks: ${counts.join(", ")}.`;
  });
}

/** Lists the histories whose changes the market has or has given up: related ones, and other markets of the same name. */
function listOtherHistories({ facts, summaries = [], start }: Survey): readonly string[] {
  const recover = quoteCommand("recover");
  const relatedLocations = facts.histories
    .filter(({ isRelated }) => isRelated)
    .map(({ location }) => location);
  const related = summaries.filter(({ location }) => relatedLocations.includes(location));
  const unrelated = summaries.filter((each) => !related.includes(each) && mayHaveSold(each));
  const lines: string[] = [];
  if (related.length > 0)
    lines.push(
      "The market has the changes of these related histories, or has given them up:",
      formatMarketList(related),
    );
  // No way back is offered during a dispute, because the restore would not list the disputed history's orders.
  if (related.length > 0 && facts.histories.some(isDisputed))
    lines.push(`To be offered one of them, first make a choice below, and then run ${recover} again.`);
  if (unrelated.length > 0)
    lines.push(
      `These are other markets of the same name:\n${formatMarketList(unrelated)}`,
      `To restore one, stop every host, and run ${recover} with an empty --data directory${start.engineUrl ? " and a new ?name= in the log's address" : ""}.`,
    );
  return lines;
}

function describeOffer(survey: Survey, { choices, otherChoices = [] }: Plan): readonly string[] {
  const { facts, start } = survey;
  const all = [...choices, ...otherChoices];
  if (all.length === 0) return ["There is nothing to choose."];
  const section = (heading: string, listed: readonly Choice[]): readonly string[] => [
    ...(listed.length > 0 ? [heading] : []),
    ...listed
      .toSorted((a, b) => Number(a.action === "continue") - Number(b.action === "continue"))
      .map((choice) => `  --choose ${choice.id}\n${describeChoice(choice, survey)}`),
  ];
  const lines = [
    ...section(
      "Choose the history that served your customers, and repeat this command with its flag. Stop the others: they may be copies or trials.",
      choices,
    ),
    ...section("To go back to another history, repeat this command with its flag.", otherChoices),
    ...explainWaysBack(all, facts),
    "Orders that reached none of these places cannot be counted. The units of lost orders are on sale again.",
  ];
  if (!all.some(({ action }) => action.startsWith("restore"))) return lines;
  lines.push(
    "Before a restore, end every host of the old market, also paused ones: both would sell the same units.",
  );
  if (start.engineUrl !== undefined && facts.disk === "empty")
    lines.push(
      "In a one-off container, mount a volume at --data first, to keep reports such as dropped-orders.csv.",
    );
  return lines;
}

/** The output of `recover` without `--choose`: the sources, what a start would do, the other histories, and the choices. */
export function reportText(
  survey: Survey,
  plan: Plan,
  outlook: string = describeOutlook(survey, plan),
): string {
  const [{ reason }, { facts }] = [plan, survey];
  const orderCount = (source: "disk" | "log"): string =>
    localSources(facts).includes(source) ? `; ${describeOrderCount(facts.contents[source])}` : "";
  const sources = [
    `disk     ${sourceStateTexts.disk[facts.disk]}${orderCount("disk")}`,
    `log      ${facts.log === "embedded" && facts.disk === "empty" ? "none on the disk" : sourceStateTexts.log[facts.log]}${orderCount("log")}`,
    `archive  ${sourceStateTexts.archive[facts.archive]}`,
    // A "clear" history has no changes that the market lacks. It is shown only if its orders were counted.
    ...facts.histories
      .filter(({ verdict, location }) => verdict !== "clear" || facts.contents[location])
      .map(({ location }) => `         ${location}  ${describeOrderCount(facts.contents[location])}`),
  ];
  // A running market is offered no restore. With `--until`, it is shown previews of those it would get once stopped.
  const previews = previewRestores(facts);
  const hasLeftRelatedHistory = facts.histories.some(
    ({ isRelated, isContinued }) => isRelated && !isContinued,
  );
  const decision = [
    ...(reason ? explainReason(survey, reason, { omitsRecoverAdvice: true }) : []),
    ...describeLackedChanges(facts),
    outlook,
    ...previews.map((choice) => describeChoice(choice, survey)),
    ...explainWaysBack(previews, facts),
  ];
  if ((reason || hasLeftRelatedHistory || previews.length > 0) && facts.log === "running")
    decision.push("To be offered a restore, stop every host first.");
  const paragraphs = [sources, decision, listOtherHistories(survey), describeOffer(survey, plan)];
  const text = paragraphs.map((lines) => lines.join("\n")).filter(Boolean);
  return `${text.join("\n\n")}\nNo orders or stock were changed.\n`;
}

/** The outlook if `up` refuses the settings for the market in `data`, for this `reason`. */
export const describeRefusedSettings = (reason: string, data: string): string =>
  `${stepTexts.refuse} ${reason}\nIf ${data} has another market than the one that you want, stop that market, and move the directory away. ${quoteCommand("recover")} can then offer the archive.`;
