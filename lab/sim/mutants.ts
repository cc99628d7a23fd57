/**
 * Deliberate bugs (mutants) that test the simulator itself. Each mutant changes one place in one production file as it
 * is loaded (hooks.ts), so that the code breaks one rule. Some simulated run must then detect a violated guarantee. The
 * source files on disk stay unchanged.
 */
import { assert } from "../../src/lib/assert.ts";
import { loadFeatureParts } from "../feature-parts.ts";
import { applyMutant, type Mutant, type MutantTable } from "./mutant.ts";
import { engineMutants } from "./mutants-engine.ts";
import { logMutants } from "./mutants-log.ts";
import { marketMutants } from "./mutants-market.ts";
import { raftMutants } from "./mutants-raft.ts";
import { readMutants } from "./mutants-reads.ts";

const featureMutants = await loadFeatureParts<MutantTable>("mutants.ts");

const listMutants = (table: MutantTable): Mutant[] =>
  Object.entries(table).map(([name, mutant]) => ({ name, ...mutant }));

export const mutants: readonly Mutant[] = [
  ...[raftMutants, logMutants, readMutants, marketMutants, ...featureMutants].flatMap(listMutants),
  ...listMutants(engineMutants).map((mutant): Mutant => ({ ...mutant, needsEngine: true })),
];

export function mutantNamed(name: string): Mutant {
  const mutant = mutants.find((one) => one.name === name);
  assert(mutant !== undefined, () => `there is no mutant ${name}`);
  return mutant;
}

/**
 * Returns a function that inserts the named mutant into a production file's source text. Files that the mutant does not
 * edit stay unchanged.
 */
export function mutatorFor(name: string): (file: string, text: string) => string {
  const mutant = mutantNamed(name);
  return (file, text) => applyMutant(mutant, file, text);
}
