/**
 * Deliberate bugs that test the simulator itself. Each mutant breaks one rule by changing one place in one production
 * file as it is loaded (hooks.ts). Simulated histories must then break a promise. Production code does not know about
 * this.
 */
import { assert } from "../../src/lib/assert.ts";
import { loadParts } from "../feature-parts.ts";
import { applyMutant, type Mutant, type MutantTable } from "./mutant.ts";
import { engineMutants } from "./mutants-engine.ts";
import { logMutants } from "./mutants-log.ts";
import { marketMutants } from "./mutants-market.ts";
import { raftMutants } from "./mutants-raft.ts";
import { readMutants } from "./mutants-reads.ts";

const featureMutants = await loadParts<MutantTable>("mutants.ts");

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

/** Returns the function that gives the text to load for a production file. */
export function mutatorFor(name: string): (file: string, text: string) => string {
  const mutant = mutantNamed(name);
  return (file, text) => applyMutant(mutant, file, text);
}
