/**
 * Generates load at several front-ends until it is stopped. There are four kinds of client:
 * - *Writers* place orders of one or more items, and cancel some of them. They read a cancelled order at every
 *   front-end, and sometimes read their order or item at another front-end.
 * - *Readers* read hot and cold items, lists and orders, first at one front-end and then at another.
 * - *Cross readers* look for disagreement between front-ends. They poll one front-end until an item changes or the next
 *   order appears. Then they at once read that order, or that item and a list with it, at another front-end.
 * - *Pipelined readers* send reads without waiting for answers, to catch stale reads from a front-end that was paused
 *   (pipelined-reader.ts).
 */
import { setTimeout as sleep } from "node:timers/promises";
import { monotonicNs } from "../../src/client/clock.ts";
import { present } from "../../src/lib/assert.ts";
import { integerBetween, pick, type Random, seededRandom } from "../../src/lib/random.ts";
import { ClientGroup } from "../shopper/client-group.ts";
import { createPacer } from "../shopper/pacer.ts";
import type { Endpoint, OperationRecorder, PlacedOrder } from "./operation-recorder.ts";
import { startPipelinedReader } from "./pipelined-reader.ts";
import { hotItems, itemNames, topicOf, topics } from "./test-market.ts";

export interface LoadOptions {
  /** `writers`, `readers` and `crossReaders` are the numbers of clients of each kind per front-end. */
  readonly writers: number;
  readonly readers: number;
  readonly crossReaders: number;
  /** Orders per second over all writers. If `undefined`, they order as fast as they get answers. */
  readonly rate?: number;
  /** Iterations per second over all readers; each iteration reads at two front-ends. */
  readonly readRate?: number;
  /** The interval between the reads of each client that uses HTTP pipelining. With 0, no such clients are started. */
  readonly pipelinedEveryMs: number;
  /** Seeds every random choice; 0 if not given. */
  readonly seed?: number;
}

const clientIdsPerKind = 1_000;
/** How many clients send pipelined reads to each front-end. */
const pipelinedReadersPerEndpoint = 3;
const pipelinedListShare = 0.05;
/**
 * How long a cross reader polls the first front-end for a change before it gives up. `crossReadPollMs` is the polling
 * interval.
 */
const crossReadTimeoutNs = 2e9;
const crossReadPollMs = 2;
const hotItemProbability = 0.7;
/** After each line of a random order, the probability that another line follows. */
const extraLineProbability = 0.15;
const cancelProbability = 0.2;
/**
 * The share of cancellations that take the order just placed. The others take an older order, which a replica that has
 * fallen behind still has as active.
 */
const newestOrderShare = 0.3;
const cancellableOrdersMax = 1_000;
const finalQueryClientCount = 32;

/** A client that repeats one step until the load stops. */
interface LoadClient {
  readonly client: number;
  readonly endpoint: Endpoint;
  readonly random: Random;
}

export type LoadGenerator = ReturnType<typeof startLoad>;

