/** Keeps a copy of a data directory from starting while its original is still in place on the same machine. */
import { statSync } from "node:fs";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { clusterIdIn } from "../../processes/supervisor/data-directory/successor.ts";
import { readStartNote } from "../../storage/archive/comparison/comparison-notes.ts";
import { openArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";

/** Links and bind mounts give one directory several paths. */
function isSameDirectory(a: string, b: string): boolean {
  const [first, second] = [statSync(a, { bigint: true }), statSync(b, { bigint: true })];
  return first.dev === second.dev && first.ino === second.ino;
}

/** Throws `CommandFailure` if another directory has this market, at the path where it last started with an archive. */
export async function refuseCopyBesideOriginal(data: string): Promise<void> {
  const original = (await readStartNote(openArchiveNotes(data)).catch(() => undefined))?.data;
  const market = original && clusterIdIn(original);
  if (!market || market !== clusterIdIn(data) || isSameDirectory(original, data)) return;
  throw usageFailure(
    `${data} is a copy of ${original}, which still has this market. The copy would sell the real stock, and call the real webhooks. It was not started.`,
    `For a test, make a staging copy with ${quoteCommand("restore", "ARCHIVE --staging --data DIR")}.`,
    `If the market has moved here, stop it in ${original}, and rename or delete that directory.`,
  );
}
