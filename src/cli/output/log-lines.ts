/**
 * Formats the entries of a replica's log as text. The columns have fixed widths, so that the logs of two replicas can
 * be compared with `diff`.
 */

import { commandText, replyText } from "../../app/schema.ts";
import { formatHash, type Hash128 } from "../../lib/hash128.ts";
import type { ReplayedEntry } from "../../processes/inspection/replayed-log.ts";
import { orderReplicaName } from "../../processes/supervisor/data-directory/data-directory.ts";

const commandWidth = 46;

function formatLogRow(
  entry: string,
  term: string,
  position: string,
  command: string,
  outcome: string,
): string {
  const numbers = `${entry.padStart(8)}  ${term.padStart(5)}  ${position.padStart(9)}`;
  return `${numbers}  ${command.padEnd(commandWidth)}  ${outcome}`.trimEnd();
}

export const logHeader = `${formatLogRow("ENTRY", "TERM", "POSITION", "COMMAND", "OUTCOME")}\n`;

/** Formats a log entry as one line per command. The entry's index and term are on the first line only. */
export function formatEntryLines({ index, term, committed, members, batch, replies }: ReplayedEntry): string {
  const unknown = committed ? "" : "not known to be committed";
  if (members !== undefined) {
    const names = members.map(
      ({ id, role }) => `${orderReplicaName(id)}${role === "learner" ? " (learner)" : ""}`,
    );
    return `${formatLogRow(String(index), String(term), "", `the members are ${names.join(", ")}`, unknown)}\n`;
  }
  if (batch === null)
    return `${formatLogRow(String(index), String(term), "", "start of a new leader's term", unknown)}\n`;
  const lines = batch.commands.map((command, i) => {
    const reply = replies?.[i];
    const position = reply === undefined ? "" : String(reply.position);
    const outcome = reply === undefined ? unknown : replyText(reply);
    const [shownIndex, shownTerm] = i === 0 ? [String(index), String(term)] : ["", ""];
    return `${formatLogRow(shownIndex, shownTerm, position, commandText(command), outcome)}\n`;
  });
  return lines.join("");
}

/** The whole entry as JSON, on one line. */
export function formatEntryJson({ index, term, committed, members, batch, replies }: ReplayedEntry): string {
  const commands = batch?.commands.map((command, i) => ({ command, outcome: replies?.[i] ?? null })) ?? [];
  const readable = (name: string, value: unknown): unknown =>
    (name === "key" || name === "body") && Array.isArray(value)
      ? formatHash(value as unknown as Hash128)
      : value;
  const entry = { index, term, committed, at: batch?.at ?? null, ...(members && { members }), commands };
  return `${JSON.stringify(entry, readable)}\n`;
}
