/**
 * The demo's scenes in which processes are killed and restarted, and its final comparisons, which show that no order
 * was lost.
 */
import { isDeepStrictEqual } from "node:util";
import { eventsOfKind } from "../../src/cli/output/request-traces.ts";
import { present } from "../../src/lib/assert.ts";
import { openDatabaseAtPosition } from "../../src/processes/inspection/replica-files.ts";
import { countWithNoun } from "../../src/protocol/process-events.ts";
import type { Market } from "../harness/market.ts";
import type { DemoOrder } from "./demo-client.ts";
import { formatList, type Scene, type SceneContext } from "./scene.ts";

/**
 * The maximum number of look-ups that the demo sends to get an answer from the restarted catalog. The front-end uses
 * catalogs in turn, but skips one that was recently slow.
 */
const maxLookUpAttempts = 20;

/** Restarts a replica that was killed before the last order, and checks that it catches up on that order. */
async function restartAndExpectCatchUp(
  { market, traced, client }: SceneContext,
  name: string,
): Promise<void> {
  await market.start(name);
  await market.untilHealthy();
  const { length } = client.orders;
  traced.expect(
    (await market.process(name)).orders === length,
    `${name} was started again and has caught up: it has ${countWithNoun(length, "order")}, including the one that it missed.`,
  );
}

export const deadFollowerScene: Scene = {
  title: "A dead follower, and catching up",
  introduction: "A follower is killed, misses an order, and returns.",
  async play(context) {
    const { market, client, traced, items } = context;
    const follower = present((await market.followers())[0], "a follower");
    await market.killAndKeepDown(follower);
    const { number, storedBy } = await client.order(items[1], 2);
    traced.expect(
      storedBy.length === 2 && !storedBy.includes(follower),
      `Order ${number} succeeded without ${follower}: ${formatList(storedBy)} are a majority.`,
    );
    await restartAndExpectCatchUp(context, follower);
  },
};

export const deadLeaderScene: Scene = {
  title: "A dead leader",
  introduction:
    "The leader is paused, is sent an order, and is killed before it can answer. Its successor first\nwaits until the leases of the caches have run out.",
  async play(context) {
    const { market, client, traced, items } = context;
    const killed = await market.killOrPauseLeader("pause");
    const start = traced.events.length;
    const sent = traced.waitFor(
      "the order to be sent",
      () => eventsOfKind(traced.events.slice(start), "command-sent")[0],
    );
    const [{ number, leader }] = await Promise.all([
      client.order(items[1], 1, client.dialect.sides.at(-1)),
      sent.then(() => market.killAndKeepDown(killed)),
    ]);
    await client.lookUp(items[1]);
    traced.expect(
      leader !== killed,
      `${leader} took over from ${killed}. The client saw no error, and order ${number} was applied once.`,
    );
    await restartAndExpectCatchUp(context, killed);
  },
};

export const deadCatalogScene: Scene = {
  title: "A dead catalog",
  introduction:
    "A catalog is killed, misses an order, and returns.\nThe system's invalidation call forces cache misses.",
  async play({ market, client, traced, items: [, , item] }) {
    const catalog = "catalog-1";
    const sourceOfMiss = async (): Promise<string | undefined> => {
      await client.invalidate(item);
      return (await client.lookUp(item)).from;
    };
    await market.killAndKeepDown(catalog);
    await client.order(item, 4);
    let source = await sourceOfMiss();
    traced.expect(
      source !== undefined && source !== catalog,
      `${source} answered while ${catalog} was down.`,
    );
    const start = traced.events.length;
    await market.start(catalog);
    await market.untilHealthy();
    await traced.waitFor(`a connection to ${catalog}`, () =>
      eventsOfKind(traced.events.slice(start), "peer-connected").find(({ event }) => event.peer === catalog),
    );
    for (let i = 0; i < maxLookUpAttempts && source !== catalog; i++) source = await sourceOfMiss();
    traced.expect(
      source === catalog,
      `${catalog} answers again, and knows the new stock of ${client.expectedStock(item)}.`,
    );
  },
};

const orderText = ({ number, side, quantity, name }: DemoOrder): string =>
  `${number}: ${side} ${quantity} ${name}`;

async function readStoredOrders(market: Market, replica: string): Promise<readonly string[]> {
  const database = await openDatabaseAtPosition(market.data, replica);
  try {
    return [...database.orders(database.position)].flatMap(({ order }) =>
      order.lines.map((line) => orderText({ ...order, ...line })),
    );
  } finally {
    database.close();
  }
}

function formatColumns(columns: readonly (readonly string[])[]): readonly string[] {
  const width = 24;
  const cell = (text = ""): string =>
    (text.length > width - 2 ? `${text.slice(0, width - 3)}…` : text).padEnd(width);
  const length = Math.max(...columns.map((column) => column.length));
  return Array.from({ length }, (_, row) =>
    `    ${columns.map((column) => cell(column[row])).join("")}`.trimEnd(),
  );
}

export const equalOrderLogsScene: Scene = {
  title: "Equal order logs",
  introduction: "These are the orders that the client noted, and those in the database file of each replica.",
  async play({ market, client, traced, transcript }) {
    const { processes } = await market.untilHealthy();
    const replicas = processes.filter(({ role }) => role === "order").map(({ name }) => name);
    const own = client.orders.map(orderText);
    const columns = await Promise.all(
      replicas.map(async (name) => [name, ...(await readStoredOrders(market, name))]),
    );
    transcript.add(...formatColumns([["client", ...own], ...columns]), "");
    traced.expect(
      columns.every(([, ...orders]) => isDeepStrictEqual(orders, own)),
      `Each replica has exactly the ${own.length} orders that were acknowledged.`,
    );
  },
};

export const finalComparisonScene: Scene = {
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
      const { value } = await client.sendCall(query, own.number);
      if (value !== undefined && orderText({ ...own, ...value }) === orderText(own)) matches++;
    }
    return traced.expect(matches === client.orders.length, `All ${client.orders.length} orders match.`);
  },
};
