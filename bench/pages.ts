/** What `--markdown` writes: the headline into the given page, and its plot and all other tables beside it. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { hasHeading, type Table, withTable } from "./report.ts";

const plotFile = "plots/ratios.svg";
const tablesFile = "benchmark-tables.md";

const plotText =
  "Bars of the table's ratios: Bazaar's speed as a multiple of each peer's, to the right where Bazaar is faster";

export interface Headline {
  readonly table: Table;
  /** SVG. */
  readonly plot: string;
}

const read = (file: string): string => (existsSync(file) ? readFileSync(file, "utf8") : "");

/** Tables that were not measured stay as they are. One whose heading the given page has is written there. */
export function writePages(file: string, headline: Headline | undefined, tables: readonly Table[]): void {
  let page = read(file);
  if (headline !== undefined) {
    const plot = join(dirname(file), plotFile);
    mkdirSync(dirname(plot), { recursive: true });
    writeFileSync(plot, headline.plot);
    page = withTable(page, headline.table);
    if (!page.includes(`](${plotFile})`)) page += `\n![${plotText}](${plotFile})\n`;
  }
  const others = tables.filter(({ title }) => !hasHeading(page, title));
  writeFileSync(file, tables.filter((table) => !others.includes(table)).reduce(withTable, page));
  if (others.length === 0) return;
  const beside = join(dirname(file), tablesFile);
  writeFileSync(beside, others.reduce(withTable, read(beside) || "# Benchmark tables\n"));
}
