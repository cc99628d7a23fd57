/** Refuses an import that names a preview, but would now make other changes than that preview showed. */

import { type Finding, finding, phrase } from "../../../imports/findings/finding.ts";
import { importLimits } from "../../../imports/findings/limits.ts";
import type { ChangePreview } from "../../../imports/plan/listed-change.ts";

/** The finding's facts have the new preview, under the names that the reply to a dry run uses. */
export function previewProblem(preview: ChangePreview, named: string | undefined): Finding | undefined {
  if (named === undefined || named === preview.id) return undefined;
  const sentence = phrase`The items or the file have changed since the preview, so the import would do something else. Look at a new preview first.`;
  const facts = {
    previewId: preview.id,
    previewCount: preview.count,
    preview: preview.largest().slice(0, importLimits.listLengthMax),
  };
  return finding.outdatedPreview`${{ ...sentence, facts }}`;
}
