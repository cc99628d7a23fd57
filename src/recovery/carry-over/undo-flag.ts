/** Parses `--undo`, which names the changes and the histories from which a restore must not carry over. */
import { changeGroups } from "../../app/carried-changes.ts";
import { usageFailure } from "../../lib/command-line/command-failure.ts";

const orderNumberOrMarketId = /^(0|[1-9]\d{0,14}|[0-9a-f]{32})$/;

/**
 * Returns the words given to `--undo`: kinds of change such as "refunds", order numbers, and market ids. Throws
 * `CommandFailure` for anything else.
 */
export function parseUndoFlag(values: readonly string[]): ReadonlySet<string> {
  const words = values.flatMap((value) => value.split(",")).map((word) => word.trim());
  const invalid = words.find(
    (word) => !changeGroups.some((group) => group === word) && !orderNumberOrMarketId.test(word),
  );
  if (invalid === undefined) return new Set(words);
  throw usageFailure(
    `--undo cannot undo ${JSON.stringify(invalid)}.`,
    `Give a kind of change (${changeGroups.join(", ")}), an order's number, or the id of another market in the archive.`,
  );
}
