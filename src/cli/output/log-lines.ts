/**
 * Formats the entries of a replica's log as text. The columns have fixed widths, so that the logs of two replicas can
 * be compared with `diff`. No form has personal data, because the log still holds what an erasure has removed.
 */

import { commandText, replyText, schema } from "../../app/schema.ts";
import { formatHash, type Hash128 } from "../../lib/hash128.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { AnyReply } from "../../market/state/reply.ts";
import { maskPersonalData } from "../../market/values/personal-data.ts";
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

interface ShownCommand {
  readonly command: AnyCommand;
  readonly outcome: AnyReply | null;
}

const shownCommands = ({ batch, replies }: ReplayedEntry): readonly ShownCommand[] =>
  (batch?.commands ?? []).map((command, i) => ({
    command: maskPersonalData(schema.command, command),
    outcome: replies?.[i] === undefined ? null : maskPersonalData(schema.reply, replies[i]),
  }));

/** Formats a log entry as one line per command. The entry's index and term are on the first line only. */
export function formatEntryLines(entry: ReplayedEntry): string {
  const { index, term, committed, members, batch } = entry;
  const unknown = committed ? "" : "not known to be committed";
  if (members !== undefined) {
    const names = members.map(
      ({ id, role }) => `${orderReplicaName(id)}${role === "learner" ? " (learner)" : ""}`,
    );
    return `${formatLogRow(String(index), String(term), "", `the members are ${names.join(", ")}`, unknown)}\n`;
  }
  if (batch === null)
    return `${formatLogRow(String(index), String(term), "", "start of a new leader's term", unknown)}\n`;
  const lines = shownCommands(entry).map(({ command, outcome: reply }, i) => {
    const position = reply === null ? "" : String(reply.position);
    const outcome = reply === null ? unknown : replyText(reply);
    const [shownIndex, shownTerm] = i === 0 ? [String(index), String(term)] : ["", ""];
    return `${formatLogRow(shownIndex, shownTerm, position, commandText(command), outcome)}\n`;
  });
  return lines.join("");
}

/** The whole entry as JSON, on one line. */
export function formatEntryJson(replayed: ReplayedEntry): string {
  const { index, term, committed, members, batch } = replayed;
  const commands = shownCommands(replayed);
  const readable = (name: string, value: unknown): unknown =>
    (name === "key" || name === "body") && Array.isArray(value)
      ? formatHash(value as unknown as Hash128)
      : value;
  const entry = { index, term, committed, at: batch?.at ?? null, ...(members && { members }), commands };
  return `${JSON.stringify(entry, readable)}\n`;
}
