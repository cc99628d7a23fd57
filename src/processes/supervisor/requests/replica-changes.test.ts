import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import {
  type ClusterFile,
  dataFormat,
  marketHash,
  nextReplicaIdOf,
  parseClusterFile,
  replicasOf,
} from "../data-directory/cluster-file.ts";
import { ReplicaChanges, type ReplicaChangesOwner, removeUnfinishedReplicas } from "./replica-changes.ts";

const market = { name: "fruit", resource: "products", currency: "USD", sides: ["buy"], items: [] } as const;
const initialClusterFile: ClusterFile = {
  format: dataFormat,
  cluster: "0123456789abcdef0123456789abcdef",
  engine: "embedded",
  orders: 3,
  market,
  marketHash: marketHash(market),
};

/**
 * Builds a fake `ReplicaChangesOwner` for the replicas in `file`. Any call that the test does not expect fails the test.
 */
function createFakeOwner(file: ClusterFile, given: Partial<ReplicaChangesOwner> = {}): ReplicaChangesOwner {
  const unasked = (): never => assert.fail("nothing is made");
  const supervisor = {
    add: unasked,
    process: () => undefined,
    remove: async () => undefined,
    updateLocalReplicas: () => undefined,
    status: async () => assert.fail("nobody is asked"),
    emit: () => assert.fail("nothing is told"),
  };
  const orders = replicasOf(file).map(({ id }) => ({ id, name: `order-${id}`, host: "127.0.0.1", port: id }));
  const makers = { format: unasked, layOut: unasked };
  return {
    usesEmbeddedLog: true,
    directory: "/nowhere",
    supervisor,
    file,
    orders,
    ...makers,
    ...given,
  };
}

test("a cluster.json without a replica list has the initial replicas 1 to 3, and the next replica id is 4", () => {
  assert.deepEqual(
    replicasOf(initialClusterFile).map(({ id }) => id),
    [1, 2, 3],
  );
  assert.equal(nextReplicaIdOf(initialClusterFile), 4);
});

test("at startup, a replica whose creation was interrupted is deleted, and its id is not reused", (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-forming-"));
  t.after(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, "order-4"));
  mkdirSync(join(directory, "order-5"));
  const replicas = [
    ...replicasOf(initialClusterFile),
    { id: 4, standing: "joining" },
    { id: 5, standing: "forming" },
  ] as const;
  const kept = removeUnfinishedReplicas(directory, { ...initialClusterFile, replicas, nextReplica: 6 });
  assert.deepEqual(replicasOf(kept), replicas.slice(0, 4));
  assert.equal(nextReplicaIdOf(kept), 6);
  assert.deepEqual(
    [4, 5].map((id) => existsSync(join(directory, `order-${id}`))),
    [true, false],
  );
  const read = parseClusterFile(readFileSync(join(directory, "cluster.json"), "utf8"));
  assert.deepEqual(read, { kind: "valid", file: kept });
});

test("adding a replica is refused if there are already seven", async () => {
  const replicas = [1, 2, 3, 5, 6, 8, 9].map((id) => ({ id, standing: "member" }) as const);
  const changes = new ReplicaChanges(createFakeOwner({ ...initialClusterFile, replicas, nextReplica: 10 }));
  const reply = await changes.add();
  assert.ok(reply.kind === "refused");
  assert.match(reply.message, /There are 7 order replicas, and a group has at most 7/);
});

test("if a replica's removal cannot be saved in cluster.json, the supervisor warns and retries until it succeeds", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const directory = mkdtempSync(join(tmpdir(), "bazaar-leaving-"));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const file: ClusterFile = {
    ...initialClusterFile,
    replicas: [...replicasOf(initialClusterFile), { id: 4, standing: "leaving" }],
    nextReplica: 5,
  };
  const members = replicasOf(initialClusterFile).map(({ id }) => ({ id, role: "voter" as const }));
  const place = { pid: 1, address: "127.0.0.1", port: 1, up: true, life: "ready", restarts: 0 } as const;
  const leader = {
    ...place,
    name: "order-1",
    role: "order",
    id: 1,
    members,
    membersCommitted: true,
  } as const;
  const told = Promise.withResolvers<readonly [string, string]>();
  const removed = Promise.withResolvers<readonly string[]>();
  const host = createFakeOwner(file, { directory });
  const changes = new ReplicaChanges({
    ...host,
    supervisor: {
      ...host.supervisor,
      status: async () => {
        const market = { market: "fruit", resource: "products", engine: "embedded" };
        return { ...market, leader: "order-1", term: 1, processes: [leader] };
      },
      emit: (process, event) =>
        told.resolve([process, event.kind === "warning" ? event.message : event.kind]),
      updateLocalReplicas: (orders) => removed.resolve(orders.map(({ name }) => name)),
    },
  });
  rmSync(directory, { recursive: true });
  changes.resume();
  const [process, message] = await told.promise;
  assert.equal(process, "order-4");
  assert.match(message, /its removal cannot be recorded.*ENOENT/);
  mkdirSync(directory);
  // Let the code under test set its retry timer before the clock is advanced.
  await new Promise((resolve) => setImmediate(resolve));
  t.mock.timers.tick(60_000);
  assert.deepEqual(await removed.promise, ["order-1", "order-2", "order-3"]);
  const read = parseClusterFile(readFileSync(join(directory, "cluster.json"), "utf8"));
  assert.deepEqual(read.kind === "valid" && replicasOf(read.file), replicasOf(initialClusterFile));
});
