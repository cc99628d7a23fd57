/**
 * A few simulated customers who repeatedly try to buy scarce goods without a waiting-room ticket, and join the item's
 * waiting list when they are refused.
 */

import type { FinishHold } from "./checkout.ts";
import { unitsNeededPerItem } from "./model-goods.ts";
import type { HoldOrOrder, Line } from "./model-recording.ts";
import type { Storefront } from "./storefront.ts";

const customers = ["ann", "bob", "cy", "dee"] as const;
const wantedItems = [
  "Vinyl-red",
  "Vinyl-blue",
  "Vinyl-red",
  "Vinyl-blue",
  "Stall",
  "Stall",
  "Lodge",
  "Lodge",
  "Sneaker-41",
  "Gift",
] as const;
const holdDurations = [1, 2] as const;
/** How many times a customer polls their waiting-list entry for an offer. */
const waitingListPollCount = 3;
const writeOffChance = 0.15;

export type RegularCustomers = ReturnType<typeof createRegularCustomers>;

export function createRegularCustomers(store: Storefront, finishHold: FinishHold) {
  const { schedule } = store.clients;

  /** Writes off the units of a hold or an order as broken. The shop replaces them later, so that the goods do not run out. */
  async function writeOff({ id, number, lines }: HoldOrOrder): Promise<void> {
    const body = { restock: false };
    const { error } = await (number === undefined
      ? store.change("DELETE", `/holds/${id}`, body)
      : store.post("cancel", { number }, `/orders/${number}/cancel`, body));
    if (error !== undefined) return;
    await store.waitRandomTime(1_000);
    for (const [name, delta] of unitsNeededPerItem(lines))
      await store.change("PATCH", store.clients.itemPath(name), { delta });
  }

  /**
   * Joins the item's waiting list, and resolves to the offer if one comes soon. Otherwise the customer leaves the list,
   * or abandons the entry.
   */
  async function joinWaitingList(customer: string, line: Line): Promise<HoldOrOrder | undefined> {
    const asked = { ...line, customer };
    const body = { ...asked, expiresIn: schedule.pick(holdDurations) };
    const { data: entry } = await store.post("join", asked, "/waiting-list", body);
    if (entry === undefined) return undefined;
    const url = `/waiting-list/${entry.id}`;
    for (let i = 0; i < waitingListPollCount; i++) {
      await store.waitRandomTime(2_000);
      const { data } = await store.sendUntilAnswered("entry", {}, { method: "GET", url });
      if (data?.status !== "waiting") return data?.hold;
    }
    if (schedule.chance(0.3)) await store.change("DELETE", url);
    return undefined;
  }

  return {
    joinWaitingList,

    /**
     * Lets a random customer order or hold the item `name`, or join its waiting list. The resulting order is cancelled
     * later, so that the units return to the stock.
     */
    async shopOnce(name: string = store.clients.schedule.pick(wantedItems)): Promise<void> {
      const customer = schedule.pick(customers);
      const line = { name, quantity: schedule.pick([1, 1, 2]) };
      const expiresIn = schedule.pick([undefined, ...holdDurations]);
      const { data } = await store.orderOrHold({ customer, lines: [line] }, expiresIn);
      const got = data ?? (await joinWaitingList(customer, line));
      if (got !== undefined && schedule.chance(writeOffChance)) return writeOff(got);
      const order = got?.status === "active" ? await finishHold(got) : data;
      // A repeated request shows its hold as it is now, so the hold may have ended without an order.
      if (order?.number !== undefined) await store.cancelLater(order);
    },
  };
}
