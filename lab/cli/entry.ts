/** The lab's only entry point for the command line (src/cli/programs/load-lab.ts). Each function loads only what it needs. */
import type { SubcommandProgram } from "../../src/cli/arguments/subcommand-spec.ts";
import { unreachable } from "../../src/lib/assert.ts";
import { moduleUrl } from "../../src/lib/module-url.ts";
import type { CourseConfig } from "../../src/protocol/course.ts";
import type { ProcessHost, RunningProcess } from "../../src/protocol/process.ts";
import type * as consoleLab from "../console/lab.ts";

/** Loads the program of a subcommand in src/cli/arguments/lab-subcommands.ts. */
export const loadProgram = (subcommand: string): Promise<SubcommandProgram> =>
  import(moduleUrl(`./subcommands/${subcommand}.ts`, import.meta.url).href);

/** Loads the faults, shoppers and checkers of `console --lab`. */
export const loadConsole = (): Promise<typeof consoleLab> => import("../console/lab.ts");

/** Starts one process of the published protocol. */
export async function startCourse(config: CourseConfig, host: ProcessHost): Promise<RunningProcess> {
  const course = await import("../course/processes.ts");
  switch (config.role) {
    case "order":
      return course.startCourseOrder(config, host);
    case "catalog":
      return course.startCourseCatalog(config);
    case "frontend":
      return course.startCourseFrontend(config, host);
    default:
      return unreachable(config);
  }
}
