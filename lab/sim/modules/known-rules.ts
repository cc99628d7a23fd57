/**
 * Replaces the constant `latestRules` where a process announces or adopts a version of the rules (substitutions.ts).
 * All simulated processes share their modules, so the version must depend on the machine that is running.
 */
import { latestRules as rulesOfThisRelease } from "../../../src/app/schema.ts";
import type { Machine } from "../machines/machine.ts";
import { currentMachine } from "./clock.ts";

/** The machines whose process acts as an older release, each with the newest rules that this release knows. */
export const olderRulesByMachine = new WeakMap<Machine, number>();

export const latestRules = (): number => olderRulesByMachine.get(currentMachine()) ?? rulesOfThisRelease;

/** The machines whose replica founds a market as if an even older release had done so, each with the market's rules. */
export const foundingRulesByMachine = new WeakMap<Machine, number>();

export const foundingRules = (): number => foundingRulesByMachine.get(currentMachine()) ?? latestRules();
