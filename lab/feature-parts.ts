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
import { present } from "../src/lib/assert.ts";
import { moduleUrl } from "../src/lib/module-url.ts";

/** The names of the folders beside this file, in alphabetical order. */
export function featureFolders(): readonly string[] {
  const entries = readdirSync(new URL(".", import.meta.url), { withFileTypes: true });
  return entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : [])).sort();
}

/** Loads `file` from each of the folders that has it, in their order. `model.ts` must export `model`, and so on. */
export async function loadParts<Part>(
  file: string,
  folders: readonly string[] = featureFolders(),
): Promise<readonly Part[]> {
  const name = file.slice(0, file.indexOf("."));
  const parts: Part[] = [];
  for (const folder of folders) {
    const url = moduleUrl(`./${folder}/${file}`, import.meta.url);
    if (!existsSync(url)) continue;
    const exported: Readonly<Record<string, Part>> = await import(url.href);
    parts.push(present(exported[name], `the export \`${name}\` of lab/features/${folder}/${file}`));
  }
  return parts;
}
