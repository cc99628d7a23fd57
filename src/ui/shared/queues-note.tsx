/** Says who waits for an item, because its free units alone would suggest that anybody can buy them. */
import type { JSX } from "preact";
import { type ListedSale, salesByItem } from "../model/sales.ts";
import type { Actions } from "./actions.ts";
import { formatInteger, plural } from "./format.ts";
import { dataOf, type Item, useLoaded } from "./market-data.ts";

const refreshMs = 3_000;
const countedEntriesMax = 100;

interface QueuesProps {
  readonly actions: Actions;
  readonly item: Item;
  /** The items that the screen shows. They supply the products of the items that `item` uses. */
  readonly items: readonly Item[];
}

async function describeQueues({ actions, item, items }: QueuesProps): Promise<string[]> {
  const [ofSales, ofList] = await Promise.all([
    actions.market("GET", "-/sales"),
    actions.market("GET", `-/waiting-list?name=${encodeURIComponent(item.name)}&limit=${countedEntriesMax}`),
  ]);
  const sale = salesByItem(items, dataOf<readonly ListedSale[]>(ofSales)).get(item.name);
  const { length } = dataOf<readonly unknown[]>(ofList);
  const customers =
    length === countedEntriesMax ? `${formatInteger(length)} or more customers` : plural(length, "customer");
  return [
    sale &&
      `It is in the sale "${sale.name}", which is ${sale.status}. Buyers wait in its queue; orders of this console pass them.`,
    length > 0 &&
      `Its waiting list has ${customers}. Units that come back are offered to them, and then count as held.`,
  ].filter((text) => typeof text === "string");
}

/** Shows nothing after a failure: the screen reports an outage, and an older market has no queues. */
export function QueuesNote(props: QueuesProps): JSX.Element | null {
  const { data = [] } = useLoaded(props.item.name, () => describeQueues(props), refreshMs);
  return data.length === 0 ? null : <p class="hint">{data.join(" ")}</p>;
}
