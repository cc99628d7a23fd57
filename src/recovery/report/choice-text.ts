/**
 * Puts a choice of `recover` into words: what it does, keeps and loses. A *history* is one sequence of a market's changes.
 * A *source* is "disk", "log", or the location of an archived history. To *give up* changes is to go on without them.
 *
 * For example, history A had 15 orders, and was restored as B with the first 10. The market now runs B. The choice to
 * restore A is a *way back*. Its `source` is A, and its `served` is B: the source that had real customers, and is given up.
 */

import { isoTime } from "../../lib/iso-time.ts";
import { countWithNoun } from "../../protocol/process-events.ts";
import { describeOrderCount } from "../../storage/archive/reading/market-summary.ts";
import { type Choice, sourceOf } from "../plan/choices.ts";
import type { Facts } from "../plan/facts.ts";
import { isDisputed, isLocal, withoutOptional } from "../plan/queries.ts";
import { listUncarriedSources } from "../plan/uncarried-sources.ts";
import type { Survey } from "../survey/survey.ts";

/** Only a way back has `protects`, the list of histories whose erasures and revocations the restore repeats. */
const isWayBack = ({ protects }: Choice): boolean => protects !== undefined;

const sourceName = (source: string): string =>
  ({ disk: "the database on this disk", log: "this market's own log" })[source] ?? source;

/** Says when a history ran, and how it is related to the market, so that the operator can tell the ways back apart. */
function describeHistory(location: string, { facts, summaries }: Survey): readonly string[] {
  const { firstMs, lastMs } = summaries?.find((each) => each.location === location) ?? {};
  const isAncestor = facts.contents[location]?.isAncestor;
  const sentences = [
    firstMs && lastMs && `Its archive runs from ${isoTime(firstMs)} to ${isoTime(lastMs)}.`,
    isAncestor === true && "The market descends from it.",
    isAncestor === false && "It is no ancestor of the market, and may be a test copy.",
  ].filter(Boolean);
  return sentences.length > 0 ? [sentences.join(" ")] : [];
}

function describeAction(choice: Choice, survey: Survey): readonly string[] {
  const { contents, disk, log } = survey.facts;
  const [{ action, served }, source] = [choice, sourceOf(choice)];
  if (action === "create") return ["Create a new market."];
  const rebuild = disk === "no-database" && log === "embedded" ? ", with a rebuilt database" : "";
  if (action === "continue") return [`Continue from the log${rebuild}.`];
  // A source has an `untilMs` only if it is damaged. `atUntil` is the point that `--until` selects in the source.
  const { untilMs: damagedAfterMs, atUntil } = contents[source] ?? {};
  const damage = damagedAfterMs === undefined ? "" : `, which is damaged after ${isoTime(damagedAfterMs)}`;
  const restore = `Restore ${sourceName(source)}${damage}`;
  const time = atUntil ? `, as of ${isoTime(atUntil.atMs)} (position ${atUntil.position})` : "";
  const givesUp = `, and give up ${sourceName(served ?? "")}, which served customers`;
  // A way back lacks `served` only if the market's present history cannot be read.
  if (isWayBack(choice) && served)
    return [
      `${restore}${time}, and give up the market's present history.`,
      ...describeHistory(source, survey),
    ];
  if (atUntil)
    return [
      `${restore}${time}${served === undefined || isLocal(served) ? "" : givesUp}.`,
      `Drops and lists the orders from number ${atUntil.nextOrder} on. Stock and prices go back to that time. Later revocations and erasures stay, and so do shipments and refunds that --undo does not name.`,
    ];
  if (served === undefined) return [`${restore}.`];
  return [
    `${restore}${givesUp}.`,
    "Skips that history's positions and order numbers, repeats its revocations, erasures, write-offs, shipments and refunds, and lists its orders. Its other edits and its deliveries are dropped.",
  ];
}

/**
 * Counts the orders that earlier restores or choices gave up. In the example above, choosing A brings 5 orders back
 * (`revived`). If A has sold again since, and so keeps B from starting, choosing B leaves those 5 `dropped`.
 */
