/**
 * Finds the bundled programs that scripts/bundle.ts makes, with which a market starts faster. A checkout uses one only
 * if the sources are those that it was made from.
 */
import { hash } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";

/** `../../../` of a file there is the program's folder, as of every compiled file: see src/lib/module-url.ts. */
const directory = new URL("../dist/bundles/market/", import.meta.url);

/**
 * The URL of a program's bundle; `undefined` if there is none, or an outdated one.
 * @param {string} name
 * @param {boolean} isCheckout
 */
export function bundleOf(name, isCheckout) {
  const program = new URL(`${name}.js`, directory);
  try {
    if (!isCheckout) return existsSync(program) ? program.href : undefined;
    const inputs = JSON.parse(readFileSync(new URL(`${name}.inputs.json`, directory), "utf8"));
    return inputs.every(isUnchanged) ? program.href : undefined;
  } catch {
    return undefined; // Nothing was bundled, or a source is missing.
  }
}

/**
 * Copying a checkout changes the times of its files, but not their contents. Every edit changes `ctimeMs`, also one by a
 * program that restores the time of modification.
 */
function isUnchanged({ path, size, ctimeMs, sha256 }) {
  const file = new URL(`../${path}`, import.meta.url);
  const stats = statSync(file);
  if (stats.size !== size) return false;
  return stats.ctimeMs === ctimeMs || hash("sha256", readFileSync(file)) === sha256;
}
