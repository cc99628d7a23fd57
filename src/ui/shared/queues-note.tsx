/**
 * A note that an item is in a sale or has a waiting list. Without it, the stock count would suggest that anybody can
 * buy.
 */
import type { JSX } from "preact";
import { type ListedSale, salesByItem } from "../model/sales.ts";
import type { ConsoleActions } from "./actions.ts";
import { formatInteger, plural } from "./format.ts";
import { type Item, unwrapReply, useAsyncData } from "./market-data.ts";

const refreshMs = 3_000;
const countedWaitingCustomersMax = 100;

interface QueuesProps {
  readonly actions: ConsoleActions;
  readonly item: Item;
  /**
   * All items that the screen has loaded. If `item` is a bundle, this list is used to find the products of its
   * components.
   */
  readonly items: readonly Item[];
}

async function describeQueues({ actions, item, items }: QueuesProps): Promise<string[]> {
  const [ofSales, ofList] = await Promise.all([
    actions.market("GET", "-/sales"),
    actions.market(
      "GET",
      `-/waiting-list?name=${encodeURIComponent(item.name)}&limit=${countedWaitingCustomersMax}`,
    ),
  ]);
  const sale = salesByItem(items, unwrapReply<readonly ListedSale[]>(ofSales)).get(item.name);
  const { length } = unwrapReply<readonly unknown[]>(ofList);
  const customers =
    length === countedWaitingCustomersMax
      ? `${formatInteger(length)} or more customers`
      : plural(length, "customer");
  return [
    sale &&
      `It is in the sale "${sale.name}", which is ${sale.status}. Buyers wait in its queue; orders of this console pass them.`,
    length > 0 &&
      `Its waiting list has ${customers}. Units that come back are offered to them, and then count as held.`,
  ].filter((text) => typeof text === "string");
}

/**
 * Shows whether the item is in a sale or has a waiting list. Failed requests are ignored, because the screen already
 * reports outages.
 */
export function QueuesNote(props: QueuesProps): JSX.Element | null {
  const { data = [] } = useAsyncData(props.item.name, () => describeQueues(props), refreshMs);
  return data.length === 0 ? null : <p class="hint">{data.join(" ")}</p>;
}