export function startLoad(recorder: OperationRecorder, options: LoadOptions) {
  const { writers, readers, crossReaders, rate, readRate, pipelinedEveryMs, seed = 0 } = options;
  const { endpoints } = recorder;
  /** The first unexpected error of any client stops the load, and `waitForOrders` and `stop` rethrow it. */
  const group = new ClientGroup();
  const cancellableOrders: PlacedOrder[] = [];
  /** `crossReads` counts the changes that were first seen at one front-end and then immediately read at another. */
  const counts = { crossReads: 0, pipelinedReads: 0 };
  startLoops(0, writers, rate, runWriterStep);
  startLoops(1, readers, readRate, runReaderStep);
  startLoops(2, crossReaders, undefined, crossRead);
  if (pipelinedEveryMs > 0)
    for (let i = 0; i < pipelinedReadersPerEndpoint * endpoints.length; i++)
      addPipelinedReader(i, pipelinedEveryMs);

  function startLoops(
    kind: number,
    count: number,
    perSecond: number | undefined,
    step: (loadClient: LoadClient) => Promise<void>,
  ): void {
    const pacer = perSecond === undefined ? undefined : createPacer(perSecond, monotonicNs);
    endpoints.forEach((endpoint, i) => {
      for (let n = 0; n < count; n++) {
        const client = kind * clientIdsPerKind + n * endpoints.length + i;
        const loadClient = { client, endpoint, random: randomForClient(client) };
        group.start(group.repeat(() => step(loadClient), pacer));
      }
    });
  }

  function randomForClient(client: number): Random {
    return seededRandom((seed % 2 ** 20) * 2 ** 32 + client);
  }

  function drawItemName(random: Random): string {
    return pick(random, random() < hotItemProbability ? hotItems : itemNames);
  }

  async function runWriterStep({ client, endpoint, random }: LoadClient): Promise<void> {
    const line = (name: string) => ({ name, quantity: integerBetween(random, 1, 10) });
    const name = drawItemName(random);
    const lines = [line(name)];
    while (random() < extraLineProbability) lines.push(line(random() < 0.5 ? name : drawItemName(random)));
    const placed = await recorder.order(client, endpoint, {
      lines,
      type: random() < 0.55 ? "buy" : "sell",
    });
    const dice = random();
    if (placed === undefined) return;
    // Requests to the other front-end are not awaited, so that orders at this front-end continue while the other is
    // paused.
    const other = recorder.nextEndpoint(endpoint);
    // Cancel only orders of rarely used items: cancellations would make the linearizability search on a busy item too
    // expensive.
    if (!lines.some((one) => hotItems.includes(one.name))) {
      const orders = cancellableOrders;
      if (orders.push(placed) > cancellableOrdersMax) orders.shift();
      if (dice > 1 - cancelProbability) {
        const index =
          random() < newestOrderShare ? orders.length - 1 : integerBetween(random, 0, orders.length - 1);
        const order = present(orders.splice(index, 1)[0], "an order");
        group.start(cancelAndRead(client, random() < 0.5 ? endpoint : other, order));
      }
    }
    if (dice > 0.1) return;
    if (dice < 0.05) group.start(recorder.query(client, other, placed.number));
    else group.start(recorder.lookUpItem(client, other, name));
  }

  /** Reads the order at every front-end as soon as it is cancelled, while some replicas may still lack the cancellation. */
  async function cancelAndRead(client: number, endpoint: Endpoint, placed: PlacedOrder): Promise<void> {
    await recorder.cancel(client, endpoint, placed);
    await Promise.all(endpoints.map((each) => recorder.query(client, each, placed.number)));
  }

  async function runReaderStep({ client, endpoint, random }: LoadClient): Promise<void> {
    const other = recorder.nextEndpoint(endpoint);
    const dice = random();
    if (dice < 0.04) {
      const topic = random() < 0.8 ? pick(random, topics) : undefined;
      await recorder.list(client, endpoint, topic);
      await recorder.list(client, other, topic);
    } else if (dice < 0.1) {
      const number = Math.max(recorder.firstNumber, recorder.nextNumber - integerBetween(random, 0, 50));
      await recorder.query(client, endpoint, number);
      await recorder.query(client, other, number);
    } else {
      const name = drawItemName(random);
      await recorder.lookUpItem(client, endpoint, name);
      await recorder.lookUpItem(client, other, name);
    }
  }

  async function crossRead({ client, endpoint, random }: LoadClient): Promise<void> {
    const other = recorder.nextEndpoint(endpoint);
    const [from, to] = random() < 0.5 ? [endpoint, other] : [other, endpoint];
    if (random() < 0.1) await crossReadOrder(client, from, to);
    else await crossReadItem(client, from, to, drawItemName(random), random() < 0.8);
  }

  /** Polls an item until its state changes, and then reads it at another front-end. */
  async function crossReadItem(
    client: number,
    from: Endpoint,
    to: Endpoint,
    name: string,
    byTopic: boolean,
  ): Promise<void> {
    const before = await recorder.lookUpItem(client, from, name);
    const isChanged = await pollFor(async () => {
      const now = await recorder.lookUpItem(client, from, name);
      if (now === undefined || before === undefined) return undefined;
      return now.position !== before.position || now.quantity !== before.quantity;
    });
    if (!isChanged) return;
    counts.crossReads++;
    const topic = byTopic ? topicOf(name) : undefined;
    await Promise.all([recorder.lookUpItem(client, to, name), recorder.list(client, to, topic)]);
  }

  /** Polls the next order number until an order has it, and then reads the order at another front-end. */
  async function crossReadOrder(client: number, from: Endpoint, to: Endpoint): Promise<void> {
    const { nextNumber } = recorder;
    if (!(await pollFor(() => recorder.query(client, from, nextNumber)))) return;
    counts.crossReads++;
    await recorder.query(client, to, nextNumber);
  }

  /**
   * Polls `condition` for up to `crossReadTimeoutNs`, and returns whether it became true. It gives up at once if
   * `condition` returns `undefined`.
   */
  async function pollFor(condition: () => Promise<boolean | undefined>): Promise<boolean> {
    const until = monotonicNs() + crossReadTimeoutNs;
    while (monotonicNs() < until && !group.signal.aborted) {
      const isTrue = await condition();
      if (isTrue !== false) return isTrue === true;
      await sleep(crossReadPollMs);
    }
    return false;
  }

  function addPipelinedReader(number: number, everyMs: number): void {
    const client = 3 * clientIdsPerKind + number;
    const random = randomForClient(client);
    const endpoint = present(endpoints[number % endpoints.length], "a front-end");
    const path = (): string => {
      const name = drawItemName(random);
      return random() < pipelinedListShare ? endpoint.listPath(topicOf(name)) : endpoint.itemPath(name);
    };
    const close = startPipelinedReader(endpoint.port, everyMs, path, (answer) => {
      counts.pipelinedReads++;
      group.start(recorder.recordPipelinedRead(client, endpoint, answer));
    });
    group.signal.addEventListener("abort", close);
  }

  return {
    counts,

    /** Stop all clients, then query every placed order once more. */
    async stop(): Promise<void> {
      group.stop();
      await group.finish();
      const { placedOrderNumbers: placed } = recorder;
      let next = 0;
      const verify = async (client: number): Promise<void> => {
        while (next < placed.length) {
          const endpoint = present(endpoints[next % endpoints.length], "a front-end");
          await recorder.query(client, endpoint, present(placed[next++], "a number"));
        }
      };
      await Promise.all(
        Array.from({ length: finalQueryClientCount }, (_, i) => verify(4 * clientIdsPerKind + i)),
      );
      for (const endpoint of endpoints) await recorder.list(0, endpoint, undefined);
    },

    /** Stop without waiting for answers, because the market is about to end. */
    abandon(): void {
      group.stop();
    },

    /** Waits until `orders` more writes (orders or cancellations) have been answered. Throws after `withinMs`. */
    async waitForOrders(orders: number, withinMs = 60_000): Promise<void> {
      const { writeAnswerTimesNs: answered } = recorder;
      const target = answered.length + orders;
      const until = performance.now() + withinMs;
      while (answered.length < target) {
        group.throwIfFailed();
        if (performance.now() > until)
          throw new Error(
            `expected the market to answer ${orders} more orders within ${withinMs} ms, but it answered fewer`,
          );
        await sleep(5);
      }
    },
  };
}
