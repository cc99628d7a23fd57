/** Automates the reader's steps in each lesson of docs/course, for the console's lesson button. */
import { randomUUID } from "node:crypto";
import type { FaultRequest } from "../../src/health/faults.ts";
import { askStatus } from "../../src/processes/supervisor/control/control-client.ts";
import { type Answer, call, dataOf } from "../harness/http.ts";
import { eventually } from "../harness/wait.ts";
import { askProcess, injectFault, loseDisk } from "./faults.ts";
import { findItemsSafeToOrder } from "./items-safe-to-order.ts";

export interface LessonMarket {
  readonly directory: string;
  readonly url: string;
  readonly token: string | undefined;
  /** The path segment under /api/ at which this market serves its items, such as "stocks". */
  readonly resource: string;
}

/** Performs the individual steps of a lesson on a running market: orders, look-ups and injected faults. */
function createLessonDriver(market: LessonMarket, lesson: number) {
  const { directory, url, token, resource } = market;
  let item = "";

  const send = (path: string, body?: unknown, key?: string) =>
    call(`${url}/api/${path}`, { body, key, token });

  /** Orders one unit. The order's `reference` names the lesson, so that the lesson's check can find it. */
  const order = (key: string = randomUUID(), name = item): Promise<Answer> =>
    send("orders", { name, quantity: 1, reference: `lesson-${lesson}` }, key);

  return {
    order,
    injectFault: (request: FaultRequest) => injectFault(directory, request),
    waitForLeader: () => eventually("a leader", async () => (await askStatus(directory)).leader !== null),

    /** Chooses the item that the lesson will order. Call it before injecting faults, while the market still answers. */
    async chooseItem(): Promise<void> {
      const { items } = await findItemsSafeToOrder(market);
      const found = items.find(
        ({ quantity, maxPerCustomer }) => quantity > 10 && maxPerCustomer === undefined,
      );
      if (found === undefined)
        throw new Error(
          "The lesson needs an item with more than ten units in stock, and no sale, waiting list or limit per customer. Add or restock one.",
        );
      item = found.name;
    },

    /** Creates a new "Lifeboat" item with ten units for the lesson to sell out, and returns its name. */
    async addScarceItem(): Promise<string> {
      const name = `Lifeboat ${randomUUID().slice(0, 4)}`;
      dataOf(await send(resource, { name, priceMinor: 500, quantity: 10 }));
      return name;
    },

    /** Look the item up, so that the front-ends have it in their caches. */
    async warmCaches(): Promise<void> {
      for (let i = 0; i < 6; i++) await send(`${resource}/${encodeURIComponent(item)}`);
    },

    async loseDisk(): Promise<void> {
      const { leader, processes } = await askStatus(directory);
      const name = processes.find(({ role, name }) => role === "order" && name !== leader)?.name ?? "";
      await loseDisk(directory, name, () => order());
      await eventually(`${name} to start`, async () => (await askProcess(directory, name))?.life === "ready");
    },

    async frontendNames(): Promise<readonly string[]> {
      const { processes } = await askStatus(directory);
      return processes.filter(({ role }) => role === "frontend").map(({ name }) => name);
    },
  };
}
type LessonDriver = ReturnType<typeof createLessonDriver>;

const killRequest = (name: string, stayDown = false) => ({ verb: "kill", name, stayDown }) as const;

/** The script of orders and faults for each lesson, starting with lesson 1. */
const lessonScripts: readonly ((attacker: LessonDriver) => Promise<unknown>)[] = [
  async (attacker) => {
    await attacker.order();
    await attacker.injectFault(killRequest("all"));
  },
  async (attacker) => {
    const key = randomUUID();
    await attacker.order(key);
    await attacker.injectFault(killRequest("leader"));
    for (let i = 0; i < 20; i++) await attacker.order(key);
  },
  async (attacker) => {
    const boat = await attacker.addScarceItem();
    await attacker.order(randomUUID(), boat);
    await attacker.injectFault(killRequest("leader"));
    await Promise.all(Array.from({ length: 30 }, () => attacker.order(randomUUID(), boat)));
  },
  async (attacker) => {
    const [first, second] = await attacker.frontendNames();
    if (first === undefined || second === undefined)
      throw new Error("This lesson needs two front-ends: start the market with --frontends 2.");
    await attacker.order();
    await attacker.warmCaches();
    await attacker.injectFault({ verb: "pause", name: first });
    await attacker.order();
    await attacker.injectFault({ verb: "resume", name: first });
    await attacker.warmCaches();
  },
  async (attacker) => {
    await attacker.order();
    await attacker.injectFault(killRequest("leader"));
    await attacker.order();
  },
  async (attacker) => {
    await attacker.injectFault({ verb: "cut", a: "leader", b: "followers", oneWay: false });
    await attacker.order();
    await attacker.injectFault({ verb: "heal" });
  },
  async (attacker) => {
    const key = randomUUID();
    await attacker.injectFault({ verb: "cut", a: "all", b: "frontends", oneWay: true });
    await attacker.order(key);
    await attacker.injectFault({ verb: "heal" });
    await attacker.order(key);
    await attacker.injectFault(killRequest("followers", true));
    // Repeat the order until it gets a 503. The first attempt may still reach the old leader, and get a 504.
    await eventually("a 503", async () => (await attacker.order()).status === 503, 40_000);
    await attacker.injectFault({ verb: "heal-all" });
  },
  (attacker) => attacker.loseDisk(),
];

/** Performs the steps of a lesson, numbered from 1. Resolves when there is a leader again. */
export async function runLessonScript(market: LessonMarket, lesson: number): Promise<void> {
  const attacker = createLessonDriver(market, lesson);
  await attacker.waitForLeader();
  await attacker.chooseItem();
  try {
    await lessonScripts[lesson - 1]?.(attacker);
  } finally {
    await attacker.injectFault({ verb: "heal-all" });
  }
  await attacker.waitForLeader();
}
