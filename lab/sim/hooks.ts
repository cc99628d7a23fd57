/**
 * A module loader hook that makes production code run in the simulator. It is loaded before anything else (`node
 * --import`).
 *
 * The simulator runs the unchanged production source files, and replaces only their access to the outside. Global
 * timers and clocks come from modules/clock.ts. `node:net`, `node:http`, the disk and others come from the other files
 * in `modules`. The hook can also insert a *mutant* (mutants.ts), a deliberate bug that changes one line of one file.
 */
import { isBuiltin, registerHooks } from "node:module";
import {
  deterministicModules,
  productionPathOf,
  replacedFiles,
  replacedPackages,
  withSimulatedClock,
} from "./substitutions.ts";

const mutantName = process.env.BAZAAR_SIM_MUTANT;
/**
 * A function that inserts the deliberate bug selected by `BAZAAR_SIM_MUTANT` into a file's source text. mutants.ts is
 * imported only if a bug is selected, because the installed package does not contain that file.
 */
const applyMutant =
  mutantName === undefined ? undefined : (await import("./mutants.ts")).mutatorFor(mutantName);

const moduleFormat = import.meta.url.endsWith(".ts") ? "module-typescript" : "module";

registerHooks({
  resolve(specifier, context, next) {
    if (productionPathOf(context.parentURL) === undefined) return next(specifier, context);
    const other = replacedPackages[specifier];
    if (other !== undefined) return { url: other, format: moduleFormat, shortCircuit: true };
    if (isBuiltin(specifier) && !deterministicModules.has(specifier)) {
      throw new Error(
        `${context.parentURL} imports ${specifier}, which could make simulations non-deterministic; add a simulated version to replacedPackages`,
      );
    }
    const resolved = next(specifier, context);
    const file = productionPathOf(resolved.url);
    const url = file === undefined ? undefined : replacedFiles[file];
    return url === undefined ? resolved : { url, format: moduleFormat, shortCircuit: true };
  },
  load(url, context, next) {
    const file = productionPathOf(url);
    const loaded = next(url, context);
    if (file === undefined || loaded.source === undefined || loaded.source === null) return loaded;
    const text = typeof loaded.source === "string" ? loaded.source : new TextDecoder().decode(loaded.source);
    return { ...loaded, source: withSimulatedClock(file, applyMutant?.(file, text) ?? text) };
  },
});
