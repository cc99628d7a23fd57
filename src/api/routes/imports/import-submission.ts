/**
 * The last stage of an import: sends the planned changes to the market. They arrive here encoded, and split into
 * *parts* that each fit into one command. There are three steps: `stage-import` stores each part, `commit-import`
 * commits them all, and `apply-import` is repeated until all are applied.
 *
 * If anything fails before the commit, nothing has changed. After the commit, the leader applies the import even if
 * this process dies. A dry run takes the same steps up to the commit, so that it gets the same refusals.
 */

import { randomFillSync } from "node:crypto";
import type { Command, Refusal, Reply } from "../../../app/schema.ts";
import type { StockDelivery } from "../../../features/imports/deliveries.ts";
import { importLimits } from "../../../imports/findings/limits.ts";
import type { Position } from "../../../lib/units.ts";
import type { Actor } from "../../../market/changes/actor.ts";
import type { RequestId } from "../../../market/values/request-id.ts";
import { noLeader, type Problem, problem, stillStartingProblem } from "../../http/request/problem.ts";
import type { ChangeContext } from "../../http/writes/change-context.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { sessionRequestId } from "../../http/writes/idempotency-keys.ts";
import { submitCommand } from "../../http/writes/submit-command.ts";

export const notImportedProblem = problem(
  "unavailable",
  "The order replicas did not answer in time. Nothing was imported; try again shortly.",
);
/** Repeating an import is safe. For a delivery note, that holds only if the delivery keeps its name. */
const importOutcomeUnknownProblem = problem(
  "outcome-unknown",
  "No answer came in time, so the file may have been imported. It is safe to import it again, a delivery under the same name: rows that were already imported change nothing.",
);

/** The market can refuse a file that the front-end found valid, because its items may have changed in between. */
export function importRefusalProblem(context: ChangeContext, refusal: Refusal): Problem {
  const converted = refusalToProblem(context, refusal);
  if (refusal.reason === "stock-changed") {
    const message = `Nothing was imported. Somebody else has just changed the stock of ${JSON.stringify(refusal.name)}. Import the file again.`;
    return { ...converted, message };
  }
  if (converted.status === 401) return converted;
  return { ...converted, message: `Nothing was imported. ${converted.message}` };
}

/** Numbers the command in this process's session, so that it runs only once. Resolves to `undefined` without a reply. */
export async function submitWithRequestId(
  context: ChangeContext,
  create: (id: RequestId) => Command,
): Promise<Reply | undefined> {
  const { session } = context.sessionKeeper;
  if (session === undefined) return undefined;
  const sequence = session.allocate();
  const reply = await submitCommand(context, create(sessionRequestId(session.id, sequence)));
  // The id is never used again, so the market may forget its stored reply, whether or not that reply arrived.
  session.markDelivered(sequence);
  if (reply?.kind !== "replayed") return reply;
  // The command was resent, and the market has wrapped the reply that it stored the first time.
  const { outcome: stored } = reply.answer;
  return stored.kind === "reply" ? stored.reply : reply;
}

/** Resolves to the log position at which the import is complete, or to an error. */
export async function submitImport(
  context: ChangeContext,
  parts: readonly Uint8Array[],
  by: Actor | undefined,
  isDryRun = false,
  delivery?: StockDelivery,
): Promise<Position | Problem> {
  if (context.replicas.admission(context.now(), 1) !== "open") return noLeader.withoutKey;
  if (context.sessionKeeper.session === undefined) return stillStartingProblem;
  const [a = 0, b = 0, c = 0, d = 0] = randomFillSync(new Uint32Array(4));
  const sharedFields = { import: [a, b, c, d] as const, ...(by && { by }), ...(isDryRun && { isDryRun }) };
  for (const [part, rows] of parts.entries()) {
    const staged = { kind: "stage-import", ...sharedFields, part, rows } as const;
    const reply = await submitWithRequestId(context, (id) => ({ ...staged, id }));
    if (reply?.kind === "refused") return importRefusalProblem(context, reply.refusal);
    if (reply?.kind !== "import") return notImportedProblem;
  }
  const commit = { ...sharedFields, parts: parts.length, ...(delivery && { delivery }) };
  const reply = await submitWithRequestId(context, (id) => ({ kind: "commit-import", id, ...commit }));
  if (reply?.kind === "refused") return importRefusalProblem(context, reply.refusal);
  if (isDryRun) return reply?.kind === "import" ? reply.position : notImportedProblem;
  return reply?.kind === "import" ? applyCommittedImport(context) : importOutcomeUnknownProblem;
}

/** Resolves when no committed import remains to be applied. */
export async function applyCommittedImport(context: ChangeContext): Promise<Position | Problem> {
  for (const deadlineMs = context.now() + importLimits.applyWaitMs; context.now() < deadlineMs;) {
    const reply = await submitCommand(context, { kind: "apply-import" });
    if (reply?.kind === "import" && reply.parts === 0) return reply.position;
  }
  return importOutcomeUnknownProblem;
}
