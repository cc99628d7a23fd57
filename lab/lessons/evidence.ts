/**
 * Collects the evidence from which `bazaar lesson` judges a reader's progress: events from the processes' log files,
 * and, from the replicated log, the orders whose `reference` names a lesson, with their results.
 */

import { join, resolve } from "node:path";
import type { CommandOf, Reply } from "../../src/app/schema.ts";
import { usesEmbeddedLog } from "../../src/health/majority.ts";
import { CommandFailure, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { quoteCommand } from "../../src/lib/command-to-type.ts";
import { referenceText } from "../../src/market/items/item-reference.ts";
import { replayLog } from "../../src/processes/inspection/replayed-log.ts";
import { type ReplicaFiles, replicaFilesOf } from "../../src/processes/inspection/replica-files.ts";
import { readLoggedEvents } from "../../src/processes/supervisor/children/logged-events.ts";
import { askStatus } from "../../src/processes/supervisor/control/control-client.ts";
import { EventHistory } from "./event-history.ts";
import type { LessonEvidence, LessonRequest } from "./lesson.ts";

const newMarketAdvice = (): string =>
  `Start a new market for the lessons: ${quoteCommand("up", "--data lessons")}, and add \`--data lessons\` to every subcommand.`;

function outcomeFromReply(reply: Reply | undefined): LessonRequest["outcome"] {
  if (reply?.kind === "placed")
    return { kind: "placed", order: reply.order.number, position: reply.position };
  if (reply?.kind === "replayed") return { kind: "repeated", position: reply.answer.position };
  const isSoldOut = reply?.kind === "refused" && reply.refusal.reason === "insufficient-stock";
  return { kind: isSoldOut ? "sold-out" : "refused" };
}

function toLessonRequest(
  entry: Pick<LessonRequest, "at" | "term">,
  { lines: [line], reference }: CommandOf<"place">,
  reply: Reply | undefined,
): LessonRequest {
  const item = line === undefined ? "nothing" : referenceText(line.item);
  const quantity = line?.quantity ?? 0;
  return { ...entry, reference, item, quantity, outcome: outcomeFromReply(reply) };
}

/**
 * Reads a replica's log, and returns the order requests whose `reference` names a lesson. Returns `undefined` if the
 * log has been compacted, because the requests' results can only be computed by replaying it from the start.
 */
async function readLessonRequests(
  files: ReplicaFiles,
  through: number,
  references: ReadonlySet<string | undefined>,
): Promise<readonly LessonRequest[] | undefined> {
  const requests: LessonRequest[] = [];
  let first: number | undefined;
  await replayLog(files, through, ({ index, term, committed, batch, replies }) => {
    first ??= index;
    for (const [i, command] of batch?.commands.entries() ?? []) {
      if (command.kind !== "place" || !references.has(command.reference)) continue;
      if (committed) requests.push(toLessonRequest({ at: batch?.at ?? 0, term }, command, replies?.[i]));
    }
    return first === 1 && committed;
  });
  return first === 1 ? requests : undefined;
}

/**
 * Collects a running market's status, events, and order requests with one of `references`. Throws `NotRunning`, or a
 * `CommandFailure` that says why the market cannot be examined.
 */
export async function gatherEvidence(data: string, references: readonly string[]): Promise<LessonEvidence> {
  const cluster = await askStatus(data);
  if (!usesEmbeddedLog(cluster))
    throw new CommandFailure(exitCodes.failure, "The lessons need a market whose replicas keep the log.", [
      newMarketAdvice(),
    ]);
  const events = new EventHistory(readLoggedEvents(join(resolve(data), "logs")));
  const replicas = cluster.processes.flatMap(({ role, name, commitIndex }) => {
    return role === "order" && commitIndex !== undefined ? [{ name, commitIndex }] : [];
  });
  for (const { name, commitIndex } of replicas.sort((a, b) => b.commitIndex - a.commitIndex)) {
    const requests = await readLessonRequests(replicaFilesOf(data, name), commitIndex, new Set(references));
    if (requests !== undefined) return { cluster, events, requests };
  }
  throw replicas.length === 0
    ? new CommandFailure(exitCodes.unreachable, "No order replica is running, so there is no log to read.", [
        `Start them with ${quoteCommand("start", "all")}.`,
      ])
    : new CommandFailure(
        exitCodes.failure,
        "This market has already dropped the beginning of its log, which the lessons need.",
        [newMarketAdvice()],
      );
}
