/**
 * The simulated operator, who sets the access mode and the buyers' limits, rotates the shop's API key, and reads the
 * change feed at the end of the run.
 */
import { assert } from "../../../src/lib/assert.ts";
import type { Clients } from "../../sim/market/clients.ts";
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { ApiKey, Callers } from "./callers.ts";
import type { FeedChange } from "./model-feed.ts";
import { draftItem } from "./model-hidden.ts";
import type { AccessSituation } from "./situations.ts";

const retryMs = 300;
const draftPauseMsMax = 1_500;
const accessSwitchIntervalMs = 4_000;
/**
 * The probability that the shop switches to its new API key before the old one is revoked. Otherwise the shop keeps
 * using the old key until the revocation, as a thief would.
 */
const orderlyRotationChance = 0.4;
const partitionFrontendChance = 0.6;

export class Operator {
  /**
   * The API key with which the shop's server authenticates and signs buyers' tokens. Until the first key is added, this
   * is the operator's token.
   */
  shopKey: ApiKey;
  /** The port of the front-end that was partitioned last. The operator uses the other front-ends. */
  #isolatedFrontendPort: number | undefined;
  readonly #operatorToken: ApiKey;
  readonly #clients: Clients;
  readonly #callers: Callers;
  readonly #context: SimulationContext<AccessSituation>;

  constructor(scene: SimulationContext<AccessSituation>, callers: Callers, own: ApiKey) {
    this.shopKey = own;
    this.#operatorToken = own;
    this.#clients = scene.clients;
    this.#callers = callers;
    this.#context = scene;
  }

  /**
   * Sets low per-buyer limits, which the simulated buyers soon reach. If `kind` is given, it also becomes the market's
   * access mode.
   */
  async setLimits(kind: string | undefined): Promise<void> {
    const { schedule } = this.#clients;
    const limits = { unitsPerBuyer: schedule.pick([3, 3, 5]), secondsPerItem: schedule.pick([2, 3, 5]) };
    await this.#sendWrite(jsonRequest("PATCH", "/access", { kind, ...limits }));
  }

  /** Waits until the market answers and all front-ends have had time to find its leader, and then partitions one. */
  async isolateOnceRunning(): Promise<void> {
    await this.#sendUntilAnswered({ method: "GET", url: "/changes?after=0&limit=1" }, undefined);
    await this.#clients.http.wait(retryMs);
    if (this.#context.cluster.frontends.length > 1) this.#isolateFrontend(["cut off"]);
  }

  /** Periodically picks a new access mode (open, shop or private), and hides or shows the sales figures. */
  keepSwitchingAccessMode(): void {
    let changes = 0;
    const change = async (): Promise<void> => {
      const kind = this.#clients.schedule.pick(["open", "open", "shop", "private", "private"]);
      this.#maybeIsolateFrontend();
      await this.#sendWrite(jsonRequest("PATCH", "/access", { kind, hideSalesFigures: ++changes % 3 !== 0 }));
      this.#context.reached("the kind of access was changed");
    };
    this.#clients.repeat(accessSwitchIntervalMs, () => void change());
  }

  /** Hides and shows the draft item by turns, until the clients stop. */
  async keepHidingDraft(): Promise<void> {
    const clients = this.#clients;
    for (let hidden = true; !clients.isStopped; hidden = !hidden) {
      await this.#sendWrite(jsonRequest("PATCH", clients.itemPath(draftItem.name), { hidden }));
      await clients.http.wait(clients.schedule.random() * draftPauseMsMax);
    }
  }

  /**
   * Rotates the shop's API key repeatedly, until the clients stop. `onRevoked` is called as soon as a revocation is
   * answered.
   */
  async rotateKeys(onRevoked: (key: ApiKey) => void): Promise<void> {
    const clients = this.#clients;
    const { schedule } = clients;
    const pauseMsMax = schedule.pick([500, 2_000, 8_000]);
    this.shopKey = await this.#addKey();
    for (;;) {
      await clients.http.wait(schedule.random() * pauseMsMax);
      if (clients.isStopped) return;
      const old = this.shopKey;
      const next = await this.#addKey();
      if (schedule.chance(orderlyRotationChance)) this.shopKey = next;
      this.#maybeIsolateFrontend();
      await this.#sendWrite({ method: "DELETE", url: `/keys/${old.by.keyId}` });
      this.shopKey = next;
      this.#context.reached("a key was rotated");
      onRevoked(old);
    }
  }

  async readFeed(): Promise<readonly FeedChange[]> {
    const feed: FeedChange[] = [];
    for (let after = "0"; ; ) {
      const request = { method: "GET", url: `/changes?after=${after}&limit=1000` };
      const { data, next } = await this.#sendUntilAnswered<FeedChange[]>(request, undefined);
      if (data.length === 0) return feed;
      feed.push(...data);
      after = next;
    }
  }

  /**
   * Sometimes partitions or pauses a random front-end, so that it misses the operator's next change. Clients can still
   * send requests to it.
   */
  #maybeIsolateFrontend(): void {
    const { schedule, frontends } = this.#context.cluster;
    if (frontends.length > 1 && schedule.chance(partitionFrontendChance))
      this.#isolateFrontend(["cut off", "cut off", "cut off", "restarted and cut off", "paused"]);
  }

  #isolateFrontend(ways: readonly ("cut off" | "restarted and cut off" | "paused")[]): void {
    const { cluster, nemesis, reached } = this.#context;
    const { schedule, network } = cluster;
    const port = schedule.pick(cluster.frontendPorts);
    this.#isolatedFrontendPort = port;
    nemesis.later(0, () => {
      reached("a front-end was out of reach while the access changed");
      const machine = network.machineAt(port);
      const ms = 1_000 + nemesis.drawDurationMs(1_000, 3_000);
      const how = schedule.pick(ways);
      if (how === "paused") return nemesis.pause(machine, ms);
      if (how === "restarted and cut off") nemesis.kill(machine, 0);
      network.partition([machine], cluster.machines);
      return nemesis.later(ms, () => network.heal());
    });
  }

  async #addKey(): Promise<ApiKey> {
    const name = this.#clients.schedule.pick(["web", "till"]);
    const request = jsonRequest("POST", "/keys", { name, scopes: ["read", "checkout", "stock"] });
    const { id, secret } = await this.#sendWrite<{ id: number; secret: string }>(request);
    return { by: { key: name, keyId: id }, secret };
  }

  async #sendWrite<Data>(request: Request): Promise<Data> {
    return (await this.#sendUntilAnswered<Data>(request, this.#clients.newIdempotencyKey())).data;
  }

  /** Repeats the request until it is answered. */
  async #sendUntilAnswered<Data>(
    request: Request,
    key: string | undefined,
  ): Promise<{ data: Data; next: string }> {
    const clients = this.#clients;
    const { schedule, ports } = clients;
    const sender = this.#callers.authenticatedSender(() => this.#operatorToken);
    for (;;) {
      const port = schedule.pick(ports.filter((each) => each !== this.#isolatedFrontendPort));
      const outcome = await clients.send(port, { ...request, sender }, key);
      if (outcome.kind === "reply" && outcome.status < 503) {
        const { status, body } = outcome;
        assert(status === 200, () => `${request.method} ${request.url} was answered ${status} ${body}`);
        return JSON.parse(body);
      }
      await clients.waitToRetry(schedule.random() * retryMs);
    }
  }
}
