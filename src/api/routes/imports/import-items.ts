/**
 * Handles `POST /<resource>/import`: receives the file, plans the changes, submits them to the market, and answers with
 * a summary. The type `Problem` is an HTTP error, while `findings.problems` are the errors in the file.
 */

import { type AddedDelivery, nameTakenBy } from "../../../features/imports/deliveries.ts";
import { shortenText } from "../../../imports/cells/fitted-text.ts";
import { type Finding, finding, phrase } from "../../../imports/findings/finding.ts";
import { importLimits } from "../../../imports/findings/limits.ts";
import type { ChangePreview } from "../../../imports/plan/change-preview.ts";
import type { Position } from "../../../lib/units.ts";
import { TableReads, TableUnavailable } from "../../http/exports/table-reads.ts";
import { respondHandlerFailure } from "../../http/handler-failure.ts";
import {
  addPositionHeader,
  type NodeHttpContext,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import { malformed, type Problem } from "../../http/request/problem.ts";
import { actorForCommands, type Call } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { fileRefusedHttpError, marketRefusalFinding } from "./finding-replies.ts";
import { type ImportOptions, jobProblem } from "./import-parameters.ts";
import { ImportSlot } from "./import-slot.ts";
import {
  applyCommittedImport,
  importRefusalProblem,
  notImportedProblem,
  submitImport,
} from "./import-submission.ts";
import { buildImportSummary } from "./import-summary.ts";
import { type PlannedImport, planImport, readDelivery } from "./plan-import.ts";

const adviceAfterFailure = "Import the file again with dryRun=true to see what is still to be changed.";

const dryRunInterrupted = finding.incompleteCheck`Items were edited or imported during this dry run, so it could not check the market's limits and sales. Repeat it for those checks.`;

/** Whether a refusal was caused by the file's contents. Other refusals concern the caller, or are temporary. */
const isCausedByFile = ({ status }: Problem): boolean => [404, 409, 422].includes(status);

/** Whether another import or an edit of items interfered: `import-in-progress` or `import-dropped`. */
const isCausedByConcurrentChange = ({ reason }: Problem): boolean => reason.startsWith("import-");

/** The log position of an applied import, an error, or `undefined` if nothing was sent. */
type Outcome = Position | Problem | undefined;

const isError = (outcome: Outcome): outcome is Problem => typeof outcome === "object";

export class ItemImporter {
  readonly #context: RouteContext;
  readonly #oneImportAtATime = new ImportSlot();

  constructor(context: RouteContext) {
    this.#context = context;
  }

  import(call: Call<undefined, ImportOptions>): void {
    const { http, query: options } = call;
    const contradiction = jobProblem(options);
    if (contradiction) return respondProblem(http, malformed(contradiction));
    return this.#oneImportAtATime.run(http, (bytes) =>
      this.#importFile(http, bytes, options).catch((error: unknown) =>
        error instanceof TableUnavailable
          ? respondProblem(http, notImportedProblem)
          : respondHandlerFailure(call, error, "import", adviceAfterFailure),
      ),
    );
  }

  async #importFile(http: NodeHttpContext, bytes: Uint8Array, options: ImportOptions): Promise<void> {
    const context = this.#context;
    const { dryRun = false, delivery: deliveryName } = options;
    const planned = await planImport(context, bytes, options);
    if (Array.isArray(planned)) return respondProblem(http, fileRefusedHttpError(planned));
    const { findings, writer, preview } = planned.plan;
    const earlierDelivery = planned.delivery?.earlier;
    // A request that changes nothing overwrites nothing, so a client may repeat one whose reply was lost.
    if (findings.problemCount === 0 && !earlierDelivery && writer.parts.length > 0)
      findings.add(previewProblem(preview, options.preview));
    if (!dryRun && findings.problemCount > 0)
      return respondProblem(http, fileRefusedHttpError(findings.problems, findings.problemCount));

    const outcome = earlierDelivery
      ? await this.#skipDelivery(planned, earlierDelivery, dryRun)
      : await this.#submit(http, planned, options);
    if (isError(outcome)) {
      if (earlierDelivery) return respondProblem(http, outcome);
      // Another request may just have added a delivery of this name. A new plan then treats this one as a repetition.
      const isRefusal = outcome.status < 500;
      if (deliveryName && isRefusal && (await readDelivery(await TableReads.open(context), deliveryName)))
        return this.#importFile(http, bytes, options);
      if (dryRun && isCausedByConcurrentChange(outcome)) findings.addUrgent([dryRunInterrupted]);
      else if (dryRun && isCausedByFile(outcome)) findings.add(marketRefusalFinding(outcome));
      else return respondProblem(http, outcome);
    }
    const headers = outcome === undefined || isError(outcome) ? [] : addPositionHeader([], outcome);
    return respondData(http, JSON.stringify({ dryRun, ...buildImportSummary(planned) }), headers);
  }

  /** Sends the planned changes to the market. Sends nothing if the file has errors or changes nothing. */
  async #submit(http: NodeHttpContext, planned: PlannedImport, options: ImportOptions): Promise<Outcome> {
    const context = this.#context;
    const { dryRun = false, delivery: deliveryName } = options;
    const note = options.note ?? (deliveryName && shortenText(`Delivery ${deliveryName}`));
    const { findings, writer } = planned.plan;
    if (findings.problemCount > 0 || writer.parts.length === 0) return undefined;
    // A dry run is submitted too, so that the market checks it without applying it.
    const actor = actorForCommands(context, http, note);
    return await submitImport(context, writer.parts, actor, dryRun, planned.delivery?.deliveryToStore);
  }

  /** Adds nothing for a delivery whose name the market knows. A valid file with other rows is refused. */
  async #skipDelivery(planned: PlannedImport, earlier: AddedDelivery, dryRun: boolean): Promise<Outcome> {
    if (planned.plan.findings.problemCount === 0 && planned.delivery?.differsFromEarlier)
      return importRefusalProblem(this.#context, nameTakenBy(earlier));
    // The earlier import may be only partly applied, if its request is still running or its front-end has died.
    return dryRun ? undefined : await applyCommittedImport(this.#context);
  }
}

/** Refuses an import whose changes are no longer those of the `named` preview. The facts have the new preview. */
function previewProblem(preview: ChangePreview, named: string | undefined): Finding | undefined {
  if (named === undefined || named === preview.id) return undefined;
  const sentence = phrase`The items or the file have changed since the preview, so the import would do something else. Look at a new preview first.`;
  const facts = {
    previewId: preview.id,
    previewCount: preview.count,
    preview: preview.largest().slice(0, importLimits.listLengthMax),
  };
  return finding.outdatedPreview`${{ ...sentence, facts }}`;
}
