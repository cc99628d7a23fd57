/**
 * The simulated buyers in one sale's waiting room. Most wait patiently. Others leave, miss their turn, or try to cheat,
 * for example by jumping the queue or by using a ticket twice.
 */

import { assert } from "../../../src/lib/assert.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { FinishHold } from "./checkout.ts";
import type { HoldOrOrder, Line, QueuePlace, UnitsRequest } from "./model-recording.ts";
import type { RegularCustomers } from "./regulars.ts";
import type { Storefront } from "./storefront.ts";

export interface SaleServices {
  readonly store: Storefront;
  readonly finishHold: FinishHold;
  readonly regulars: RegularCustomers;
}

/** How long an admitted buyer may buy, in seconds. This is the shortest period that a sale allows. */
export const admissionSeconds = 10;

const wantedItems = ["Sneaker-41", "Sneaker-42", "Pin", "Gift"] as const;
const behaviours = ["patient", "patient", "patient", "greedy", "greedy", "leaves", "sleeps"] as const;
const behaviourProbabilities = { oversized: 0.3, swap: 0.4, cancel: 0.3, list: 0.3 } as const;
/** After this many refusals an admitted buyer gives up. */
const purchaseAttemptsMax = 3;

/**
 * Queues for the sale, and tries to buy once admitted. Resolves to the last queue ticket that the waiting room gave
 * this buyer. `earlier` is the buyer's queue ticket from an earlier sale.
 */
export async function queueAndBuy(
  { store, finishHold, regulars }: SaleServices,
  sale: string,
  customer: string,
  earlier: string | undefined,
): Promise<string> {
  const { clients } = store;
  const { schedule, http } = clients;
  /** All tickets that the buyer has collected. */
  const tickets: string[] = [];

  async function awaitTurn(first: QueuePlace, temper: (typeof behaviours)[number]): Promise<QueuePlace> {
    let place = first;
    while (place.status === "waiting" || place.status === "missed") {
      if (temper === "leaves" && schedule.chance(0.3)) break;
      if (temper === "greedy" && schedule.chance(0.3)) await jumpQueue(place.ticket);
      await http.wait(1_000 * place.retryIn);
      place = await pollQueue(place.ticket);
    }
    return place;
  }

  async function jumpQueue(ticket: string): Promise<void> {
    await schedule.pick([
      () => pollQueue(undefined),
      () => tryToTakeUnit({ ticket }),
      () => tryToTakeUnit({}),
    ])();
  }

  async function buy(ticket: string): Promise<void> {
    await store.waitRandomTime(600);
    if (schedule.chance(behaviourProbabilities.oversized))
      await tryToTakeUnit(
        schedule.pick([
          { ticket, lines: [{ name: "Pin", quantity: 50 }] },
          { ticket, lines: [{ ...drawLine(), quantity: 2 }] },
          { ticket, customer: "friend" },
        ]),
      );
    for (let i = 0; i < purchaseAttemptsMax; i++) if (await tryToTakeUnit({ ticket })) return;
  }

  /**
   * Tries to get a unit in one of three ways: by an order, by a hold, or by holding socks (which need no ticket) and
   * then changing that hold to the wanted item. Resolves to whether it succeeded.
   */
  async function tryToTakeUnit(given: Partial<UnitsRequest>): Promise<boolean> {
    const claim = { customer, lines: [drawLine()], ...given };
    const how = schedule.pick(["order", "hold", "hold", "change"]);
    const socks = { customer: claim.customer, lines: [{ name: "Sock", quantity: 1 }] };
    let { data } = await store.orderOrHold(
      how === "change" ? socks : claim,
      how === "order" ? undefined : schedule.between(1, 3),
    );
    if (data !== undefined && how === "change") ({ data } = await store.changeHold(data, claim));
    if (data === undefined) return false;
    if (how === "hold" && schedule.chance(behaviourProbabilities.swap))
      data = (await store.changeHold(data, { ticket: claim.ticket, lines: [drawLine()] })).data ?? data;
    startCheckout(data);
    return true;
  }

  function startCheckout(purchase: HoldOrOrder): void {
    void store.runClient("checkout", async () => {
      const order = purchase.status === "filled" ? purchase : await finishHold(purchase);
      if (order !== undefined && schedule.chance(behaviourProbabilities.cancel))
        await store.cancelLater(order);
    });
  }

  function drawLine(): Line {
    return { name: schedule.pick(wantedItems), quantity: 1 };
  }

  async function pollQueue(ticket: string | undefined, port?: number): Promise<QueuePlace> {
    const body = { customer, ticket };
    const request = jsonRequest("POST", `/sales/${sale}/queue`, body);
    const call = await store.sendUntilAnswered("queue", { sale, ...body }, request, port);
    assert(
      call.data !== undefined,
      () => `the queue refused to give the buyer a ticket: ${JSON.stringify(call)}`,
    );
    if (!tickets.includes(call.data.ticket)) tickets.push(call.data.ticket);
    return call.data;
  }

  const temper = schedule.pick(behaviours);
  if (earlier !== undefined) await tryToTakeUnit({ ticket: earlier });
  let place = await pollQueue(earlier);
  if (temper === "greedy") await Promise.all(clients.ports.map((port) => pollQueue(undefined, port)));
  place = await awaitTurn(place, temper);
  if (temper === "sleeps" && place.status === "admitted" && !clients.isStopped) {
    // The end of the faults does not shorten this sleep, because few admissions can expire before it.
    await http.wait(schedule.between(900 * admissionSeconds, 1_600 * admissionSeconds));
    await tryToTakeUnit({ ticket: place.ticket });
    place = await awaitTurn(await pollQueue(place.ticket), temper);
  }
  if (place.status === "sold-out" && schedule.chance(behaviourProbabilities.list)) {
    const offer = await regulars.joinWaitingList(customer, drawLine());
    if (offer !== undefined) startCheckout(offer);
  }
  if (place.status !== "admitted" || temper === "leaves") return place.ticket;
  await buy(place.ticket);
  if (temper !== "greedy") return place.ticket;
  await tryToTakeUnit({ ticket: place.ticket });
  if (clients.isStopped) return place.ticket;
  const again = await awaitTurn(await pollQueue(undefined), "patient");
  if (again.status !== "admitted") return again.ticket;
  // Try to buy a second time with an old queue ticket from before the purchase. The sale has admitted that ticket's
  // rank too, but the attempt must fail.
  await tryToTakeUnit({ ticket: tickets[Math.floor(tickets.length / 3)] });
  await tryToTakeUnit({ ticket: again.ticket });
  return again.ticket;
}
