/**
 * The commands that bootstrap a market. A large market needs several, so that each log entry has an ordinary size and a
 * replica can apply it between two heartbeats. Item i of the definition becomes item i of the market. So the
 * market's number of items determines the next command, whichever replica leads.
 */

import type { MarketDefinition } from "../definition/definition.ts";
import { definitionHead, itemsPerBootstrapCommand } from "../definition/definition-head.ts";
import type { KernelCommand } from "./kernel-commands.ts";

export type BootstrapCommand = Extract<KernelCommand, { readonly kind: "found" | "found-items" }>;

/**
 * Returns the next bootstrap command for a market that has `existingItems` items. Pass `undefined` for the first
 * command of the log.
 */
export function bootstrapCommand(
  rules: number,
  definition: MarketDefinition,
  existingItems: number | undefined,
  itemsMax: number = itemsPerBootstrapCommand,
): BootstrapCommand {
  if (existingItems === undefined) {
    return { kind: "found", rules, definition: definitionHead(definition, itemsMax) };
  }
  return {
    kind: "found-items",
    after: existingItems,
    items: definition.items.slice(existingItems, existingItems + itemsMax),
  };
}
