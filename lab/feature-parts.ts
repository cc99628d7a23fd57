/**
 * Finds what features add to the lab. A feature's folder may have any of these parts, and needs no entry in a list:
 *
 * - `model.ts`: what the checkers must know of it (lab/check/feature-models.ts)
 * - `simulation.ts`: its simulated clients and invariants (lab/sim/market/simulated-feature.ts)
 * - `mutants.ts`: its deliberate bugs (lab/sim/mutant.ts)
 * - `generator.test-support.ts`: its random commands (commands.test-support.ts)
 *
 * This file does not import the list of features: the checkers share no code with the product, and mutants are loaded
 * before it.
 */
import { existsSync, readdirSync } from "node:fs";
import { basename } from "node:path";
import { present } from "../src/lib/assert.ts";
import { moduleUrl } from "../src/lib/module-url.ts";

const root = new URL("features/", import.meta.url);

/** The folders below `parent`, at any depth. Each path ends in a slash. */
function foldersIn(parent: string): readonly string[] {
  return readdirSync(new URL(parent, root), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => [`${parent}${name}/`, ...foldersIn(`${parent}${name}/`)]);
}

/**
 * The folders of lab/features, keyed by the names in src/app/features.ts. Where a folder of src/features describes
 * several of these, the others have subfolders here, such as orders/returns.
 */
export const featureFolders: ReadonlyMap<string, string> = new Map(
  foldersIn("").map((folder) => [folder === "waiting-room/" ? "sales" : basename(folder), folder]),
);

/** Loads `file` of each feature that has it, in their order. `model.ts` must export `model`, and so on. */
export async function loadParts<Part>(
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
