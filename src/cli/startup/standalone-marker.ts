/** An empty marker file records that the last start had `--standalone`, so that advice for the stopped market can repeat the flag. */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const markerPath = (data: string): string => join(data, "standalone");

export const wasStandalone = (data: string): boolean => existsSync(markerPath(data));

export function markStandalone(data: string, isStandalone: boolean): void {
  try {
    if (isStandalone) writeFileSync(markerPath(data), "", { mode: 0o600 });
    else rmSync(markerPath(data), { force: true });
  } catch {
    // The marker file only affects advice, so a full disk must not abort startup here.
  }
}
