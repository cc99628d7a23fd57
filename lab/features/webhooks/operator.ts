/** The operator of one webhook, who adds and moves it, and retries or skips its failing changes. */
import { assert, present } from "../../../src/lib/assert.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { SentRequest, WebhookOptions, WebhookRecord } from "./model-record.ts";
import { missingChanges, wantedChanges } from "./model-sequences.ts";
import type { Receiver } from "./receiver.ts";
import { readFeed, requestJson, sendUntilAnswered } from "./requests.ts";
import type { WebhookSituation } from "./situations.ts";

interface ListedWebhook {
  readonly id: number;
  readonly delivered: number;
  readonly failing?: readonly { readonly change: string }[];
}

const pauseMsMax = 2_000;
const pollMs = 500;
const moveChance = 0.06;

export class Operator {
  readonly requests: SentRequest[] = [];
  readonly receiver: Receiver;
  /** What the operator still waits for. */
  unfinished: string | undefined = "the operator waits for an answer";
  readonly #context: SimulationContext<WebhookSituation>;
  readonly #options: WebhookOptions;
  readonly #skippedMs = new Map<string, number>();
  #id = 0;
  #moves = 0;

  constructor(context: SimulationContext<WebhookSituation>, receiver: Receiver, options: WebhookOptions) {
    this.#context = context;
    this.receiver = receiver;
    this.#options = options;
  }

  get name(): string {
    return `webhook ${this.#id} ${JSON.stringify(this.#options)}`;
  }

  /** Has the requests that were sent until now. */
  get record(): WebhookRecord {
    const { acceptedMs, received } = this.receiver;
    const requests = [...this.requests];
    return {
      id: this.#id,
      options: this.#options,
      requests,
      acceptedMs,
      received,
      skippedMs: this.#skippedMs,
    };
  }

  get #url(): string {
    return `${this.receiver.origin}/${this.#moves}`;
  }

  /** Adds the webhook, and intervenes at random until the clients stop. */
  async run(): Promise<void> {
    const { clients } = this.#context;
    const { schedule, http } = clients;
    const request = jsonRequest("POST", "/webhooks", { url: this.#url, ...this.#options });
    this.#id = (await requestJson<ListedWebhook>(clients, request)).data.id;
    while (!clients.isStopped) {
      const { failing = [] } = await this.#read();
      if (schedule.chance(moveChance)) await this.#move();
      else if (failing.length > 0 && schedule.chance(0.6))
        await this.#resolve(schedule.pick(["retry", "skip"] as const), schedule.pick(failing).change);
      await http.wait(schedule.random() * pauseMsMax);
    }
  }

  /**
   * Resolves when the healthy receiver has everything, and the market says so. Refused changes are skipped only when
   * nothing else is missing, so the other sequences must pass them first.
   */
  async drain(): Promise<void> {
    const { clients } = this.#context;
    const { refused } = this.receiver;
    const { record } = this;
    const feed = await readFeed(clients);
    const wanted = wantedChanges(record, feed);
    const last = feed.findLast(({ id }) => wanted.has(id))?.position ?? 0;
    for (;;) {
      const { failing = [], delivered } = await this.#read();
      if (delivered >= last) break;
      const [missing] = missingChanges(record, wanted, refused);
      this.unfinished =
        missing === undefined
          ? `its progress stays at position ${delivered}, before ${last}`
          : `${missing} has not arrived, although it waits for no refused change`;
      const ids = failing
        .map(({ change }) => change)
        .filter((id) => missing === undefined || !refused.has(id));
      await Promise.all(ids.map((id) => this.#resolve(refused.has(id) ? "skip" : "retry", id)));
      await clients.http.wait(pollMs);
    }
    const [missed] = missingChanges(record, wanted);
    assert(missed === undefined, () => `${this.name}: ${missed} counts as delivered, but never arrived`);
    this.unfinished = undefined;
  }

  async #read(): Promise<ListedWebhook> {
    const { data } = await requestJson<readonly ListedWebhook[]>(this.#context.clients, {
      method: "GET",
      url: "/webhooks",
    });
    const webhook = present(
      data.find(({ id }) => id === this.#id),
      this.name,
    );
    for (const { change } of webhook.failing ?? [])
      assert(!this.#skippedMs.has(change), () => `${this.name}: ${change} fails again after its skip`);
    return webhook;
  }

  async #resolve(action: "retry" | "skip", change: string): Promise<void> {
    const { clients, reached } = this.#context;
    const askedMs = clients.schedule.now;
    const request = jsonRequest("POST", `/webhooks/${this.#id}/${action}`, { change });
    if ((await sendUntilAnswered(clients, request, "change-not-failing")) === undefined) return;
    reached(action === "skip" ? "a failing change was skipped" : "a failing change was retried");
    if (action === "skip") this.#skippedMs.set(change, askedMs);
  }

  async #move(): Promise<void> {
    const { clients, reached } = this.#context;
    const former = this.#url;
    this.#moves++;
    await requestJson(clients, jsonRequest("PATCH", `/webhooks/${this.#id}`, { url: this.#url }));
    this.receiver.formerUrls.add(former);
    reached("a webhook was moved");
  }
}
