/** The programs around a shop: a reader of the feed, a webhook's receiver, and somebody whose key was revoked. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { type DisposableHosts, recoveryTimeoutMs } from "../../processes/disposable-hosts.test-support.ts";
import { registerCleanup } from "../../processes/market.test-support.ts";

export class Clients {
  readonly #t: TestContext;
  readonly #hosts: DisposableHosts;
  /** The references of the orders that the reader and the receiver have seen. */
  readonly #read = new Set<string>();
  readonly #received = new Set<string>();
  #cursor = "0";
  #key: Readonly<Record<string, unknown>> = {};

  constructor(t: TestContext, hosts: DisposableHosts) {
    [this.#t, this.#hosts] = [t, hosts];
  }

  /** Adds the webhook to a new market. */
  async subscribe(): Promise<void> {
    const receiver = createServer((request, response) => {
      const record = (body: string): void => {
        this.#received.add(JSON.parse(body).data.order?.reference);
        response.writeHead(204).end();
      };
      text(request).then(record, () => response.destroy());
    }).listen(0, "127.0.0.1");
    registerCleanup(this.#t, () => receiver.close().closeAllConnections());
    await once(receiver, "listening");
    const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
    dataOf(await this.#hosts.ask("/webhooks", { body: { url }, key: randomUUID() }));
  }

  async issueKey(): Promise<void> {
    const name = randomUUID();
    this.#key = dataOf(await this.#hosts.ask("/keys", { body: { name, scopes: ["admin"] }, key: name }));
    assert.equal(await this.#tryKey(), 200);
  }

  async revokeKey(): Promise<void> {
    dataOf(await this.#hosts.ask(`/keys/${this.#key.id}`, { method: "DELETE", key: randomUUID() }));
  }

  async assertKeyRefused(): Promise<void> {
    assert.equal(await this.#tryKey(), 401, "the revoked key");
  }

  /** Resumes all keys and webhooks, as an operator does who remembers no revocation. */
  async resumeAll(): Promise<void> {
    for (const path of ["/keys", "/webhooks"])
      for (const { id } of JSON.parse((await this.#hosts.ask(path)).body).data)
        await this.#hosts.ask(`${path}/${id}/resume`, { method: "POST" });
  }

  /** Reads to the feed's end. After a 410, it continues where the error says. */
  async readFeed(): Promise<void> {
    for (let isAtEnd = false; !isAtEnd;) {
      const { status, body } = await this.#hosts.ask(`/changes?after=${this.#cursor}`);
      assert.ok(status === 200 || status === 410, body);
      const { data = [], error, next = error.next } = JSON.parse(body);
      for (const { order } of data) this.#read.add(order?.reference);
      isAtEnd = next === this.#cursor;
      this.#cursor = next;
    }
  }

  rewindFeed(): void {
    this.#cursor = "0";
  }

  async assertReachedBy(reference: string): Promise<void> {
    await this.readFeed();
    assert.ok(this.#read.has(reference), `the feed's reader missed ${reference}`);
    await eventually(`the delivery of ${reference}`, () => this.#received.has(reference), recoveryTimeoutMs);
  }

  async #tryKey(): Promise<number> {
    return (await this.#hosts.ask("/orders", { token: String(this.#key.secret) })).status;
  }
}
