/** A shop's server: places one order after the other over TLS, and repeats each under its key until some host answers it. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../lab/harness/wait.ts";
import { callSecurely, type SecureAnswer } from "../processes/https.test-support.ts";
import { type Container, withinMs } from "./container.ts";

export class Buyer {
  readonly #ca: string;
  readonly #secret: string;
  /** The id of the buyer's API key. */
  readonly keyId: number;
  /** How many orders were acknowledged. */
  placed = 0;

  private constructor(ca: string, { id, secret }: { readonly id: number; readonly secret: string }) {
    this.#ca = ca;
    this.#secret = secret;
    this.keyId = id;
  }

  /** `ca`: the hosts' certificate. */
  static async withNewKey(host: Container, ca: string): Promise<Buyer> {
    const words = ["key", "add", "web", "--scope", "checkout", "--scope", "stock", "--json"];
    return new Buyer(ca, JSON.parse(await host.exec("bazaar", ...words)));
  }

  /** Nobody else orders, so any other number than the next means that an order was lost or placed twice. */
  async order(hosts: readonly Container[]): Promise<void> {
    const key = randomUUID();
    const headers = { authorization: `Bearer ${this.#secret}`, "idempotency-key": key };
    let attempt = this.placed;
    const answered = async (): Promise<SecureAnswer | undefined> => {
      const host = hosts[attempt++ % hosts.length];
      const answer = host && (await this.#send(host, headers).catch(() => undefined));
      return (answer?.status ?? 500) < 500 ? answer : undefined;
    };
    const { status, body } = await eventually("an answer to an order", answered, withinMs);
    assert.equal(status, 200, body);
    assert.equal(JSON.parse(body).data.number, this.placed++);
  }

  /** Places orders before, during and after `act`, which may replace elements of `hosts`. */
  async orderDuring(hosts: readonly Container[], act: () => Promise<void>): Promise<void> {
    let isActing = true;
    const ordering = async (): Promise<void> => {
      while (isActing) {
        await this.order(hosts);
        await sleep(100);
      }
    };
    const acting = act().finally(() => {
      isActing = false;
    });
    for (const result of await Promise.allSettled([acting, ordering()]))
      if (result.status === "rejected") throw result.reason;
    for (const host of hosts) await this.order([host]);
  }

  async statusForStranger(host: Container): Promise<number | undefined> {
    return (await this.#send(host, {})).status;
  }

  #send({ port }: Container, headers: Readonly<Record<string, string>>): Promise<SecureAnswer> {
    // Buys and sells in turn, so that the stock lasts.
    const body = JSON.stringify({
      name: "FishCo",
      quantity: 1,
      type: this.placed % 2 === 0 ? "buy" : "sell",
    });
    return callSecurely(`https://127.0.0.1:${port}/orders`, {
      ca: this.#ca,
      headers: { "content-type": "application/json", ...headers },
      body,
    });
  }
}
