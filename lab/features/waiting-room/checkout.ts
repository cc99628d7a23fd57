/**
 * Simulates the checkout of a hold: it is released, left to expire, or paid, often after it has expired. The payment
 * provider's callbacks are repeated, each with a new idempotency key.
 */
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { HoldOrOrder, PaymentCallback } from "./model-recording.ts";
import type { Storefront } from "./storefront.ts";

/**
 * In simulated runs with scarce goods, the market drops an ended hold from memory after only this many ticks. This
 * forces late payments to look the hold up in the on-disk journal.
 */
export const endedHoldTicks = 1;
const endedHoldRetentionMs = 1_000 * (endedHoldTicks + 1);
/**
 * The time from sending a payment callback until the front-end begins to search the journal for the hold, on a network
 * without faults. By then the front-end has already asked the leader for the hold.
 */
const journalSearchStartMs = 0.7;

const paymentDelaysMs = [300, 300, 3_000, 6_000] as const;
const chances = {
  release: 0.3,
  payment: 0.7,
  wrong: 0.1,
  second: 0.15,
  stall: 0.2,
  otherValues: 0.3,
} as const;

export type FinishHold = ReturnType<typeof createCheckout>;

export function createCheckout(
  store: Storefront,
  { cluster, nemesis }: Pick<SimulationContext<never>, "cluster" | "nemesis">,
) {
  const { schedule, ports } = store.clients;

  /**
   * Simulates the payment provider: sends the callback for `payment`, and sometimes repeats it. Some of the repeats are
   * altered with the fields in `otherValues`.
   */
  async function pay(
    payment: PaymentCallback,
    otherValues: Partial<PaymentCallback>,
  ): Promise<HoldOrOrder | undefined> {
    const delayMs = schedule.pick(paymentDelaysMs);
    await store.waitRandomTime(delayMs);
    const port = schedule.pick(ports);
    const isStalled = delayMs > endedHoldRetentionMs && ports.length > 1 && schedule.chance(chances.stall);
    if (isStalled) stallFrontend(port);
    const first = sendPaymentCallback(payment, port);
    if (isStalled) await sendPaymentCallback(payment, schedule.pick(ports.filter((other) => other !== port)));
    const repeat = async (): Promise<unknown> => {
      await store.waitRandomTime(schedule.pick([5, 500, 2 * endedHoldRetentionMs]));
      const repeated = schedule.chance(chances.otherValues) ? { ...payment, ...otherValues } : payment;
      return sendPaymentCallback(repeated, schedule.pick(ports));
    };
    await Promise.all(Array.from({ length: schedule.between(0, 2) }, repeat));
    return first;
  }

  /**
   * Provokes a race between two payment callbacks for one hold. It cuts the link between the front-end at `port` and
   * the leader, while that front-end looks the hold up in a follower's journal. Before the front-end's command arrives,
   * the market settles the hold for the other callback, and drops it from memory again.
   */
  function stallFrontend(port: number): void {
    const { network, replicas } = cluster;
    nemesis.later(journalSearchStartMs, () => {
      for (const { leads, machine } of replicas) if (leads) network.cut(network.machineAt(port), machine);
      nemesis.later(1.5 * endedHoldRetentionMs, () => network.heal());
    });
  }

  async function sendPaymentCallback(
    payment: PaymentCallback,
    port: number,
  ): Promise<HoldOrOrder | undefined> {
    const { hold, ...body } = payment;
    const request = jsonRequest("POST", `/holds/${hold}/confirm`, { ...body, ifExpired: "retake" });
    return (await store.sendUntilAnswered("pay", payment, request, port)).data;
  }

  /**
   * Randomly releases the hold, pays for it, does both, or abandons it. Resolves to the resulting order, if there is
   * one.
   */
  return async function finishHold({
    id: hold,
    version,
    totalMinor,
  }: HoldOrOrder): Promise<HoldOrOrder | undefined> {
    if (schedule.chance(chances.release)) {
      await store.waitRandomTime(800);
      await store.withCacheProbes(() => store.change("DELETE", `/holds/${hold}`));
    }
    if (!schedule.chance(chances.payment)) return undefined;
    const right = { hold, version, totalMinor };
    const payments = [right];
    if (schedule.chance(chances.second)) payments.push(right);
    if (schedule.chance(chances.wrong))
      payments.push({
        ...right,
        ...schedule.pick([{ version: 3 - version }, { totalMinor: totalMinor + 1 }]),
      });
    const orders = await Promise.all(
      payments.map((each) =>
        pay(
          { ...each, reference: store.newName("payment") },
          each === right ? { totalMinor: totalMinor + 1 } : right,
        ),
      ),
    );
    return orders.find(Boolean);
  };
}
