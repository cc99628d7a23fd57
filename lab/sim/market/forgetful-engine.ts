/**
 * The last phase of some simulated runs that keep the log in an external store, such as etcd. That store loses all of
 * its data, or is restored from a backup that lacks acknowledged orders. Then an operator restarts replicas at random,
 * some with an empty directory.
 *
 * The market must take no further order. Each replica that was not restarted must stop with an error, and still have
 * all orders in its database.
 */
import { assert } from "../../../src/lib/assert.ts";
import { backUpEngine, cutFromEngine, restoreEngine } from "../modules/engine.ts";
import type { Clients } from "./clients.ts";
import type { SimCluster } from "./cluster.ts";
import type { OrderReplica } from "./order-replica.ts";
import { jsonRequest } from "./writes.ts";

export interface DataLossScenarioContext {
  readonly cluster: SimCluster;
  readonly clients: Clients;
  until(what: string, condition: () => boolean): Promise<void>;
  /** Whether all replicas have the same state. */
  agree(): boolean;
}

/**
 * How long the test keeps checking that no order is accepted after the external log store (etcd or PostgreSQL) has lost
 * its data. This is longer than the store's simulated outages, and long enough for several changes of leader.
 */
const watchAfterLossMs = 15_000;
const unnoticedMs = 8_000;

export async function loseEngineData({
  cluster,
  clients,
  until,
  agree,
}: DataLossScenarioContext): Promise<void> {
  const { schedule, frontendPorts } = cluster;
  const backup = schedule.chance(0.3) ? undefined : backUpEngine();
  const trade = async (): Promise<boolean> => {
    const request = jsonRequest("POST", "/orders", {
      name: "Rope",
      quantity: 1,
      type: schedule.pick(["buy", "sell"]),
    });
    const outcome = await clients.request(schedule.pick(frontendPorts), request);
    return outcome.kind === "reply" && outcome.status === 200;
  };
  let isPlaced = false;
  void (async () => {
    while (!(await trade())) await clients.http.wait(100);
    isPlaced = true;
  })();
  await until("an order is placed after the engine's backup", () => isPlaced && agree());
  const { orders = 0, position = 0 } = cluster.replicas[0]?.process.running?.status() ?? {};
  // Wait until the supervisor has recorded the order's log position, which takes about a second. A replica that has
  // lost its own data too relies on that record to notice that the log lacks the order.
  await until("the supervisor knows of the order", () => cluster.highestPosition >= position);

  schedule.trace(
    () => `== the engine ${backup === undefined ? "loses its data" : "is restored from a backup"}`,
  );
  const failed = cluster.expectLostLog();
  restoreEngine(backup);
  const untouched = cluster.replicas.filter((replica) => !maybeRestartReplica(cluster, replica));
  // A replica that cannot reach the engine does not notice the loss, so the others can still copy its state.
  if (untouched[0] !== undefined && schedule.chance(0.7)) cutFromEngine(untouched[0].machine, unnoticedMs);
  if (schedule.chance(0.5)) cluster.addReplica(() => {});
  for (
    const end = schedule.now + watchAfterLossMs;
    schedule.now < end;
    await schedule.run(schedule.now + 200)
  ) {
    const message =
      "the market accepted a new order, but should have stopped, because its log has lost acknowledged orders";
    void trade().then((isFilled) => schedule.expect(!isFilled, () => message));
  }
  await until("the replicas that ran have failed", () =>
    untouched.every(({ process }) => failed.has(process)),
  );
  for (const { process, disk } of untouched) {
    const stored = disk.store.rows.mutableRows.orders.length;
    assert(
      stored >= orders,
      () => `${process.name} stopped with ${stored} of ${orders} orders in its database`,
    );
  }
}

/**
 * Chooses at random whether to restart the replica, and whether to wipe its disk first. Returns whether it restarts the
 * replica.
 */
function maybeRestartReplica(cluster: SimCluster, { machine, disk }: OrderReplica): boolean {
  const { schedule } = cluster;
  if (schedule.chance(0.4)) return false;
  cluster.kill(machine);
  if (schedule.chance(0.6)) disk.loseEverything();
  schedule.after(schedule.random() * 3_000, () => cluster.start(machine));
  return true;
}
