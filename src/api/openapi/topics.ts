/**
 * Groups the routes into topics for the API reference. The topic "Orders" comes first, because most readers look for
 * it.
 */

/** Maps each topic's title to the first path segments of its routes. */
const pathSegmentsByTopic: Readonly<Record<string, readonly string[]>> = {
  Orders: ["orders", "customers"],
  Purchases: ["purchases"],
  Shipping: ["to-ship"],
  Holds: ["holds"],
  "Items and stock": ["{items}", "item-defaults", "product-groups", "locations", "transfers", "live"],
  "Sales and waiting lists": ["sales", "sale-warnings", "waiting-list"],
  "Reports and changes": ["reports", "changes", "webhooks"],
  Access: ["access", "keys", "caller", "office"],
  Operation: ["leader", "cluster", "livez", "readyz", "metrics", "openapi.json", "openapi.html"],
};

/** Groups routes by topic. A first path segment that is not listed in `pathSegmentsByTopic` becomes a topic of its own. */
export function groupByTopic<Route extends { readonly path: string }>(
  routes: readonly Route[],
): ReadonlyMap<string, readonly Route[]> {
  const groups = new Map(Object.keys(pathSegmentsByTopic).map((title): [string, Route[]] => [title, []]));
  for (const route of routes) {
    const [, word = ""] = route.path.split("/");
    const [title] = Object.entries(pathSegmentsByTopic).find(([, words]) => words.includes(word)) ?? [word];
    groups.getOrInsert(title, []).push(route);
  }
  return groups;
}
