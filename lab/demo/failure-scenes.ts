/** The demo's scenes in which Bazaar's processes are killed and restarted. */
import { eventsOfKind } from "../../src/cli/output/request-traces.ts";
import { present } from "../../src/lib/assert.ts";
import { countWithNoun } from "../../src/protocol/process-events.ts";
import { formatList, type Scene, type SceneContext } from "./scene.ts";
import { commitOf } from "./trace-facts.ts";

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
    const { number, steps } = await client.order(items[1], 2);
    const { storedBy } = commitOf(steps);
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
    "The leader is paused, is sent an order, and is killed before it can answer. Its successor first\nasks the front-end to give up the lease of its cache.",
  async play(context) {
    const { market, client, traced, items } = context;
    const killed = await market.killOrPauseLeader("pause");
    const start = traced.events.length;
    const sent = traced.waitFor(
      "the order to be sent",
      () => eventsOfKind(traced.events.slice(start), "command-sent")[0],
    );
    const [{ number, steps }] = await Promise.all([
      client.order(items[1], 1, client.dialect.sides.at(-1)),
      sent.then(() => market.killAndKeepDown(killed)),
    ]);
    await client.lookUp(items[1]);
    const { leader } = commitOf(steps);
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
