/** Performs the single steps of a lesson on a running market: orders, look-ups and injected faults. */

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { FaultRequest } from "../../src/health/faults.ts";
import { quorumStatusOf } from "../../src/health/majority.ts";
import { itemNameInUrl } from "../../src/market/values/names.ts";
import { readLoggedEvents } from "../../src/processes/supervisor/children/logged-events.ts";
import { askStatus } from "../../src/processes/supervisor/control/control-client.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import { type Answer, call, dataOf } from "../harness/http.ts";
import { eventually } from "../harness/wait.ts";
import { EventHistory } from "../lessons/event-history.ts";
import { injectFault, loseDisk } from "./faults.ts";
import { findItemsSafeToOrder } from "./items-safe-to-order.ts";

export interface LessonMarket {
  readonly directory: string;
  readonly url: string;
  readonly token: string | undefined;
  /** The path segment under /api/ at which this market serves its items, such as "stocks". */
  readonly resource: string;
}

const recoveryTimeoutMs = 60_000;

export const noItemObstacle =
  "The lessons need an item with more than ten units in stock, and no sale, waiting list or limit per customer. Add or restock one.";

export async function findLessonItem(market: LessonMarket): Promise<string | undefined> {
  const { items } = await findItemsSafeToOrder(market);
  return items.find(({ quantity, maxPerCustomer }) => quantity > 10 && maxPerCustomer === undefined)?.name;
}

/** Undoes every fault, and resolves when all processes work and a replica leads. */
export async function restoreHealth(directory: string): Promise<void> {
  await injectFault(directory, { verb: "heal-all" });
  const isHealthy = async (): Promise<boolean> => {
    const cluster = await askStatus(directory);
    const { connected, replicas } = quorumStatusOf(cluster);
    return cluster.leader !== null && connected === replicas && cluster.processes.every(({ up }) => up);
  };
  await eventually("all processes to work", isHealthy, recoveryTimeoutMs);
}

export class LessonDriver {
  readonly item: string;
  readonly #market: LessonMarket;
  readonly #reference: string;

  constructor(market: LessonMarket, reference: string, item: string) {
    this.#market = market;
    this.#reference = reference;
    this.item = item;
  }

  send(path: string, body?: unknown, key?: string): Promise<Answer> {
    const { url, token } = this.#market;
    return call(`${url}/api/${path}`, { body, key, token });
  }

  /** Orders one unit. The order's `reference` names the lesson, so that the lesson's check can find it. */
  order(key: string = randomUUID(), name = this.item): Promise<Answer> {
    return this.send("orders", { name, quantity: 1, reference: this.#reference }, key);
  }

  /** Looks the item up at one front-end, without the public port, which would choose any. */
  lookUpAt({ address, port }: ClusterStatus["processes"][number]): Promise<Answer> {
    const { resource, token } = this.#market;
    return call(`http://${address}:${port}/api/${resource}/${itemNameInUrl(this.item)}`, { token });
  }

  /** Creates a new "Lifeboat" item, and returns its name. */
  async addScarceItem(quantity: number): Promise<string> {
    const name = `Lifeboat ${randomUUID().slice(0, 4)}`;
    dataOf(await this.send(this.#market.resource, { name, priceMinor: 500, quantity }));
    return name;
  }

  injectFault(request: FaultRequest): Promise<string> {
    return injectFault(this.#market.directory, request);
  }

  loseDisk(name: string, meanwhile: () => Promise<unknown>): Promise<string> {
    return loseDisk(this.#market.directory, name, meanwhile);
  }

  restoreHealth(): Promise<void> {
    return restoreHealth(this.#market.directory);
  }

  status(): Promise<ClusterStatus> {
    return askStatus(this.#market.directory);
  }

  events(): EventHistory {
    return new EventHistory(readLoggedEvents(join(this.#market.directory, "logs")));
  }
}
