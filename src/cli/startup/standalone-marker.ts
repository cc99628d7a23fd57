/**
 * An empty marker file records that the market was last started with `--standalone`. Messages that suggest how to
 * restart it can then include the flag.
 */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const markerPath = (data: string): string => join(data, "standalone");

export const wasStandalone = (data: string): boolean => existsSync(markerPath(data));

export function updateStandaloneMarker(data: string, isStandalone: boolean): void {
  try {
    if (isStandalone) writeFileSync(markerPath(data), "", { mode: 0o600 });
    else rmSync(markerPath(data), { force: true });
  } catch {
    // The marker file only affects advice, so a full disk must not abort startup here.
  }
}
