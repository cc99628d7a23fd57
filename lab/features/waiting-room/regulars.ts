/**
 * A few simulated customers who repeatedly try to buy scarce goods without a waiting-room ticket, and join the item's
 * waiting list when they are refused.
 */

import { jsonRequest } from "../../sim/market/writes.ts";
import type { Checkout } from "./checkout.ts";
import { demandOf } from "./model-goods.ts";
import type { Line, Purchase } from "./model-recording.ts";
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
const entryPolls = 3;
const writeOffChance = 0.15;

export class Regulars {
  readonly #store: Storefront;
  readonly #checkout: Checkout;

  constructor(store: Storefront, checkout: Checkout) {
    this.#store = store;
    this.#checkout = checkout;
  }

  /** Lets a customer shop. The order is cancelled later, so that the units come back. */
  async shop(name: string = this.#store.clients.schedule.pick(wantedItems)): Promise<void> {
    const store = this.#store;
    const { schedule } = store.clients;
    const customer = schedule.pick(customers);
    const line = { name, quantity: schedule.pick([1, 1, 2]) };
    const expiresIn = schedule.pick([undefined, ...holdDurations]);
    const { data } = await store.claim({ customer, lines: [line] }, expiresIn);
    const got = data ?? (await this.wait(customer, line));
    if (got !== undefined && schedule.chance(writeOffChance)) return this.#writeOff(got);
    const order = got?.status === "active" ? await this.#checkout.complete(got) : data;
    return order && store.cancelLater(order);
  }

  /** Writes off the units of a hold or an order as broken. The shop replaces them later, so that the goods do not run out. */
  async #writeOff({ id, number, lines }: Purchase): Promise<void> {
    const store = this.#store;
    const body = { restock: false };
    const { error } = await (number === undefined
      ? store.ask("other", {}, jsonRequest("DELETE", `/holds/${id}`, body))
      : store.ask("cancel", { number }, jsonRequest("POST", `/orders/${number}/cancel`, body)));
    if (error !== undefined) return;
    await store.pause(1_000);
    for (const [name, delta] of demandOf(lines))
      await store.ask("other", {}, jsonRequest("PATCH", store.clients.pathOf(name), { delta }));
  }

  /**
   * Joins the item's waiting list, and resolves to the offer if one comes soon. Otherwise the customer leaves the list,
   * or abandons the entry.
   */
  async wait(customer: string, line: Line): Promise<Purchase | undefined> {
    const store = this.#store;
    const { schedule } = store.clients;
    const asked = { ...line, customer };
    const body = { ...asked, expiresIn: schedule.pick(holdDurations) };
    const { data: entry } = await store.ask("join", asked, jsonRequest("POST", "/waiting-list", body));
    if (entry === undefined) return undefined;
    const url = `/waiting-list/${entry.id}`;
    for (let i = 0; i < entryPolls; i++) {
      await store.pause(2_000);
      const { data } = await store.ask("entry", {}, { method: "GET", url });
      if (data?.status !== "waiting") return data?.hold;
    }
    if (schedule.chance(0.3)) await store.ask("other", {}, jsonRequest("DELETE", url, {}));
    return undefined;
  }
}
