/** Loads the program of a verb: `verbs/VERB.ts` in this folder, or in that of the verb's feature. */
import type { ExitCode } from "../base/command-failure.ts";
import { programFolder } from "../base/module-url.ts";
import type { SettingInForce } from "../base/setting.ts";
import { runsInstalled } from "./invocation.ts";

export interface VerbProgram {
  /** `flags` have the type that follows from the verb's description. */
  run(flags: never, operands: readonly string[], settings: readonly SettingInForce[]): Promise<ExitCode>;
}

export function loadProgram(verb: string, feature: string | undefined): Promise<VerbProgram> {
  // These imports make the two programs a part of the command line's bundle (scripts/bundle.ts).
  if (verb === "up") return import("./verbs/up.ts");
  if (verb === "status") return import("./verbs/status.ts");
  const path = `src/${feature === undefined ? "cli" : `features/${feature}`}/verbs/${verb}`;
  return import(new URL(runsInstalled ? `dist/${path}.js` : `${path}.ts`, programFolder).href);
}
