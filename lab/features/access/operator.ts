/**
 * The simulated operator, who sets the access mode and the buyers' limits, rotates the shop's API key, and reads the
 * change feed at the end of the run.
 */
import type { SimulationContext } from "../../sim/market/simulated-feature.ts";
import { okBody, type Page, readFeed, retryMs, untilAnswered } from "../../sim/market/until-answered.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { ApiKey, Callers } from "./callers.ts";
import type { FeedChange } from "./model-feed.ts";
import { draftItem } from "./model-hidden.ts";
import type { AccessSituation } from "./situations.ts";

const draftPauseMsMax = 1_500;
const accessSwitchIntervalMs = 4_000;
/**
 * The probability that the shop switches to its new API key before the old one is revoked. Otherwise the shop keeps
 * using the old key until the revocation, as a thief would.
 */
const orderlyRotationChance = 0.4;
const partitionFrontendChance = 0.6;

export type Operator = ReturnType<typeof createOperator>;

export function createOperator(
  scene: SimulationContext<AccessSituation>,
  callers: Callers,
  operatorToken: ApiKey,
) {
  const { clients, cluster, nemesis, reached } = scene;
  const { schedule, http, ports } = clients;
  /**
   * The API key with which the shop's server authenticates and signs buyers' tokens. Until the first key is added, this
   * is the operator's token.
   */
  let shopKey = operatorToken;
  /** The port of the front-end that was partitioned last. The operator uses the other front-ends. */
  let isolatedFrontendPort: number | undefined;

  /**
   * Sometimes partitions or pauses a random front-end, so that it misses the operator's next change. Clients can still
   * send requests to it.
   */
  function maybeIsolateFrontend(): void {
    if (cluster.frontends.length > 1 && schedule.chance(partitionFrontendChance))
      isolateFrontend(["cut off", "cut off", "cut off", "restarted and cut off", "paused"]);
  }

  function isolateFrontend(ways: readonly ("cut off" | "restarted and cut off" | "paused")[]): void {
    const { network } = cluster;
    const port = schedule.pick(cluster.frontendPorts);
    isolatedFrontendPort = port;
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

  async function addKey(): Promise<ApiKey> {
    const name = schedule.pick(["web", "till"]);
    const request = jsonRequest("POST", "/keys", { name, scopes: ["read", "checkout", "stock"] });
    const { id, secret } = await sendWrite<{ id: number; secret: string }>(request);
    return { by: { key: name, keyId: id }, secret };
  }

  async function sendWrite<Data>(request: Request): Promise<Data> {
    return (await sendUntilAnswered<Data>(request, clients.newIdempotencyKey())).data;
  }

  async function sendUntilAnswered<Data>(request: Request, key?: string): Promise<Page<Data>> {
    const sender = callers.authenticatedSender(() => operatorToken);
    const port = (): number => schedule.pick(ports.filter((each) => each !== isolatedFrontendPort));
    const reply = await untilAnswered(
      () => clients.send(port(), { ...request, sender }, key),
      () => clients.waitToRetry(schedule.random() * retryMs),
    );
    return okBody(reply, request);
  }

  return {
    get shopKey(): ApiKey {
      return shopKey;
    },

    /**
     * Sets low per-buyer limits, which the simulated buyers soon reach. If `kind` is given, it also becomes the market's
     * access mode.
     */
    async setLimits(kind: string | undefined): Promise<void> {
      const limits = { unitsPerBuyer: schedule.pick([3, 3, 5]), secondsPerItem: schedule.pick([2, 3, 5]) };
      await sendWrite(jsonRequest("PATCH", "/access", { kind, ...limits }));
    },

    /** Waits until the market answers and all front-ends have had time to find its leader, and then partitions one. */
    async isolateOnceRunning(): Promise<void> {
      await sendUntilAnswered({ method: "GET", url: "/changes?after=0&limit=1" });
      await http.wait(retryMs);
      if (cluster.frontends.length > 1) isolateFrontend(["cut off"]);
    },

    /** Periodically picks a new access mode (open, shop or private), and hides or shows the sales figures. */
    keepSwitchingAccessMode(): void {
      let changes = 0;
      const change = async (): Promise<void> => {
        const kind = schedule.pick(["open", "open", "shop", "private", "private"]);
        maybeIsolateFrontend();
        await sendWrite(jsonRequest("PATCH", "/access", { kind, hideSalesFigures: ++changes % 3 !== 0 }));
        reached("the kind of access was changed");
      };
      clients.repeat(accessSwitchIntervalMs, () => void change());
    },

    /** Hides and shows the draft item by turns, until the clients stop. */
    async keepHidingDraft(): Promise<void> {
      for (let hidden = true; !clients.isStopped; hidden = !hidden) {
        await sendWrite(jsonRequest("PATCH", clients.itemPath(draftItem.name), { hidden }));
        await http.wait(schedule.random() * draftPauseMsMax);
      }
    },

    /**
     * Rotates the shop's API key repeatedly, until the clients stop. `onRevoked` is called as soon as a revocation is
     * answered.
     */
    async rotateKeys(onRevoked: (key: ApiKey) => void): Promise<void> {
      const pauseMsMax = schedule.pick([500, 2_000, 8_000]);
      shopKey = await addKey();
      for (;;) {
        await http.wait(schedule.random() * pauseMsMax);
        if (clients.isStopped) return;
        const old = shopKey;
        const next = await addKey();
        if (schedule.chance(orderlyRotationChance)) shopKey = next;
        maybeIsolateFrontend();
        await sendWrite({ method: "DELETE", url: `/keys/${old.by.keyId}` });
        shopKey = next;
        reached("a key was rotated");
        onRevoked(old);
      }
    },

    readFeed(): Promise<readonly FeedChange[]> {
      return readFeed((url) => sendUntilAnswered<FeedChange[]>({ method: "GET", url }));
    },
  };
}
