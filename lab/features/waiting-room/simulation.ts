/**
 * Adds *scarce goods* (model-goods.ts) to some simulated runs. Sales, waiting lists and late payments all compete for
 * the units of these goods. So this file starts the clients of all three features, and the features' reference models
 * check one shared recording.
 *
 * These runs differ from the others in three ways:
 * - The market drops an ended hold from memory almost at once, so that a late payment must load its hold from disk.
 * - Wall clocks are corrected regularly, so that sales open.
 * - The ordinary shoppers act less often, so that a run takes about as much processor time as any other.
 *
 * The features' own tests cover what is not simulated: buyers' tokens, tickets in batches, two sales at once, over 100
 * offers in a command, and the limit of 30 days.
 */
import type { barrierRules } from "../../../src/features/waiting-room/barriers.ts";
import type { ItemDefinition } from "../../../src/market/definition/definition.ts";
import {
  type Participant,
  type Simulation,
  type SimulationContext,
  shareOfSeeds,
  toUses,
} from "../../sim/market/simulated-feature.ts";
import { watchEntries } from "../../sim/modules/apply.ts";
import { seedUsesApiKeys } from "../access/simulation.ts";
import { holdsEveryMs } from "../holds/simulation.ts";
import { hasLinkedItems } from "../items/locations/simulation.ts";
import { hasSaleDates } from "../items/simulation.ts";
import { createCheckout, endedHoldTicks } from "./checkout.ts";
import { admissionChecker, admissionSituations } from "./model-admission.ts";
import { scarceItems } from "./model-goods.ts";
import { LowStockItemsModel, replayRecording } from "./model-market.ts";
import { offerChecker, offerSituations, offerWithinTicks } from "./model-offers.ts";
import { paymentChecker, paymentSituations } from "./model-payments.ts";
import { createQueueChecker, queueSituations } from "./model-queue.ts";
import { createReadChecker } from "./model-reads.ts";
import type { LoggedCommand, Recording } from "./model-recording.ts";
import { scarceOrdersAsOperations } from "./order-operations.ts";
import { createRegularCustomers } from "./regulars.ts";
import { createSeller } from "./seller.ts";
import { createStorefront, operatorToken } from "./storefront.ts";

const situations = [
  ...queueSituations,
  ...admissionSituations,
  ...offerSituations,
  ...paymentSituations,
  "a payment's hold was read from the journal",
] as const;
type Situation = (typeof situations)[number];

/**
 * The seeds whose runs may sell scarce goods through the waiting room. The following runs never do:
 * - runs with linked items or API keys;
 * - runs in which other clients place holds, because those clients expect the market to remember ended holds;
 * - runs with sale dates, because their clocks may be off by more than a year, and a queue can count arrival times only
 *   up to a year.
 */
const drawsScarceGoods = shareOfSeeds(0.55, 0x70_616964);

export const sellsScarceGoods = (seed: number): boolean =>
  holdsEveryMs(seed) === undefined &&
  !hasLinkedItems(seed) &&
  !seedUsesApiKeys(seed) &&
  !hasSaleDates(seed) &&
  drawsScarceGoods(seed);

/**
 * Whether this run lowers the waiting room's thresholds, so that a dozen buyers are treated like a large crowd. They
 * are then told to poll rarely, although there is enough stock for their turn to come between two polls.
 */
const isCrowded = (seed: number): boolean => seed % 3 === 0;
const crowdedQueueSettings: typeof barrierRules.first = {
  barrierTicksMax: 20,
  barrierEveryTicks: 1,
  farPollsPerTick: 0.2,
  earlyPollsPerTick: 0.5,
  unbarredPerUnit: 0,
  unbarredPerTick: 0.3,
};

const items = Object.entries(scarceItems).map(
  ([name, { quantity, uses, product, maxPerCustomer }]): ItemDefinition => {
    const limited = maxPerCustomer === undefined ? {} : { terms: { maxPerCustomer } };
    const used = toUses(uses);
    return {
      ...{ name, priceMinor: 500, quantity: quantity ?? 0 },
      ...(product === undefined ? limited : { product: { name: product, ...limited } }),
      ...(used.length > 0 && { uses: used, hasNoStock: true }),
    };
  },
);

