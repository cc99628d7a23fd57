/** What becomes of a simulated hold: it is released, left to expire, or paid, often too late. Callbacks are repeated, each under a new key. */
import type { Scene } from "../../sim/market/simulated-feature.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Payment, Purchase } from "./model-recording.ts";
import type { Storefront } from "./storefront.ts";

/** In these histories the market forgets an ended hold after this many ticks, and must then find it in the journal. */
export const endedHoldTicks = 1;
const forgottenAfterMs = 1_000 * (endedHoldTicks + 1);
/** After this time a front-end has asked the leader for the hold of a callback, on an undisturbed network. */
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

  /** Resolves with the hold's order, if it becomes one. */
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
   * Cuts the front-end's link to the leader while it searches a follower's journal. Its command then arrives after the
   * market has settled the hold for another callback, and forgotten it again.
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
