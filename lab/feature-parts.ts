/**
 * Loads the files that features contribute to the lab. A feature's folder in lab/features may have any of these files.
 * They are found by name, and need not be registered:
 *
 * - `model.ts`: the feature's model for the history checkers (lab/check/feature-models.ts)
 * - `simulation.ts`: its simulated clients and invariants (lab/sim/market/simulated-feature.ts)
 * - `mutants.ts`: its deliberate bugs (lab/sim/mutant.ts)
 * - `generator.test-support.ts`: its random commands (commands.test-support.ts)
 *
 * This file does not import src/app/features.ts, because the checkers must share no code with the product, and mutants
 * must be loaded before the product's code.
 */
import { existsSync, globSync } from "node:fs";
import { basename } from "node:path";
import { present } from "../src/lib/assert.ts";
import { moduleUrl } from "../src/lib/module-url.ts";

const featuresRoot = new URL("features/", import.meta.url);

/**
 * Maps each feature's name in src/app/features.ts to its folder in lab/features. If one folder of src/features defines
 * several features, the additional ones have subfolders here, such as orders/returns.
 */
export const featureFolders: ReadonlyMap<string, string> = new Map(
  globSync("*/**/", { cwd: featuresRoot }).map((path) => [
    path === "waiting-room" ? "sales" : basename(path),
    `${path}/`,
  ]),
);

/**
 * Imports the module `file` from every feature folder that has one, in the order of `features`. From each module it
 * returns the export that is named after the file, such as `model` from `model.ts`.
 */
export async function loadFeatureParts<Part>(
  file: string,
  features: readonly string[] = [...featureFolders.keys()].sort(),
): Promise<readonly Part[]> {
  const name = file.slice(0, file.indexOf("."));
  const parts: Part[] = [];
  for (const folder of features.flatMap((feature) => featureFolders.get(feature) ?? [])) {
    const url = moduleUrl(`./features/${folder}${file}`, import.meta.url);
    if (!existsSync(url)) continue;
    const exported: Readonly<Record<string, Part>> = await import(url.href);
    parts.push(present(exported[name], `the export \`${name}\` of lab/features/${folder}${file}`));
  }
  return parts;
}
