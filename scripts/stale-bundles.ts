/** Rebuilds the bundles after an edit. Tests also run without them, but each start of a market then takes twice as long. */
import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";

const inputsSuffix = ".inputs.json";

/** Returns false if the build of the checkout in `root` has failed, and has printed why. */
export async function rebuildStaleBundles(root: string): Promise<boolean> {
  const { bundleOf } = await import(pathToFileURL(join(root, "bin/bundles.mjs")).href);
  const lists = globSync(`dist/bundles/market/*${inputsSuffix}`, { cwd: root });
  const isCurrent = (list: string): boolean => bundleOf(basename(list, inputsSuffix), true) !== undefined;
  if (lists.length > 0 && lists.every(isCurrent)) return true;
  console.log("The bundles are missing or older than their sources, so they are built first.");
  return spawnSync(process.execPath, ["scripts/build.ts"], { cwd: root, stdio: "inherit" }).status === 0;
}
