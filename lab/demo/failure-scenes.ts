/**
 * The demo's scenes in which processes are killed and restarted, and its final comparisons, which show that no order
 * was lost.
 */
import { isDeepStrictEqual } from "node:util";
import { ofKind } from "../../src/cli/output/request-traces.ts";
import { present } from "../../src/lib/assert.ts";
import { openDatabaseAtPosition } from "../../src/processes/inspection/replica-files.ts";
import { count } from "../../src/protocol/process-events.ts";
import type { Market } from "../harness/market.ts";
import type { OwnOrder } from "./demo-client.ts";
import { formatList, type Scene, type SceneContext } from "./scene.ts";

/**
 * How many look-ups the demo tries until the restarted catalog answers one. The front-end uses catalogs in turn, but
 * skips one that was recently slow.
 */
const lookUpsMax = 20;

/** Restarts a replica that was killed before the last order, and checks that it catches up on that order. */
async function catchUp({ market, traced, client }: SceneContext, name: string): Promise<void> {
  await market.start(name);
  await market.untilHealthy();
  const { length } = client.orders;
  traced.expect(
    (await market.process(name)).orders === length,
    `${name} was started again and has caught up: it has ${count(length, "order")}, including the one that it missed.`,
  );
}

export const deadFollower: Scene = {
  title: "A dead follower, and catching up",
  introduction: "A follower is killed, misses an order, and returns.",
  async play(context) {
    const { market, client, traced, items } = context;
    const follower = present((await market.followers())[0], "a follower");
    await market.hold(follower);
    const { number, storedBy } = await client.order(items[1], 2);
    traced.expect(
      storedBy.length === 2 && !storedBy.includes(follower),
      `Order ${number} succeeded without ${follower}: ${formatList(storedBy)} are a majority.`,
    );
    await catchUp(context, follower);
  },
};

export const deadLeader: Scene = {
  title: "A dead leader",
  introduction:
    "The leader is paused, is sent an order, and is killed before it can answer. Its successor first\nwaits until the leases of the caches have run out.",
  async play(context) {
    const { market, client, traced, items } = context;
    const killed = await market.strikeLeader("pause");
    const start = traced.events.length;
    const sent = traced.until(
      "the order to be sent",
      () => ofKind(traced.events.slice(start), "command-sent")[0],
    );
    const [{ number, leader }] = await Promise.all([
      client.order(items[1], 1, client.dialect.sides.at(-1)),
      sent.then(() => market.hold(killed)),
    ]);
    await client.lookUp(items[1]);
    traced.expect(
      leader !== killed,
      `${leader} took over from ${killed}. The client saw no error, and order ${number} was applied once.`,
    );
    await catchUp(context, killed);
  },
};

export const deadCatalog: Scene = {
  title: "A dead catalog",
  introduction:
    "A catalog is killed, misses an order, and returns.\nThe system's invalidation call forces cache misses.",
  async play({ market, client, traced, items: [, , item] }) {
    const catalog = "catalog-1";
    const sourceOfMiss = async (): Promise<string | undefined> => {
      await client.invalidate(item);
      return (await client.lookUp(item)).from;
    };
    await market.hold(catalog);
    await client.order(item, 4);
    let source = await sourceOfMiss();
    traced.expect(
      source !== undefined && source !== catalog,
      `${source} answered while ${catalog} was down.`,
    );
    const start = traced.events.length;
    await market.start(catalog);
    await market.untilHealthy();
    await traced.until(`a connection to ${catalog}`, () =>
      ofKind(traced.events.slice(start), "peer-connected").find(({ event }) => event.peer === catalog),
    );
    for (let i = 0; i < lookUpsMax && source !== catalog; i++) source = await sourceOfMiss();
    traced.expect(
      source === catalog,
      `${catalog} answers again, and knows the new stock of ${client.stockOf(item)}.`,
    );
  },
};

const orderText = ({ number, side, quantity, name }: OwnOrder): string =>
  `${number}: ${side} ${quantity} ${name}`;

async function storedOrders(market: Market, replica: string): Promise<readonly string[]> {
  const database = await openDatabaseAtPosition(market.data, replica);
  try {
    return [...database.orders(database.position)].flatMap(({ order }) =>
      order.lines.map((line) => orderText({ ...order, ...line })),
    );
  } finally {
    database.close();
  }
}

function tableLines(columns: readonly (readonly string[])[]): readonly string[] {
  const width = 24;
  const cell = (text = ""): string =>
    (text.length > width - 2 ? `${text.slice(0, width - 3)}…` : text).padEnd(width);
  const length = Math.max(...columns.map((column) => column.length));
  return Array.from({ length }, (_, row) =>
    `    ${columns.map((column) => cell(column[row])).join("")}`.trimEnd(),
  );
}

export const equalOrderLogs: Scene = {
  title: "Equal order logs",
  introduction: "These are the orders that the client noted, and those in the database file of each replica.",
  async play({ market, client, traced, transcript }) {
    const { processes } = await market.untilHealthy();
    const replicas = processes.filter(({ role }) => role === "order").map(({ name }) => name);
    const own = client.orders.map(orderText);
    const columns = await Promise.all(
      replicas.map(async (name) => [name, ...(await storedOrders(market, name))]),
    );
    transcript.add(...tableLines([["client", ...own], ...columns]), "");
    traced.expect(
      columns.every(([, ...orders]) => isDeepStrictEqual(orders, own)),
      `Each replica has exactly the ${own.length} orders that were acknowledged.`,
    );
  },
};

export const finalComparison: Scene = {
  title: "The client's final comparison",
  introduction: "Before it leaves, the client compares the server's answers with its own notes.",
  async play({ client, traced, items, transcript }) {
    const { query } = client.dialect;
    if (query === undefined) {
      for (const item of items) await client.lookUp(item);
      return transcript.pass(
        "This system cannot look orders up, but each stock agrees with the client's orders.",
      );
    }
    let matches = 0;
    for (const own of client.orders) {
      const { value } = await client.ask(query, own.number);
      if (value !== undefined && orderText({ ...own, ...value }) === orderText(own)) matches++;
    }
    return traced.expect(matches === client.orders.length, `All ${client.orders.length} orders match.`);
  },
};