function countGivenUpEarlier(choice: Choice, facts: Facts): { revived: number; dropped: number } {
  const [{ action, keeps, served = "" }, chosen] = [choice, sourceOf(choice)];
  if (isWayBack(choice)) {
    // If the present history was not counted, no order is known to come back.
    const sharedOrders = facts.contents[served]?.shared[chosen]?.orders ?? keeps.orders;
    return { revived: keeps.orders - sharedOrders, dropped: 0 };
  }
  // Leave out the histories that neither are the market's own nor keep it from starting.
  const { contents } = withoutOptional(facts);
  /** If `decider` gave up the orders of `owner` up to the 15th, and shares the first 10, this is 5. */
  const countGivenUp = (owner: string, decider: string, ordersMax = Number.POSITIVE_INFINITY): number => {
    const lastGivenUp = Math.min(ordersMax, contents[owner]?.givenUpBy?.[decider]?.orders ?? 0);
    return lastGivenUp - (contents[owner]?.shared[decider]?.orders ?? 0);
  };
  const sources = action === "create" ? [] : Object.keys(contents);
  return {
    // Only an order that the choice keeps comes back, and `--until` may keep fewer than the source has.
    revived: Math.max(0, ...sources.map((other) => countGivenUp(chosen, other, keeps.orders))),
    dropped: Math.max(0, ...sources.map((other) => countGivenUp(other, chosen))),
  };
}

/** Says once what all ways back among `choices` do, and warns of erasures and revocations that may be a test copy's. */
export function explainWaysBack(
  choices: readonly Choice[],
  { histories, contents }: Facts,
): readonly string[] {
  if (!choices.some(isWayBack)) return [];
  const historyLines = histories.flatMap(({ id, location, isContinued: isPresentHistory }) => {
    const isRepeated = choices.some((each) => each.source !== location && each.protects?.includes(location));
    // The history's changes that the market lacks, counted by kind.
    const lacked = contents[location]?.lacked;
    const counts = lacked
      ? ["customer-erased", "key-changed"].flatMap((kind) => (lacked[kind] ? `${lacked[kind]} ${kind}` : []))
      : ["not counted"];
    return isRepeated && !isPresentHistory && counts.length > 0 ? `  ${id}  ${counts.join(", ")}` : [];
  });
  const warning =
    "The erasures and revocations of these histories are repeated too, which cannot be undone. If one was a test, run this command with --undo ID to get new choices:";
  return [
    "If you give up the present history, stock and prices become those of the restored one, and the dropped orders are listed.",
    "Revocations and erasures stay, and so do the kept orders' shipments and refunds that --undo does not name, unless the choice says otherwise.",
    ...(historyLines.length > 0 ? [warning, ...historyLines] : []),
  ];
}

/** Names each source whose shipments and refunds the choice cannot repeat, and says whether the restore lists them. */
function describeUncarriedSources(choice: Choice, facts: Facts): readonly string[] {
  // A restore compares its result with archived histories, unless it restores the disk or the log without a `served`.
  const comparesWithArchive = choice.source !== undefined || choice.served !== undefined;
  // "others" are the irreversible changes other than orders: holds, shipments, refunds and cancellations.
  return listUncarriedSources(choice, facts, ["others"]).map((other) => {
    const advice =
      comparesWithArchive && !isLocal(other)
        ? "An earlier restore may have done so. This one lists any that are missing."
        : "If that served customers, compare its orders first, or you may ship or refund twice.";
    return `Cannot carry over shipments and refunds from ${sourceName(other)}. ${advice}`;
  });
}

export function describeChoice(choice: Choice, survey: Survey): string {
  const { facts } = survey;
  const { keeps, loses, served, ignores: testCopies = [] } = choice;
  const { revived, dropped } = countGivenUpEarlier(choice, facts);
  const restoresEarlierTime = choice.untilMs !== undefined;
  const exceptCarried =
    served !== undefined || restoresEarlierTime ? ", except those that it carries over" : "";
  const otherLosses =
    loses.others > 0
      ? `, and up to ${loses.others} of the holds, shipments, refunds and cancellations${exceptCarried}`
      : "";
  // `accepts` lists what "continue" or "create" gives up. That includes the *disputed* histories, if any keep the market from starting.
  const givesUpDisputed = choice.accepts.length > 0 && facts.histories.some(isDisputed);
  const laterChangesNote = givesUpDisputed
    ? " Later changes of a copy that still runs are given up too."
    : "";
  const lines = [
    ...describeAction(choice, survey),
    ...testCopies.map(
      (other) =>
        `Choose this only if ${sourceName(other)} was a test copy: keys that it revoked can work again, customers that it erased are not erased here, and units that it wrote off are on sale.`,
    ),
    `Keeps ${describeOrderCount(keeps)}. Loses ${describeOrderCount(loses)}${otherLosses}.${laterChangesNote}`,
    // "This history" is the chosen source, in which an earlier restore or choice was made.
    dropped > 0 && `Does not count ${countWithNoun(dropped, "order")} that this history gave up earlier.`,
    revived > 0 &&
      `Brings back ${countWithNoun(revived, "order")} that a restore or a choice dropped. Check their payments before you ship: you may have refunded them.`,
    ...describeUncarriedSources(choice, facts),
  ];
  return lines.flatMap((line) => (line ? `      ${line}` : [])).join("\n");
}
