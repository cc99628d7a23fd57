/** The commands that change a purchase's book of money (market/money/book/book.ts). */
import type { Feature } from "../../../market/core/feature.ts";
import { payoutSettings } from "../operation.ts";
import { carryCommand } from "./carry-book.ts";
import { resumePurchase, writeOffDebt } from "./end-stops.ts";
import { programCommands } from "./program-commands.ts";
import { recordMovement } from "./record-movement.ts";
import { statePayment } from "./state-payment.ts";

export const money = {
  name: "money",
  tables: [],
  commands: [recordMovement, statePayment, writeOffDebt, resumePurchase, ...programCommands, carryCommand],
  queries: [],
  settings: payoutSettings,
} as const satisfies Feature;
