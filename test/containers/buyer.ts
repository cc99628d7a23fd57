/**
 * Acts as a shop's server: places orders one at a time over TLS, and retries each with the same idempotency key on the
 * hosts in turn until one answers.
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../lab/harness/wait.ts";
import { callOverHttps, type SecureAnswer } from "../processes/https.test-support.ts";
import { type Container, containerTimeoutMs } from "./container.ts";

export class Buyer {
  readonly #caCertificate: string;
  readonly #apiKeySecret: string;
  /** The id of the buyer's API key. */
  readonly keyId: number;
  /** How many orders were acknowledged. */
  placedOrders = 0;

  private constructor(ca: string, { id, secret }: { readonly id: number; readonly secret: string }) {
    this.#caCertificate = ca;
    this.#apiKeySecret = secret;
    this.keyId = id;
  }

  /** Creates an API key on `host`, and a buyer that uses it. `ca` is the hosts' TLS certificate. */
  static async withNewKey(host: Container, ca: string): Promise<Buyer> {
    const words = ["key", "add", "web", "--scope", "checkout", "--scope", "stock", "--json"];
    return new Buyer(ca, JSON.parse(await host.exec("bazaar", ...words)));
  }

  /**
   * Places one order. This is the only client, so a gap or a repeat in the order numbers means a lost or duplicated
   * order.
   */
  async placeOrder(hosts: readonly Container[]): Promise<void> {
    const key = randomUUID();
    const headers = { authorization: `Bearer ${this.#apiKeySecret}`, "idempotency-key": key };
    let attempt = this.placedOrders;
    const answered = async (): Promise<SecureAnswer | undefined> => {
      const host = hosts[attempt++ % hosts.length];
      const answer = host && (await this.#sendOrder(host, headers).catch(() => undefined));
      return (answer?.status ?? 500) < 500 ? answer : undefined;
    };
    const { status, body } = await eventually("an answer to an order", answered, containerTimeoutMs);
    assert.equal(status, 200, body);
    assert.equal(JSON.parse(body).data.number, this.placedOrders++);
  }

  /**
   * Keeps placing orders while `act` runs, then places one more on each host. `act` may replace elements of `hosts`.
   */
  async orderDuring(hosts: readonly Container[], act: () => Promise<void>): Promise<void> {
    let isActing = true;
    const ordering = async (): Promise<void> => {
      while (isActing) {
        await this.placeOrder(hosts);
        await sleep(100);
      }
    };
    const acting = act().finally(() => {
      isActing = false;
    });
    for (const result of await Promise.allSettled([acting, ordering()]))
      if (result.status === "rejected") throw result.reason;
    for (const host of hosts) await this.placeOrder([host]);
  }

  async orderStatusWithoutKey(host: Container): Promise<number | undefined> {
    return (await this.#sendOrder(host, {})).status;
  }

  #sendOrder({ port }: Container, headers: Readonly<Record<string, string>>): Promise<SecureAnswer> {
    // Alternate buy and sell orders, so that the stock never runs out.
    const body = JSON.stringify({
      name: "FishCo",
      quantity: 1,
      type: this.placedOrders % 2 === 0 ? "buy" : "sell",
    });
    return callOverHttps(`https://127.0.0.1:${port}/orders`, {
      ca: this.#caCertificate,
      headers: { "content-type": "application/json", ...headers },
      body,
    });
  }
}
