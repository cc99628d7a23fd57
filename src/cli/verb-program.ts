/** Loads the program of a subcommand: `verbs/VERB.ts` in this folder, or in that of the subcommand's feature. */
import type { ExitCode } from "../base/command-failure.ts";
import { programFolder } from "../base/module-url.ts";
import type { SettingInForce } from "../base/setting.ts";
import { runsInstalled } from "./invocation.ts";

export interface SubcommandProgram {
  /** `flags` have the type that follows from the subcommand's description. */
  run(flags: never, operands: readonly string[], settings: readonly SettingInForce[]): Promise<ExitCode>;
}

export function loadProgram(subcommand: string, feature: string | undefined): Promise<SubcommandProgram> {
  // These imports make the two programs a part of the command line's bundle (scripts/bundle.ts).
  if (subcommand === "up") return import("./verbs/up.ts");
  if (subcommand === "status") return import("./verbs/status.ts");
  const path = `src/${feature === undefined ? "cli" : `features/${feature}`}/verbs/${subcommand}`;
  return import(new URL(runsInstalled ? `dist/${path}.js` : `${path}.ts`, programFolder).href);
}
