/**
 * `process`: `up` runs this subcommand for each process of the market. The configuration comes over the IPC channel, not in
 * flags.
 */
import { assert } from "../../lib/assert.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { SupervisedProcessHost } from "../../processes/supervisor/children/process-host.ts";
import { reportContents } from "../../processes/supervisor/children/report-contents.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { loadLab } from "../programs/load-lab.ts";

export async function run({ log, role }: FlagsOf<"process">): Promise<ExitCode> {
  if (process.send === undefined) throw usageFailure("`process` is internal: `up` runs it.");
  if (log === "course") {
    new SupervisedProcessHost(async (config, host) => {
      assert("log" in config, "the configuration is for another protocol");
      const tier = await (await loadLab()).startCourse(config, host);
      reportContents(tier, host);
      return tier;
    });
    return exitCodes.ok;
  }
  // These imports are the fallback: if bundles have been built, bin/bazaar.mjs loads the role's bundle directly
  // instead.
  if (role === "order") await import("../programs/order.ts");
  if (role === "catalog") await import("../programs/catalog.ts");
  if (role === "frontend") await import("../programs/frontend.ts");
  return exitCodes.ok;
}
