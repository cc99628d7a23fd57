/** With stale bundles, a market would run its sources. That takes more memory than the program that users install. */
import { root } from "../scripts/check.ts";
import { rebuildStaleBundles } from "../scripts/stale-bundles.ts";
import { exitWithError } from "./exit-with-error.ts";

export async function requireCurrentBundles(): Promise<void> {
  if (!(await rebuildStaleBundles(root))) exitWithError("the build failed, so nothing was measured");
}
