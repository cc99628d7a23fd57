/** Implements `--markdown`: writes the headline table into the given page, and its plot into a file beside the page. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Table, upsertTable } from "./report.ts";

const plotFile = "plots/ratios.svg";

const plotAltText =
  "Bars of the table's ratios: Bazaar's speed as a multiple of each peer's, to the right where Bazaar is faster";

export interface HeadlineReport {
  readonly table: Table;
  /** The plot as SVG text. */
  readonly plot: string;
}

const readFileOrEmpty = (file: string): string => (existsSync(file) ? readFileSync(file, "utf8") : "");

export function writePages(file: string, headline: HeadlineReport): void {
  const plot = join(dirname(file), plotFile);
  mkdirSync(dirname(plot), { recursive: true });
  writeFileSync(plot, headline.plot);
  const page = upsertTable(readFileOrEmpty(file), headline.table);
  writeFileSync(file, page.includes(`](${plotFile})`) ? page : `${page}\n![${plotAltText}](${plotFile})\n`);
}
