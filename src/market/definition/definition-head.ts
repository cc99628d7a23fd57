/**
 * Shortens a large market definition to its *head*: all settings, the first items, and the total number of items. Most
 * components need no more than that. The log's first command contains the head, and further commands (bootstrap.ts) add
 * the other items.
 */
import type { MarketDefinition } from "./definition.ts";

/** The number of items in one bootstrap command. Even with the longest allowed texts, that is only 2 MB. */
export const itemsPerBootstrapCommand = 1_000;

/**
 * Cuts a definition down to its first `itemsMax` items, and records the total in `itemCount`. A smaller definition is
 * returned unchanged.
 */
export function definitionHead(
  definition: MarketDefinition,
  itemsMax: number = itemsPerBootstrapCommand,
): MarketDefinition {
  const { items } = definition;
  if (items.length <= itemsMax) return definition;
  return { ...definition, items: items.slice(0, itemsMax), itemCount: items.length };
}
