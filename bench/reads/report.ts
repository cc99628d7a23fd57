/** The results as a Markdown table, and the bounds that they must keep. */
import { markdownTable } from "../../scripts/references/blocks.ts";
import { formatInteger, formatSignificant } from "../numbers.ts";
import type { Cost } from "./measure.ts";

export interface Result {
  readonly name: string;
  readonly young: Cost;
  readonly old: Cost;
  /** The release in the older shop. Only reads of the API have it, and only if the release has them. */
  readonly base?: Cost;
}

/** For the same answer, a shop ten times as old takes at most twice the time. */
const growthMax = 2;
const speedUpMin = 20;
const oldDay = "since={oldDay}&until={oldDayEnd}";
/** The staff's daily reads that took seconds in release 1.0. They must be `speedUpMin` times as fast, also in their first round. */
export const dailyReads: readonly string[] = [
  "GET /purchases",
  "GET /orders?payments=true&format=csv&since={today}",
  `GET /orders?payments=true&format=csv&${oldDay}`,
  `GET /orders?breakdown=taxes&payments=true&format=csv&${oldDay}`,
  `GET /reports/cash-book?format=csv&${oldDay}`,
  `GET /changes?format=csv&${oldDay}`,
  "GET /changes?name={rareItem}",
];
/** The short report has the daily reads, those that exceed a bound, and this many of the highest growth. */
const shortReportRows = 10;

const growthOf = ({ young, old }: Result): number => old.processorMs / young.processorMs;
const speedUpOf = ({ old, base }: Result): number => (base?.processorMs ?? Number.NaN) / old.processorMs;
/** A search for text may scan the orders, in pages of bounded cost. */
const mayScan = ({ name }: Result): boolean => /^GET \/orders\?q=|^office #\/search/.test(name);
const growsTooFast = (result: Result): boolean => growthOf(result) > growthMax && !mayScan(result);
const isTooSlow = ({ name, old, base }: Result): boolean =>
  dailyReads.includes(name) &&
  Math.max(old.processorMs, old.firstMs) * speedUpMin > (base?.processorMs ?? Number.NaN);

export function formatReport(
  results: readonly Result[],
  {
    days,
    release,
    isShort,
  }: { readonly days: readonly number[]; readonly release: string; readonly isShort: boolean },
): { readonly text: string; readonly isWithinBounds: boolean } {
  const cellsOf = (result: Result): readonly string[] => [
    `\`${result.name}\``,
    [result.young, result.old].map(({ characters }) => formatInteger(characters)).join(" / "),
    ...[result.young, result.old].map(({ processorMs }) => formatSignificant(processorMs)),
    `${formatSignificant(growthOf(result))}${growsTooFast(result) ? " **too high**" : ""}${mayScan(result) ? " (may scan)" : ""}`,
    formatSignificant(result.old.firstMs),
    formatSignificant(result.base?.processorMs ?? Number.NaN),
    `${formatSignificant(speedUpOf(result))}${isTooSlow(result) ? " **too low**" : ""}`,
  ];
  const shown = results
    .toSorted((a, b) => growthOf(b) - growthOf(a))
    .filter(
      (each, rank) =>
        !isShort || rank < shortReportRows || growsTooFast(each) || dailyReads.includes(each.name),
    );
  const headings = ["read", "characters of the answers", ...days.map((age) => `ms at ${age} days`), "growth"];
  const table = markdownTable(
    [
      ...headings,
      `first round at ${days.at(-1)} days`,
      `ms of ${release} at ${days.at(-1)} days`,
      "speed-up",
    ],
    shown.map(cellsOf),
  );
  const growing = results.filter(growsTooFast).length;
  return {
    text: `${table}\n\nOf ${results.length} reads, ${growing} that may not scan took more than twice as long in the older shop.`,
    isWithinBounds: growing === 0 && !results.some(isTooSlow),
  };
}
