/** The commands that change a purchase's book of money (market/money/book.ts). */
import type { Feature } from "../../../market/core/feature.ts";
import { payoutSettings } from "../operation.ts";
import { carryCommand } from "./carry-book.ts";
import { programCommands } from "./program-commands.ts";
import { staffCommands } from "./staff-commands.ts";

export const money = {
  name: "money",
  tables: [],
  commands: [...staffCommands, ...programCommands, carryCommand],
  queries: [],
  settings: payoutSettings,
} as const satisfies Feature;
