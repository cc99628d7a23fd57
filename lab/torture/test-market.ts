/**
 * The market definition for consistency tests. It has more items than a front-end caches, and divides them into topics,
 * so that different searches list different items. Most items have ample stock; some have so little that they sell out
 * repeatedly.
 */

export const topics = ["north", "east", "south", "west"] as const;
const itemsPerTopic = 20;
const ampleStock = 1_000_000;
const scarceStock = 20;

const items = Array.from({ length: topics.length * itemsPerTopic }, (_, i) => {
  const topic = topics[i % topics.length];
  const number = Math.floor(i / topics.length) + 1;
  const name = `${topic}-${String(number).padStart(2, "0")}`;
  return {
    name,
    topic,
    priceMinor: 100 + 7 * i,
    quantity: number === itemsPerTopic ? scarceStock : ampleStock,
  };
});

/** The market's definition, in the format of a market file. */
export const testMarket = { name: "wares", resource: "wares", sides: ["buy", "sell"], items } as const;

export const itemNames: readonly string[] = items.map(({ name }) => name);

/** The items that get most reads and orders in the generated load: the first item of each topic. */
export const hotItems = itemNames.slice(0, topics.length);

export function topicOf(name: string): string {
  return name.slice(0, name.indexOf("-"));
}
