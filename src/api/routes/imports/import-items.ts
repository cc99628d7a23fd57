/**
 * Handles `POST /<resource>/import`: receives the file, plans the changes, submits them to the market, and answers with
 * a summary. The type `Problem` is an HTTP error, while `findings.problems` are the errors in the file.
 */

import { nameTakenBy } from "../../../features/imports/deliveries.ts";
import { shortenText } from "../../../imports/cells/fitted-text.ts";
import { finding } from "../../../imports/findings/finding.ts";
import { replacesStock } from "../../../imports/findings/job.ts";
import type { Position } from "../../../lib/units.ts";
import { TableReads, TableUnavailable } from "../../http/exports/table-reads.ts";
import { respondHandlerFailure } from "../../http/handler-failure.ts";
import { addPositionHeader, respondData, respondProblem } from "../../http/request/http-context.ts";
import { malformed, type Problem } from "../../http/request/problem.ts";
import { actorForCommands, type Call } from "../../http/route.ts";
import { fileRefusedHttpError, marketRefusalFinding } from "./finding-replies.ts";
import { type ImportOptions, jobOf, jobProblem } from "./import-parameters.ts";
import type { ImportSlot } from "./import-slot.ts";
import {
  applyCommittedImport,
  importRefusalProblem,
  notImportedProblem,
  submitImport,
} from "./import-submission.ts";
import { buildImportSummary } from "./import-summary.ts";
import { previewProblem } from "./outdated-preview.ts";
import { planImport, readDelivery } from "./plan-import.ts";

const adviceAfterFailure = "Import the file again with dryRun=true to see what is still to be changed.";

const dryRunInterrupted = finding.incompleteCheck`Items were edited or imported during this dry run, so it could not check the market's limits and sales. Repeat it for those checks.`;

/** Whether a refusal was caused by the file's contents. Other refusals concern the caller, or are temporary. */
const isCausedByFile = ({ status }: Problem): boolean => [404, 409, 422].includes(status);

/** Whether another import or an edit of items interfered: `import-in-progress` or `import-dropped`. */
const isCausedByConcurrentChange = ({ reason }: Problem): boolean => reason.startsWith("import-");

export function importItems(call: Call<undefined, ImportOptions>, slot: ImportSlot): void {
  const { http, query: options } = call;
  const contradiction = jobProblem(options);
  if (contradiction) return respondProblem(http, malformed(contradiction));
  return slot.run(http, (bytes) =>
    importFile(call, bytes).catch((error: unknown) =>
      error instanceof TableUnavailable
        ? respondProblem(http, notImportedProblem)
        : respondHandlerFailure(call, error, "import", adviceAfterFailure),
    ),
  );
}

async function importFile(call: Call<undefined, ImportOptions>, bytes: Uint8Array): Promise<void> {
  const { context, http, query: options } = call;
  const { dryRun = false, delivery: deliveryName } = options;
  const planned = await planImport(context, bytes, options);
  if (Array.isArray(planned)) return respondProblem(http, fileRefusedHttpError(planned));
  const { findings, parts } = planned.plan;
  const earlierDelivery = planned.delivery?.earlier;
  if (options.preview !== undefined && findings.problemCount === 0 && !earlierDelivery)
    findings.add(await previewProblem(planned, options.preview, replacesStock(jobOf(options))));
  if (!dryRun && findings.problemCount > 0)
    return respondProblem(http, fileRefusedHttpError(findings.problems, findings.problemCount));

  /** The log position of an applied import, an error, or `undefined` if nothing was sent. */
  let outcome: Position | Problem | undefined;
  if (earlierDelivery) {
    // A delivery whose name the market knows adds nothing. A valid file with other rows is refused.
    if (findings.problemCount === 0 && planned.delivery?.differsFromEarlier)
      return respondProblem(http, importRefusalProblem(context, nameTakenBy(earlierDelivery)));
    // The earlier import may be only partly applied, if its request is still running or its front-end has died.
    if (!dryRun) outcome = await applyCommittedImport(context);
  } else if (findings.problemCount === 0 && parts.length > 0) {
    const note = options.note ?? (deliveryName && shortenText(`Delivery ${deliveryName}`));
    const actor = actorForCommands(http, note);
    // A dry run is submitted too, so that the market checks it without applying it.
    outcome = await submitImport(context, parts, actor, dryRun, planned.delivery?.deliveryToStore);
  }
  if (typeof outcome === "object") {
    if (earlierDelivery) return respondProblem(http, outcome);
    // Another request may just have added a delivery of this name. A new plan then treats this one as a repetition.
    const isRefusal = outcome.status < 500;
    if (deliveryName && isRefusal && (await readDelivery(await TableReads.open(context), deliveryName)))
      return importFile(call, bytes);
    if (dryRun && isCausedByConcurrentChange(outcome)) findings.addUrgent([dryRunInterrupted]);
    else if (dryRun && isCausedByFile(outcome)) findings.add(marketRefusalFinding(outcome));
    else return respondProblem(http, outcome);
  }
  const headers = typeof outcome === "number" ? addPositionHeader([], outcome) : [];
  return respondData(http, JSON.stringify({ dryRun, ...buildImportSummary(planned) }), headers);
}
