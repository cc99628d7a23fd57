/** The operator of one webhook, who adds and moves it, and retries or skips its failing changes. */

import type { components } from "../../../src/client/api.generated.ts";
import { assert, present } from "../../../src/lib/assert.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { SentRequest, WebhookOptions, WebhookRecord } from "./model-record.ts";
import { missingChanges, wantedChanges } from "./model-sequences.ts";
import type { Receiver } from "./receiver.ts";
import { readChanges, requestJson, sendUntilAnswered } from "./requests.ts";
import type { WebhookSituation } from "./situations.ts";

type ListedWebhook = components["schemas"]["Webhook"];

const pauseMsMax = 2_000;
const pollMs = 500;
const moveChance = 0.06;

export function createOperator(
  { clients, reached }: SimulationContext<WebhookSituation>,
  receiver: Receiver,
  options: WebhookOptions,
) {
  const { schedule, http } = clients;
  const requests: SentRequest[] = [];
  /** What the operator still waits for. */
  let unfinished: string | undefined = "the operator waits for an answer";
  const skippedMs = new Map<string, number>();
  let id = 0;
  let moves = 0;

  function name(): string {
    return `webhook ${id} ${JSON.stringify(options)}`;
  }

  /** Has the requests that were sent until now. */
  function takeRecord(): WebhookRecord {
    const { acceptedMs, received } = receiver;
    return { id, options, requests: [...requests], acceptedMs, received, skippedMs };
  }

  function currentUrl(): string {
    return `${receiver.origin}/${moves}`;
  }

  async function read(): Promise<ListedWebhook> {
    const { data } = await requestJson<readonly ListedWebhook[]>(clients, {
      method: "GET",
      url: "/webhooks",
    });
    const webhook = present(
      data.find((each) => each.id === id),
      name(),
    );
    for (const { change } of webhook.failing ?? [])
      assert(!skippedMs.has(change), () => `${name()}: ${change} fails again after its skip`);
    return webhook;
  }

  async function resolve(action: "retry" | "skip", change: string): Promise<void> {
    const askedMs = schedule.now;
    const request = jsonRequest("POST", `/webhooks/${id}/${action}`, { change });
    if ((await sendUntilAnswered(clients, request, "change-not-failing")) === undefined) return;
    reached(action === "skip" ? "a failing change was skipped" : "a failing change was retried");
    if (action === "skip") skippedMs.set(change, askedMs);
  }

  async function move(): Promise<void> {
    const former = currentUrl();
    moves++;
    await requestJson(clients, jsonRequest("PATCH", `/webhooks/${id}`, { url: currentUrl() }));
    receiver.formerUrls.add(former);
    reached("a webhook was moved");
  }

  return {
    name,
    takeRecord,
    unfinished: () => unfinished,
    receiver,
    requests,

    /** Adds the webhook, and intervenes at random until the clients stop. */
    async run(): Promise<void> {
      const request = jsonRequest("POST", "/webhooks", { url: currentUrl(), ...options });
      id = (await requestJson<ListedWebhook>(clients, request)).data.id;
      while (!clients.isStopped) {
        const { failing = [] } = await read();
        if (schedule.chance(moveChance)) await move();
        else if (failing.length > 0 && schedule.chance(0.6))
          await resolve(schedule.pick(["retry", "skip"] as const), schedule.pick(failing).change);
        await http.wait(schedule.random() * pauseMsMax);
      }
    },

    /**
     * Resolves when the healthy receiver has everything, and the market says so. Refused changes are skipped only when
     * nothing else is missing, so the other sequences must pass them first.
     */
    async drain(): Promise<void> {
      const { refused } = receiver;
      const record = takeRecord();
      const feed = await readChanges(clients);
      const wanted = wantedChanges(record, feed);
      const last = feed.findLast(({ id }) => wanted.has(id))?.position ?? 0;
      for (;;) {
        const { failing = [], delivered } = await read();
        if (delivered >= last) break;
        const [missing] = missingChanges(record, wanted, refused);
        unfinished =
          missing === undefined
            ? `its progress stays at position ${delivered}, before ${last}`
            : `${missing} has not arrived, although it waits for no refused change`;
        const ids = failing
          .map(({ change }) => change)
          .filter((id) => missing === undefined || !refused.has(id));
        await Promise.all(ids.map((id) => resolve(refused.has(id) ? "skip" : "retry", id)));
        await http.wait(pollMs);
      }
      const [missed] = missingChanges(record, wanted);
      assert(missed === undefined, () => `${name()}: ${missed} counts as delivered, but never arrived`);
      unfinished = undefined;
    },
  };
}
