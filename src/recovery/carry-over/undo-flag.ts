/** Parses `--undo`, which names the later changes, orders and other markets that a restore must not repeat. */
import { changeGroups } from "../../app/carried-changes.ts";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { isHistoryId, undoWords, writeOffsGroup } from "../plan/queries.ts";

const kinds: readonly string[] = [...changeGroups, writeOffsGroup];
const isOrderNumber = (word: string): boolean => /^(0|[1-9]\d{0,14})$/.test(word);

/**
 * Returns the words given to `--undo`: kinds of change such as "refunds", order numbers, and market ids. Throws
 * `CommandFailure` for anything else.
 */
export function parseUndoFlag(values: readonly string[]): ReadonlySet<string> {
  const words = undoWords(values);
  const invalid = words.find((word) => !kinds.includes(word) && !isOrderNumber(word) && !isHistoryId(word));
  if (invalid === undefined) return new Set(words);
  throw usageFailure(
    `--undo cannot undo ${JSON.stringify(invalid)}.`,
    `Give a kind of change (${kinds.join(", ")}), an order's number, or the id of another market in the archive.`,
  );
}
