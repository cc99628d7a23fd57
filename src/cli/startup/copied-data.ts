/** Keeps a copy of a data directory from starting while its original is still in place on the same machine. */
import { statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { readTextFile } from "../../lib/files/text-file.ts";
import { clusterIdIn } from "../../processes/supervisor/data-directory/successor.ts";
import { isStillSample } from "./sample-market.ts";

export const lastPathFile = "last-path";

/** Notes where the market has started. `data` is absolute. A full disk must not abort the start. */
export const notePath = (data: string): Promise<void> =>
  writeFile(join(data, lastPathFile), data, { mode: 0o600 }).catch(() => {});

/** Links and bind mounts give one directory several paths. */
function isSameDirectory(a: string, b: string): boolean {
  const [first, second] = [statSync(a, { bigint: true }), statSync(b, { bigint: true })];
  return first.dev === second.dev && first.ino === second.ino;
}

/** Throws `CommandFailure` if another directory has this market, at the path where it last started. A sample may be copied. */
export function refuseCopyBesideOriginal(data: string): void {
  const original = !isStillSample(data) && readTextFile(join(data, lastPathFile));
  const market = original && clusterIdIn(original);
  if (!market || market !== clusterIdIn(data) || isSameDirectory(original, data)) return;
  throw usageFailure(
    `${data} is a copy of ${original}, which still has this market. The copy would sell the real stock, and call the real webhooks. It was not started.`,
    `For a test, make a staging copy with ${quoteCommand("restore", "BACKUP --staging --data DIR")}.`,
    `If the market has moved here, stop it in ${original}, and rename or delete that directory.`,
  );
}
