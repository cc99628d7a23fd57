/**
 * Runs with webhooks (seeds.ts) have a strict one and two concurrent ones. The front-ends deliver the changes of all
 * clients to them with the production code. After the faults, everything must arrive, and all requests are judged.
 *
 * The feature's own tests cover what is not simulated: signatures, addresses, the status 410, restores, waiting lists,
 * 1,000 pending changes, and the limit of three days.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import type { Machine } from "../../sim/machines/machine.ts";
import type { Participant, Simulation, SimulationContext } from "../../sim/market/simulated-feature.ts";
import { webhookRequestWatchers } from "../../sim/modules/receiver-pool.ts";
import { operatorToken } from "../waiting-room/storefront.ts";
import { cancel, checkOut, erase, findErasedDebt, pennant } from "./customers.ts";
import { findDeliveryViolation } from "./model-deliveries.ts";
import type { SentRequest, WebhookOptions } from "./model-record.ts";
import { createOperator } from "./operator.ts";
import { createReceiver } from "./receiver.ts";
import { readChanges } from "./requests.ts";
import { hasWebhooks } from "./seeds.ts";
import { situations, type WebhookSituation } from "./situations.ts";

/** Claims expire sooner than in production, so that front-ends take over from each other within a run. */
const webhookClaimTicks = 6;
const senderPauseMs = 9_000;
const senderFaultChance = 0.003;
const firstReceiverPort = 9_000;
const customerPauseMsMax = 1_500;
const erasureChance = 0.7;
/** Most orders are cancelled, so that the stock lasts. */
const cancellationChance = 0.8;
/** How often an erasure begins while the cancellation is on its way. */
const raceChance = 0.3;

const filters: readonly WebhookOptions[] = [
  { types: ["order.placed"] },
  // Only unwanted changes link this hold to its order.
  { types: ["hold.made", "order.cancelled", "order.changed"] },
  { excludeTypes: ["hold.ended", "item.changed"] },
  { types: ["hold.made", "hold.ended", "order.placed"], excludeTypes: ["customer.erased"] },
];

export const simulation: Simulation = {
  // `join` declares the situations, because other ranges of seeds cannot reach them.
  situations: [],
  items: (seed) => (hasWebhooks(seed) ? [pennant] : []),
  rules: (seed) => (hasWebhooks(seed) ? { webhookClaimTicks } : {}),
  frontendSettings: (seed) =>
    hasWebhooks(seed) ? { localToken: operatorToken, allowsPrivateWebhooks: true } : {},
  join: (context) =>
    hasWebhooks(context.seed)
      ? joinWithWebhooks({ ...context, reached: context.cluster.coverage.declare(situations) })
      : {},
};

function joinWithWebhooks(context: SimulationContext<WebhookSituation>): Participant {
  const { clients, nemesis, reached } = context;
  const { schedule, http } = clients;
  const operators = [
    schedule.chance(0.5) ? {} : schedule.pick(filters),
    { concurrency: schedule.pick([4, 64]) },
    { concurrency: schedule.pick([1, 2, 16]), ...schedule.pick(filters) },
  ].map((options, i) => createOperator(context, createReceiver(context, firstReceiverPort + i), options));
  const erasedMs = new Map<string, number>();
  /** The orders of the customers who were erased by force. */
  const forced = new Set<number | undefined>();
  let customerCount = 0;
  webhookRequestWatchers.set(schedule, onRequest);

  async function runCustomers(): Promise<void> {
    while (!clients.isStopped) {
      const customer = `erasable-${++customerCount}`;
      const order = await checkOut(clients, customer);
      const isCancelled = order !== undefined && schedule.chance(cancellationChance);
      const cancellation = isCancelled && cancel(clients, order);
      const isErased = schedule.chance(erasureChance);
      if (!isErased || !schedule.chance(raceChance)) {
        await cancellation;
        await http.wait(schedule.random() * customerPauseMsMax);
      }
      if (!isErased) continue;
      const [isAccepted] = await Promise.all([erase(clients, customer, false), cancellation]);
      if (!isAccepted) {
        assert(isCancelled, () => `the erasure of ${customer} was refused, although nothing was due`);
        reached("an erasure was refused for a refund");
        forced.add(order);
        await erase(clients, customer, true);
      }
      erasedMs.set(customer, schedule.now);
      reached("a customer was erased beside webhooks");
    }
  }

  function onRequest(machine: Machine, url: string, body: string): () => void {
    const { name, generation } = machine;
    const { requests } = present(
      operators.find(({ receiver }) => url.startsWith(receiver.origin)),
      `a receiver at ${url}`,
    );
    if (requests.at(-1)?.sender.startsWith(name) === false) reached("another front-end took over a webhook");
    const request: SentRequest = {
      sender: `${name}/${generation}`,
      body,
      change: JSON.parse(body).data,
      sentMs: schedule.now,
      endedMs: Number.POSITIVE_INFINITY,
    };
    requests.push(request);
    schedule.trace(() => `${name} sends ${request.change.id} to ${url}`);
    if (schedule.chance(senderFaultChance))
      nemesis.later(0, () =>
        schedule.chance(0.5) ? nemesis.kill(machine) : nemesis.pause(machine, senderPauseMs),
      );
    return () => {
      request.endedMs = schedule.now;
    };
  }

  return {
    ownItems: [pennant.name],
    slowsShoppers: 3,
    start(): void {
      const customers = [runCustomers(), runCustomers()];
      for (const operator of operators)
        void Promise.all([...customers, operator.receiver.run(), operator.run()]).then(() =>
          operator.drain(),
        );
    },

    unfinished(): string | undefined {
      const operator = operators.find(({ unfinished }) => unfinished() !== undefined);
      return operator && `${operator.name()}: ${operator.unfinished()}`;
    },

    async readEverything(): Promise<void> {
      // Holds may still expire, so the feed is read after the last request that is judged.
      const webhooks = operators.map(({ name, takeRecord }) => ({ name: name(), record: takeRecord() }));
      const feed = await readChanges(clients);
      const debt = findErasedDebt(feed, forced);
      assert(debt === undefined, () => `order ${debt} was erased without force, although its refund was due`);
      for (const { name, record } of webhooks) {
        const violation = findDeliveryViolation(record, feed, erasedMs);
        assert(violation === undefined, () => `${name}: ${violation}`);
      }
    },
  };
}
