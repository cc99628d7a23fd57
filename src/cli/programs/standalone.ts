/** Starts the front-end and the order replica of a standalone market inside the process of `up`. */
import { linkInMemory } from "../../lib/net/memory-link.ts";
import { startFrontend } from "../../processes/frontend/main.ts";
import { startOrderReplica } from "../../processes/replica/main.ts";
import { InlineChild } from "../../processes/supervisor/children/inline-child.ts";
import type { StartInSupervisorProcess } from "../../processes/supervisor/children/layout.ts";
import { roleStarter } from "./run-role.ts";

export const startInline: StartInSupervisorProcess = (plan, directory) => {
  if (plan.role === "frontend")
    return new InlineChild(roleStarter("frontend", startFrontend), plan, directory);
  linkInMemory(plan);
  return new InlineChild(roleStarter("order", startOrderReplica), plan, directory);
};
