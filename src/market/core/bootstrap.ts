/**
 * The commands that create a market with its initial items. A large market needs several commands, so that each log
 * entry is small enough to be applied between two heartbeats.
 *
 * The items are added in the order of the market's definition. So after a failover, the new leader can tell from the
 * number of existing items which command comes next.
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
