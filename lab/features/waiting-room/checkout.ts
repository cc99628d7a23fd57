/**
 * Simulates the checkout of a hold: it is released, left to expire, or paid, often after it has expired. The payment
 * provider's callbacks are repeated, each with a new idempotency key.
 */
import type { Scene } from "../../sim/market/simulated-feature.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Payment, Purchase } from "./model-recording.ts";
import type { Storefront } from "./storefront.ts";

/**
 * In the simulated runs with scarce goods, the market drops an ended hold from memory after this many ticks. A late
 * payment must then find the hold in the journal.
 */
export const endedHoldTicks = 1;
const forgottenAfterMs = 1_000 * (endedHoldTicks + 1);
/**
 * How long after a payment callback is sent the front-end has asked the leader for the hold, if the network has no
 * faults.
 */
const searchAfterMs = 0.7;

const delaysMs = [300, 300, 3_000, 6_000] as const;
const chances = {
  release: 0.3,
  payment: 0.7,
  wrong: 0.1,
  second: 0.15,
  stall: 0.2,
  otherValues: 0.3,
} as const;

export class Checkout {
  readonly #store: Storefront;
  readonly #scene: Pick<Scene<never>, "cluster" | "nemesis">;

  constructor(store: Storefront, scene: Pick<Scene<never>, "cluster" | "nemesis">) {
    this.#store = store;
    this.#scene = scene;
  }

  /**
   * Randomly releases the hold, pays for it, does both, or abandons it. Resolves to the resulting order, if there is
   * one.
   */
  async complete({ id: hold, version, totalMinor }: Purchase): Promise<Purchase | undefined> {
    const store = this.#store;
    const { schedule } = store.clients;
    if (schedule.chance(chances.release)) {
      await store.pause(800);
      await store.betweenReads(() => store.ask("other", {}, jsonRequest("DELETE", `/holds/${hold}`, {})));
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
        this.#pay(
          { ...each, reference: store.newName("payment") },
          each === right ? { totalMinor: totalMinor + 1 } : right,
        ),
      ),
    );
    return orders.find(Boolean);
  }

  /** Sends the payment's callbacks. Some repeated callbacks use `otherValues` instead of the payment's values. */
  async #pay(payment: Payment, otherValues: Partial<Payment>): Promise<Purchase | undefined> {
    const store = this.#store;
    const { schedule, ports } = store.clients;
    const delayMs = schedule.pick(delaysMs);
    await store.pause(delayMs);
    const port = schedule.pick(ports);
    const isStalled = delayMs > forgottenAfterMs && ports.length > 1 && schedule.chance(chances.stall);
    if (isStalled) this.#stall(port);
    const first = this.#callBack(payment, port);
    if (isStalled) await this.#callBack(payment, schedule.pick(ports.filter((other) => other !== port)));
    const repeat = async (): Promise<unknown> => {
      await store.pause(schedule.pick([5, 500, 2 * forgottenAfterMs]));
      const repeated = schedule.chance(chances.otherValues) ? { ...payment, ...otherValues } : payment;
      return this.#callBack(repeated, schedule.pick(ports));
    };
    await Promise.all(Array.from({ length: schedule.between(0, 2) }, repeat));
    return first;
  }

  /**
   * Cuts the link between the front-end at `port` and the leader, while that front-end searches a follower's journal
   * for the hold. The front-end's command then arrives only after the market has settled the hold for another callback,
   * and dropped it from memory again.
   */
  #stall(port: number): void {
    const { cluster, nemesis } = this.#scene;
    const { network, replicas } = cluster;
    nemesis.later(searchAfterMs, () => {
      for (const { leads, machine } of replicas) if (leads) network.cut(network.machineAt(port), machine);
      nemesis.later(1.5 * forgottenAfterMs, () => network.heal());
    });
  }

  async #callBack(payment: Payment, port: number): Promise<Purchase | undefined> {
    const { hold, ...body } = payment;
    const request = jsonRequest("POST", `/holds/${hold}/confirm`, { ...body, ifExpired: "retake" });
    return (await this.#store.ask("pay", payment, request, port)).data;
  }
}
