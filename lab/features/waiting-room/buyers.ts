/**
 * The simulated buyers in one sale's waiting room. Most wait patiently. Others leave, miss their turn, or try to cheat,
 * for example by jumping the queue or by using a ticket twice.
 */
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Checkout } from "./checkout.ts";
import type { HoldOrOrder, Line, QueuePlace, UnitsRequest } from "./model-recording.ts";
import type { RegularCustomers } from "./regulars.ts";
import type { Storefront } from "./storefront.ts";

export interface SaleServices {
  readonly store: Storefront;
  readonly checkout: Checkout;
  readonly regulars: RegularCustomers;
}

/** How long an admitted buyer may buy, in seconds. This is the shortest period that a sale allows. */
export const admissionSeconds = 10;

const wantedItems = ["Sneaker-41", "Sneaker-42", "Pin", "Gift"] as const;
const behaviours = ["patient", "patient", "patient", "greedy", "greedy", "leaves", "sleeps"] as const;
const behaviourProbabilities = { oversized: 0.3, swap: 0.4, cancel: 0.3, list: 0.3 } as const;
/** After this many refusals an admitted buyer gives up. */
const purchaseAttemptsMax = 3;

export class Buyer {
  readonly #services: SaleServices;
  readonly #storefront: Storefront;
  readonly #sale: string;
  readonly #customer: string;
  /** All tickets that the buyer has collected. */
  readonly #tickets: string[] = [];

  constructor(shop: SaleServices, sale: string, customer: string) {
    this.#services = shop;
    this.#storefront = shop.store;
    this.#sale = sale;
    this.#customer = customer;
  }

  /**
   * Queues for the sale, and tries to buy once admitted. Resolves to the last queue ticket that the waiting room gave
   * this buyer. `earlier` is the buyer's queue ticket from an earlier sale.
   */
  async queueAndBuy(earlier: string | undefined): Promise<string> {
    const { clients } = this.#storefront;
    const temper = clients.schedule.pick(behaviours);
    if (earlier !== undefined) await this.#tryToTakeUnit({ ticket: earlier });
    let place = await this.#pollQueue(earlier);
    if (temper === "greedy") await Promise.all(clients.ports.map((port) => this.#pollQueue(undefined, port)));
    place = await this.#awaitTurn(place, temper);
    if (temper === "sleeps" && place.status === "admitted") {
      await this.#storefront.waitRandomTime(1_200 * admissionSeconds, 900 * admissionSeconds);
      await this.#tryToTakeUnit({ ticket: place.ticket });
      place = await this.#awaitTurn(await this.#pollQueue(place.ticket), temper);
    }
    if (place.status === "sold-out" && clients.schedule.chance(behaviourProbabilities.list)) {
      const offer = await this.#services.regulars.joinWaitingList(this.#customer, this.#drawLine());
      if (offer !== undefined) this.#startCheckout(offer);
    }
    if (place.status !== "admitted" || temper === "leaves") return place.ticket;
    await this.#buy(place.ticket);
    if (temper !== "greedy") return place.ticket;
    await this.#tryToTakeUnit({ ticket: place.ticket });
    if (clients.isStopped) return place.ticket;
    const again = await this.#awaitTurn(await this.#pollQueue(undefined), "patient");
    if (again.status !== "admitted") return again.ticket;
    // Try to buy a second time with an old queue ticket from before the purchase. The sale has admitted that ticket's
    // rank too, but the attempt must fail.
    await this.#tryToTakeUnit({ ticket: this.#tickets[Math.floor(this.#tickets.length / 3)] });
    await this.#tryToTakeUnit({ ticket: again.ticket });
    return again.ticket;
  }

  async #awaitTurn(first: QueuePlace, temper: (typeof behaviours)[number]): Promise<QueuePlace> {
    const { http, schedule } = this.#storefront.clients;
    let place = first;
    while (place.status === "waiting" || place.status === "missed") {
      if (temper === "leaves" && schedule.chance(0.3)) break;
      if (temper === "greedy" && schedule.chance(0.3)) await this.#jumpQueue(place.ticket);
      await http.wait(1_000 * place.retryIn);
      place = await this.#pollQueue(place.ticket);
    }
    return place;
  }

  async #jumpQueue(ticket: string): Promise<void> {
    const { schedule } = this.#storefront.clients;
    await schedule.pick([
      () => this.#pollQueue(undefined),
      () => this.#tryToTakeUnit({ ticket }),
      () => this.#tryToTakeUnit({}),
    ])();
  }

  async #buy(ticket: string): Promise<void> {
    const store = this.#storefront;
    const { schedule } = store.clients;
    await store.waitRandomTime(600);
    if (schedule.chance(behaviourProbabilities.oversized))
      await this.#tryToTakeUnit(
        schedule.pick([
          { ticket, lines: [{ name: "Pin", quantity: 50 }] },
          { ticket, lines: [{ ...this.#drawLine(), quantity: 2 }] },
          { ticket, customer: "friend" },
        ]),
      );
    for (let i = 0; i < purchaseAttemptsMax; i++) if (await this.#tryToTakeUnit({ ticket })) return;
  }

  /**
   * Tries to get a unit in one of three ways: by an order, by a hold, or by holding socks (which need no ticket) and
   * then changing that hold to the wanted item. Resolves to whether it succeeded.
   */
  async #tryToTakeUnit(given: Partial<UnitsRequest>): Promise<boolean> {
    const store = this.#storefront;
    const { schedule } = store.clients;
    const claim = { customer: this.#customer, lines: [this.#drawLine()], ...given };
    const how = schedule.pick(["order", "hold", "hold", "change"]);
    const socks = { customer: claim.customer, lines: [{ name: "Sock", quantity: 1 }] };
    let { data } = await store.orderOrHold(
      how === "change" ? socks : claim,
      how === "order" ? undefined : schedule.between(1, 3),
    );
    if (data !== undefined && how === "change") ({ data } = await store.changeHold(data, claim));
    if (data === undefined) return false;
    if (how === "hold" && schedule.chance(behaviourProbabilities.swap))
      data = (await store.changeHold(data, { ticket: claim.ticket, lines: [this.#drawLine()] })).data ?? data;
    this.#startCheckout(data);
    return true;
  }

  #startCheckout(purchase: HoldOrOrder): void {
    const { store, checkout } = this.#services;
    void store.runClient("checkout", async () => {
      const order = purchase.status === "filled" ? purchase : await checkout.finishHold(purchase);
      if (order !== undefined && store.clients.schedule.chance(behaviourProbabilities.cancel))
        await store.cancelLater(order);
    });
  }

  #drawLine(): Line {
    return { name: this.#storefront.clients.schedule.pick(wantedItems), quantity: 1 };
  }

  async #pollQueue(ticket: string | undefined, port?: number): Promise<QueuePlace> {
    const body = { customer: this.#customer, ticket };
    const request = jsonRequest("POST", `/sales/${this.#sale}/queue`, body);
    const call = await this.#storefront.sendUntilAnswered(
      "queue",
      { sale: this.#sale, ...body },
      request,
      port,
    );
    if (call.data === undefined)
      throw new Error(
        `expected the sale's queue to give the buyer a ticket, but the request was refused: ${JSON.stringify(call)}`,
      );
    if (!this.#tickets.includes(call.data.ticket)) this.#tickets.push(call.data.ticket);
    return call.data;
  }
}
