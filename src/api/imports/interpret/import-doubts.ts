/** Collects the doubts about a file of items, whose columns are chosen by their headings alone. */

import type { DecimalMark } from "../cells/numbers.ts";
import type { Doubt } from "../findings/file-problem.ts";
import type { FoundTable } from "../read/found-table.ts";
import { saysCounted, saysDelivered } from "./columns/stock-headings.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { compareCandidates, findCandidatePlaces } from "./quantity-candidates.ts";
import { areRivals, hiddenDoubt, jobDoubt, quantityDoubt } from "./stock-doubts.ts";
import { isExport, quantityPlaces, type TableHeader } from "./table-header.ts";
import { unitsDoubt } from "./units-doubt.ts";

interface ImportOptions {
  readonly currency: string;
  readonly namedColumns?: UserColumnMapping;
  readonly decimalMark?: DecimalMark;
  readonly isDelivery?: boolean;
  readonly setStock?: boolean;
}

export async function findImportDoubts(
  table: FoundTable<TableHeader>,
  options: ImportOptions,
  pause: () => Promise<void>,
): Promise<(Doubt | undefined)[]> {
  const { header } = table;
  const own = quantityPlaces(header);
  const job = options.isDelivery ? "receive" : options.setStock && own.length > 0 ? "count" : "edit";
  if (job === "edit") return [hiddenDoubt(job, table, []), jobDoubt(job, table, header.headings)];
  // An export has many numbers of its own. Only a column that somebody has added to it is a rival.
  const added = header.headings.flatMap((heading, i) =>
    !own.includes(i) && (saysCounted(heading) || saysDelivered(heading)) ? [[i]] : [],
  );
  const places = options.namedColumns?.has("quantity")
    ? [own]
    : isExport(header)
      ? [own, ...added]
      : await findCandidatePlaces(table, options, pause);
  const needsTotals = places.length > 1 || Boolean(table.sheet?.hiddenLines.size);
  const candidates = needsTotals ? await compareCandidates(table, places, options, pause) : [];
  const rivals = areRivals(job, header, candidates);
  const read = (rivals ? own : places.flat()).map((i) => header.headings[i] ?? "");
  return [
    hiddenDoubt(job, table, candidates.slice(0, 1)),
    rivals ? quantityDoubt(job, header, candidates) : undefined,
    // `deliveryHeaderProblem` has refused a delivery whose quantity looks like a count.
    jobDoubt(job, table, job === "count" ? read : []),
    // In a list of items, a unit such as `box` is the one in which the item is sold.
    job === "receive" ? await unitsDoubt(table, own, { job }, pause) : undefined,
  ];
}
