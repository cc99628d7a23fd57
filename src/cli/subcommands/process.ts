/**
 * `process`: `up` runs this subcommand for each process of the market. The configuration comes over the IPC channel, not in
 * flags.
 */
import { assert, unreachable } from "../../lib/assert.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { SupervisedHost } from "../../processes/supervisor/children/process-host.ts";
import type { CourseConfig } from "../../protocol/course.ts";
import type { ProcessHost, RunningProcess } from "../../protocol/process.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

async function startCourse(config: CourseConfig, host: ProcessHost): Promise<RunningProcess> {
  switch (config.role) {
    case "order":
      return (await import("../../../lab/course/order.ts")).startCourseOrder(config, host);
    case "catalog":
      return (await import("../../../lab/course/catalog.ts")).startCourseCatalog(config, host);
    case "frontend":
      return (await import("../../../lab/course/frontend.ts")).startCourseFrontend(config, host);
    default:
      return unreachable(config);
  }
}

export async function run({ log, role }: FlagsOf<"process">): Promise<ExitCode> {
  if (process.send === undefined) throw usageFailure("`process` is internal: `up` runs it.");
  if (log === "course") {
    new SupervisedHost((config, host) => {
      assert("log" in config, "the configuration is for another protocol");
      return startCourse(config, host);
    });
    return exitCodes.ok;
  }
  // bin/bazaar.mjs loads these programs directly if they were bundled.
  if (role === "order") await import("../programs/order.ts");
  if (role === "catalog") await import("../programs/catalog.ts");
  if (role === "frontend") await import("../programs/frontend.ts");
  return exitCodes.ok;
}
