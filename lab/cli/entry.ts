/**
 * The only module of lab/ that the command line imports (see src/cli/programs/load-lab.ts). Each function loads only
 * the code that it needs.
 */

import type { TierHost } from "../../published/programs/processes.ts";
import type { SubcommandProgram } from "../../src/cli/arguments/subcommand-spec.ts";
import { unreachable } from "../../src/lib/assert.ts";
import { moduleUrl } from "../../src/lib/module-url.ts";
import type { CourseConfig } from "../../src/protocol/course.ts";
import type { RunningProcess } from "../../src/protocol/process.ts";
import type * as consoleLab from "../console/lab.ts";
import type { readAddressFile } from "./address-file.ts";

/** Loads the implementation of one of the subcommands that src/cli/arguments/lab-subcommands.ts declares. */
export const loadProgram = (subcommand: string): Promise<SubcommandProgram> =>
  import(moduleUrl(`./subcommands/${subcommand}.ts`, import.meta.url).href);

/** Loads the code behind `console --lab`: fault injection, simulated shoppers and history checkers. */
export const loadConsole = (): Promise<typeof consoleLab> => import("../console/lab.ts");

/** Reads the file of `up --addresses`. */
export const readAddresses: typeof readAddressFile = async (...parameters) =>
  (await import("./address-file.ts")).readAddressFile(...parameters);

/**
 * Starts an order replica, catalog or front-end that runs a published protocol (published/) instead of Raft.
 */
export async function startCourse(config: CourseConfig, given: TierHost): Promise<RunningProcess> {
  const course = await import("../../published/programs/processes.ts");
  const host: TierHost = {
    emit: (event) => given.emit(event),
    cluster: () => given.cluster(),
    printRequest: given.printRequest,
    pyro: await import("../../published/programs/pyro.ts"),
  };
  switch (config.role) {
    case "order":
      return course.startCourseOrder(config, host);
    case "catalog":
      return course.startCourseCatalog(config, host);
    case "frontend":
      return course.startCourseFrontend(config, host);
    default:
      return unreachable(config);
  }
}
