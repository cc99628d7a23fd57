/** Asks about the numbers in the quantity's column if the rest of the sheet says that they are not the units on the shelf. */

import { foldName } from "../../../market/values/names.ts";
import { cellText } from "../cells/cell-text.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import type { Job } from "../findings/job.ts";
import { listHeadings } from "../findings/quote-cell-text.ts";
import { dataRecords, visitRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import { repairAdvice } from "../read/hidden-parts.ts";
import { isUnitHeading, saysDelivered, saysPacks, saysUndelivered } from "./columns/stock-headings.ts";
import { unitsIn } from "./quantity-candidates.ts";
import { itemText, namesItem } from "./stock-rows.ts";
import { isExport, type TableHeader } from "./table-header.ts";

const advice = {
  packs: "If you sell the contents singly, write the single units in all such rows.",
  undelivered: "In all such rows, leave only the units that arrived and can be sold.",
  hidden: "To keep the units of such rows, unhide all rows of the counted items.",
} as const;

/** `places` are the columns that are read. One question names the first row of each kind. */
export async function unitsQuestion(
  { bytes, encoding, header }: FoundTable<TableHeader>,
  places: readonly number[],
  { job: { kind: job }, hasLocations }: { readonly job: Job; readonly hasLocations?: boolean },
): Promise<Finding | undefined> {
  if (isExport(header)) return undefined;
  const { omittedLines, ...whole } = header;
  const { headings, columns } = header;
  const taken = new Set([...places, ...columns.values()]);
  const units = new Set(headings.flatMap((one, i) => (isUnitHeading(one) && !places.includes(i) ? i : [])));
  // Beside `Qty Received`, a status is about the rest of the order.
  const readsStatus = job === "receive" && !places.some((i) => saysDelivered(headings[i] ?? ""));
  const found: Partial<Record<keyof typeof advice, string>> = {};
  const [visible, hidden] = [new Set<string>(), new Map<string, number>()];
  let section = header.titles.find(saysUndelivered);
  await visitRecords(dataRecords(bytes, encoding, whole), ({ line, cells }) => {
    if (cells.filter(Boolean).length === 1) section ??= cells.find(saysUndelivered);
    if (!namesItem(cells, header) || !places.some((i) => cells[i])) return;
    const hasUnits = places.some((i) => unitsIn(cells[i] ?? "") !== 0);
    if (job === "count" && omittedLines) {
      const location = (hasLocations && cells[columns.get("location") ?? -1]) || "";
      const stock = [itemText(cells, header), location].map((cell) => foldName(cellText(cell))).join("\n");
      if (!omittedLines.has(line)) visible.add(stock);
      else if (hasUnits) hidden.set(stock, line);
      if (visible.has(stock) && hidden.has(stock))
        found.hidden ??= `The units in the hidden line ${hidden.get(stock)} would be lost, because the item's visible rows replace all of its bins.`;
    }
    if (!hasUnits || omittedLines?.has(line)) return;
    const pack = cells.find((cell, i) => units.has(i) && saysPacks(cell));
    if (pack) found.packs ??= `Line ${line} has the unit ${listHeadings([pack])}.`;
    const status = section ?? cells.find((cell, i) => readsStatus && !taken.has(i) && saysUndelivered(cell));
    if (job === "receive" && status)
      found.undelivered ??= `Line ${line} is listed as ${listHeadings([status])}.`;
  });
  const kinds = Object.keys(found) as (keyof typeof advice)[];
  if (kinds.length === 0) return undefined;
  return finding.doubtfulUnits`${kinds.map((kind) => `${found[kind]} ${advice[kind]}`).join(" ")} Or are the quantities right as they are?`
    .at(header.line)
    .with({
      choices: [{ answer: "units=confirm", label: "Yes, read them as they are" }],
      unasked: phrase`${Object.values(found).join(" ")} This import reads the quantities as they are. ${repairAdvice[job]}`,
    });
}
