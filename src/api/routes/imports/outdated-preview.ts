/** A `previewId` has the digest of the planned changes, and then the log position at which they were planned. */

import { type Finding, finding, phrase } from "../../../imports/findings/finding.ts";
import { importLimits } from "../../../imports/findings/limits.ts";
import { listRows } from "../../../imports/findings/row-questions.ts";
import type { PlannedImport } from "./plan-import.ts";

export const previewIdOf = ({ plan, position }: PlannedImport): string =>
  plan.preview.digest + position.toString(16);

/** Refuses an import whose changes are no longer those of the `named` preview. The facts have the new preview. */
export async function previewProblem(
  planned: PlannedImport,
  named: string,
  isCount: boolean,
): Promise<Finding | undefined> {
  const { preview, parts } = planned.plan;
  if (named.startsWith(preview.digest)) return undefined;
  const position = Number.parseInt(named.slice(preview.digest.length), 16);
  const ids = new Set<number>();
  if (position >= 0 && position < planned.position)
    for await (const { id, isEdit } of planned.lookup.itemEvents(position))
      if (isEdit ? parts.length > 0 : isCount) ids.add(id);
  const rows = [...ids].flatMap((id) => preview.rows.get(id) ?? []).sort((a, b) => a.line - b.line);
  // If only edits have left nothing to change, the client may be repeating an import whose reply was lost.
  if (parts.length + rows.length === 0) return undefined;
  const cause =
    rows.length > 0
      ? `Since the preview, these items have changed: ${listRows(rows)}.`
      : "The file, your choices or the items are not those of the preview.";
  const facts = {
    lines: rows.slice(0, importLimits.previewValuesMax).map(({ line }) => `${line}`),
    previewId: previewIdOf(planned),
    previewCount: preview.count,
    preview: preview.largest().slice(0, importLimits.listLengthMax),
  };
  return finding.outdatedPreview`${{ ...phrase`${cause}`, facts }} The import would do something else now. Look at a new preview first.`;
}
