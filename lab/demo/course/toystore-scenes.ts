/** The scenes that only the toy store's protocol plays. */
import type { OrderRequest } from "../../shopper/port/service.ts";
import { demoCacheCapacity, type Scene, type SceneContext } from "../scene.ts";
import { expectElectionByHeartbeat, expectReturnOfReplica } from "./leader-scenes.ts";
import { frontEnd, hasLines, logLines } from "./log-lines.ts";
import { chosenLeader, restart, waitForLines } from "./process-control.ts";

/** How many leaders the demo kills at most, to get an order in between a kill and the next heartbeat. */
const killsMax = 5;

export const cacheOrderScene: Scene = {
  title: "The order of the cache",
  introduction: `The log lists the ${demoCacheCapacity} cached toys, the least recently used first. The client looks that one up.`,
  async play({ client, traced, items: [older, , newer] }) {
    const start = traced.events.length;
    await client.lookUp(older);
    traced.expect(
      hasLines(
        traced.events.slice(start),
        `${frontEnd}: cache HIT: "${older}"; the cache is ["${newer}": ${client.expectedStock(newer)}, "${older}": ${client.expectedStock(older)}]`,
      ),
      `The hit moved "${older}" behind "${newer}", which is now the next to be evicted.`,
    );
  },
};

/**
 * Kills the leader just after a heartbeat, which leaves three seconds for an order, and expects that order to get 500.
 * Resolves to the killed replica, and the index of the first event since that heartbeat.
 *
 * If the machine stalls for those seconds, the next heartbeat comes first, and the order must succeed. The front-end's
 * log alone decides which case it is, never the reply. In the second case, the new leader is killed in the same way.
 */
async function orderBetweenHeartbeats(
  context: SceneContext,
): Promise<{ readonly killed: string; readonly start: number }> {
  const { market, client, traced, transcript, items } = context;
  const request: OrderRequest = { name: items[1], quantity: 2, type: "buy" };
  for (let kills = 0; kills < killsMax; kills++) {
    const start = traced.events.length;
    await waitForLines(context, start, `${frontEnd}: heartbeat: `);
    const killed = await chosenLeader(context);
    await market.killAndKeepDown(killed);
    const answer = await client.sendCall(client.dialect.order, request);
    const noticed = `${frontEnd}: heartbeat: the leader, ${killed}, is down`;
    const sent = `${frontEnd}: sends the request to the leader, `;
    if (hasLines(answer.steps, sent + killed) || !hasLines(traced.events.slice(start), noticed, sent)) {
      traced.expect(
        answer.status === 500 && answer.body.trim() === '{"error":"Internal Server Error"}',
        `The front-end still took ${killed} for the leader, so the order got 500.`,
      );
      return { killed, start };
    }
    client.noteOrder(request, answer);
    transcript.add(
      "  The machine stalled, and a heartbeat came before the order. The demo kills the new leader.",
      "",
    );
    await restart(context, killed);
  }
  throw new Error(
    `The machine is too slow: ${killsMax} times, a heartbeat came between the kill and the order.`,
  );
}

export const serverErrorScene: Scene = {
  title: "A dead leader, a 500, and the next heartbeat",
  introduction:
    "The front-end checks the leader every three seconds, and at no other time. Just after one of these\nheartbeats, the leader is killed, and the client orders.",
  async play(context) {
    const { client, traced, items } = context;
    const { killed, start } = await orderBetweenHeartbeats(context);
    const { cache } = await client.lookUp(items[0]);
    traced.expect(cache === "hit", "The cache still answers look-ups.");
    await expectElectionByHeartbeat(context, start, killed);
  },
};

export const missedOrdersScene: Scene = {
  title: "The old leader fetches the missed orders",
  introduction: "The killed replica is started again, and asks the others for the orders after its last one.",
  play: (context) =>
    expectReturnOfReplica(
      context,
      (events) => logLines(events).some((line) => line.includes("resync: fetches 1 missed order")),
      "fetched the order that it had missed",
    ),
};
