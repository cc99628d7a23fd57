import type { Design } from "../../src/protocol/designs.ts";
import type { Emit } from "../protocol/trace.ts";
import type { Codecs } from "../wires/all.ts";
import type { CourseFiles } from "./files.ts";
import type { CourseRules } from "./stock-check.ts";

/** What both a catalog and an order server are built from. */
export interface ServerDependencies {
  readonly id: number;
  readonly design: Design;
  readonly rules: CourseRules;
  readonly files: CourseFiles;
  readonly codecs: Codecs;
  readonly emit: Emit;
}