const intervalsMs = { regular: 500, read: 200, terms: 1_500, clocks: 5_000 } as const;
/** While this many simulated clients are running, no further regular customer is started. */
const runningClientsMax = 40;

export const simulation: Simulation<Situation> = {
  situations,
  items: (seed) => (sellsScarceGoods(seed) ? items : []),
  frontendSettings: (seed) => (sellsScarceGoods(seed) ? { localToken: operatorToken } : {}),
  rules: (seed) =>
    sellsScarceGoods(seed) ? { endedHoldTicks, ...(isCrowded(seed) && crowdedQueueSettings) } : {},
  join: (scene) => (sellsScarceGoods(scene.seed) ? joinWithScarceGoods(scene) : {}),
};

function joinWithScarceGoods(scene: SimulationContext<Situation>): Participant {
  const { cluster, clients, reached } = scene;
  const { schedule, ports } = clients;
  const { replicas } = cluster;
  const store = createStorefront(clients);
  const loggedCommands: LoggedCommand[] = [];
  let hadTrueClocks = true;
  watchEntries((commands, first, time) => {
    hadTrueClocks &&= replicas.every(({ machine }) => machine.wallShiftedAt < 0);
    for (const command of commands.slice(loggedCommands.length + 1 - first)) {
      const logged = {
        position: loggedCommands.length + 1,
        atMs: schedule.now,
        time,
        isTick: command.kind === "tick",
      };
      loggedCommands.push(command.kind === "admit" ? { ...logged, thresholds: command.steps } : logged);
      if (command.kind === "settle-hold" && command.recorded > 0)
        reached("a payment's hold was read from the journal");
    }
  });

  /**
   * Periodically resets the replicas' wall clocks. Injected faults leave clocks wrong by days, and a sale would not
   * open under a leader with such a clock.
   */
  function correctClocks(): void {
    for (const { machine } of replicas)
      if (machine.wallOffsetMs !== 0) machine.shiftWallClock(-machine.wallOffsetMs);
    schedule.after(intervalsMs.clocks, () => correctClocks());
  }

  return {
    ownItems: Object.keys(scarceItems),
    slowsShoppers: 5,
    start(): void {
      const finishHold = createCheckout(store, scene);
      const regulars = createRegularCustomers(store, finishHold);
      const seller = createSeller({ store, finishHold, regulars });
      const repeat = (name: "regular" | "terms", act: () => Promise<void>): void =>
        clients.repeat(intervalsMs[name], () => {
          if (!clients.isBusy && store.runningClients.size < runningClientsMax)
            void store.runClient(name, act);
        });
      void store.runClient("seller", async () => {
        await seller.runSales();
        // Give the market time to make all waiting-list offers that the stock allows.
        await clients.http.wait(1_000 * offerWithinTicks);
      });
      repeat("regular", () => regulars.shopOnce());
      repeat("terms", () => seller.makeRandomChange());
      clients.repeat(
        intervalsMs.read,
        () => void store.read(schedule.pick(Object.keys(scarceItems)), schedule.pick(ports)),
      );
      correctClocks();
    },

    unfinished(): string | undefined {
      const { runningClients: running } = store;
      return running.size === 0 ? undefined : `still busy: ${[...running].join(", ")}`;
    },

    async readEverything(): Promise<void> {
      const log = [...loggedCommands];
      const feed = await store.readFeed();
      const recording: Recording = {
        names: cluster.wholeDefinition.items.map(({ name }) => name),
        ...{ calls: store.calls, log, hadTrueClocks },
        feed: feed.filter(({ position }) => position <= log.length),
      };
      const market = new LowStockItemsModel();
      replayRecording(recording, market, [
        admissionChecker(market, recording, reached),
        offerChecker(market, recording, reached),
        paymentChecker(market, recording, reached),
        createQueueChecker(market, recording, reached),
        createReadChecker(market, recording),
      ]);
      for (const operation of scarceOrdersAsOperations(recording)) clients.record(operation);
    },
  };
}
