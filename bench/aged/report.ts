/** The results as Markdown tables, and the bounds on how fast a job's cost may grow. */
import { present } from "../../src/lib/assert.ts";
import { formatInteger, formatSignificant } from "../numbers.ts";
import type { JobCost } from "./measure-jobs.ts";
import type { ItemsResult } from "./million-items.ts";
import type { SaleMemory } from "./sale.ts";

const memoryRatioMax = 1.3;
/** Ten times the checkouts may take 15 times as long. */
const timePerCheckoutRatioMax = 1.5;

function formatTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}

/** Compares each job's last cost with its first. `costs` are sorted by age. A ratio above its bound is bold. */
export function compareAges(costs: readonly JobCost[]): {
  readonly table: string;
  readonly isWithinBounds: boolean;
} {
  let isWithinBounds = true;
  const judge = (ratio: number, max: number): string => {
    if (ratio <= max) return formatSignificant(ratio);
    isWithinBounds = false;
    return `**${formatSignificant(ratio)}**`;
  };
  const rows = [...Map.groupBy(costs, ({ job }) => job)].map(([job, own]) => {
    const [young, old] = [present(own[0], "a cost"), present(own.at(-1), "a cost")];
    return [
      job,
      ...own.map(({ seconds }) => formatSignificant(seconds)),
      judge(old.seconds / young.seconds, (timePerCheckoutRatioMax * old.checkouts) / young.checkouts),
      ...own.map(({ peakMiB }) => formatInteger(peakMiB)),
      judge(old.peakMiB / young.peakMiB, memoryRatioMax),
    ];
  });
  const ages = [...new Set(costs.map(({ checkouts }) => formatInteger(checkouts)))];
  const head = ["seconds", "MiB"].flatMap((unit) => [...ages.map((age) => `${unit} at ${age}`), "ratio"]);
  return { table: formatTable(["job", ...head], rows), isWithinBounds };
}

export const formatSales = (sales: readonly SaleMemory[]): string =>
  formatTable(
    [
      "market",
      "sale's peak MiB",
      "scrub's peak MiB",
      "MiB at rest",
      "within bounds",
      "scrub's seconds",
      "checkouts a second",
      "during a scrub",
    ],
    sales.map((sale) => [
      sale.name,
      ...[sale.salePeakMiB, sale.scrubPeakMiB, sale.restMiB].map(formatInteger),
      sale.isWithinBounds ? "yes" : "**no**",
      ...[sale.scrubSeconds, sale.rate, sale.rateDuringScrub].map(formatSignificant),
    ]),
  );

export const formatItems = ({
  items,
  startMiB,
  scrubPeakMiB,
  scrubbedMiB,
  restMiB,
  idleElections,
}: ItemsResult): string =>
  formatTable(
    [
      "items",
      "MiB after the start",
      "scrubs' peak MiB",
      "MiB after the scrubs",
      "MiB at rest",
      "elections at rest",
    ],
    [[items, startMiB, scrubPeakMiB, scrubbedMiB, restMiB, idleElections].map(formatInteger)],
  );
