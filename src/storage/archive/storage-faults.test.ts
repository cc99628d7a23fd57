/**
 * Injects random storage faults, and checks that either the archive restores every order older than five seconds, or
 * the market reports that it cannot.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { byDepth } from "../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { MemoryObjects } from "./objects/objects.test-support.ts";
import { ArchiveFailure, listKeys, type MarketObjects } from "./objects/objects.ts";
import { countRestoredOrders, isArchiveHealthy, SimulatedMarket } from "./simulated-market.test-support.ts";

const firstSeed = Number(process.env.BAZAAR_TEST_SEED ?? 1);
const seedCount = byDepth(3, 4, 100);
const faultKinds = ["lost", "truncated", "slow", "refused", "reset"] as const;
type Fault = (typeof faultKinds)[number];

const firstHalf = (bytes: Uint8Array): Uint8Array => bytes.subarray(0, bytes.length >> 1);

/**
 * Wraps an object store so that it injects faults. With the fault "lost" or "truncated", a write reports success but
 * stores nothing or half. With "reset", it takes effect but reports a connection reset.
 */
function withInjectedFaults(
  objects: MarketObjects,
  draw: (key: string) => Fault | undefined,
  wait: () => Promise<void>,
): MarketObjects {
  async function request<Result>(key: string, act: (fault?: Fault) => Promise<Result>): Promise<Result> {
    const fault = draw(key);
    if (fault === "refused") throw new ArchiveFailure("503");
    const result = await act(fault);
    if (fault === "reset") throw new ArchiveFailure("ECONNRESET");
    return result;
  }
  return {
    put: (key, bytes) =>
      request(key, async (fault) => {
        // Do not delay the `alive-` objects, which signal that a full copy is still being written. The market does not
        // await those writes.
        if (fault === "slow" && !key.includes("/alive-")) await wait();
        if (fault !== "lost") await objects.put(key, fault === "truncated" ? firstHalf(bytes) : bytes);
      }),
    get: (key) =>
      request(key, (fault) =>
        objects.get(key).then((bytes) => (fault === "truncated" ? firstHalf(bytes) : bytes)),
      ),
    delete: (key) => request(key, () => objects.delete(key)),
    async *list(folder, after) {
      yield* await request(folder, async (fault) => {
        const keys = await listKeys(objects, folder, after);
        if (fault === "slow") await wait();
        return keys;
      });
    },
  };
}

async function runFaultScenario(t: TestContext, seed: number, seen: Set<string>): Promise<void> {
  const random = seededRandom(seed);
  const pick = <Value>(values: readonly Value[]): Value =>
    values[integerBetween(random, 0, values.length - 1)] as Value;
  const objects = new MemoryObjects();
  let [rate, kinds, slowLeft] = [0, faultKinds as readonly Fault[], 0];
  const requests = new Map<string, number>();
  // Give each object key its own random sequence of faults, so that the order in which concurrent reads finish does not
  // matter. Random ids within the keys are left out.
  const draw = (key: string): Fault | undefined => {
    const name = key.replace(/-\w{8}\/|[\w-]{36}$/, "");
    const state =
      requests.get(name) ?? Buffer.from(name).reduce((sum, byte) => (sum * 31 + byte) >>> 0, seed);
    requests.set(name, state + 1);
    const own = seededRandom(state);
    const fault = own() < rate ? kinds[integerBetween(own, 0, kinds.length - 1)] : undefined;
    if (fault !== undefined) seen.add(fault);
    return fault;
  };
  const judge = async (): Promise<void> => {
    const { status } = market;
    const isGreen = isArchiveHealthy(status);
    seen.add(isGreen ? "restored" : "reported");
    if (isGreen)
      assert.ok((await countRestoredOrders(objects)) >= market.promisedOrders, JSON.stringify(status));
  };
  const wait = async (): Promise<void> => {
    if (slowLeft-- > 0) await market.run(pick([1, 3, 7]));
  };
  const market = new SimulatedMarket(t, () => withInjectedFaults(objects, draw, wait));

  // First inject each kind of fault on its own into a healthy archive. Mixed with other faults, an undetected one could
  // be masked, because the market would report trouble anyway.
  for (const fault of faultKinds) {
    rate = 0;
    await market.skipAhead();
    [rate, kinds, slowLeft] = [0.3, [fault], 1];
    await market.run(6);
    await judge();
  }
  for (let run = 0; run < 6; run++) {
    [rate, kinds, slowLeft] = [pick([0.02, 0.1, 0.3, 1]), pick([faultKinds, [pick(faultKinds)]]), 2];
    if (random() < 0.5) market.compact();
    if (random() < 0.3) market.changeLeader();
    if (random() < 0.3) market.restart(pick([0, 1, 2]));
    await market.run(pick([2, 7]));
    await judge();
    if (random() < 0.6 || objects.stored.size === 0) continue;
    // Delete or damage an object after it was written. The market must detect that at a restart, or in its next
    // verification pass.
    const [key, bytes] = pick([...objects.stored].slice(-12));
    if (random() < 0.5) objects.stored.delete(key);
    else objects.stored.set(key, firstHalf(bytes));
    if (random() < 0.5) market.restart(0, 1, 2);
    else await market.skipAhead(24 * 60 * 60_000);
    await market.run(1);
    await judge();
  }
  rate = 0;
  await market.run(2);
  await market.skipAhead();
  await market.skipAhead();
  assert.ok(
    market.archivers.every(({ status }) => isArchiveHealthy(status)),
    "the archive recovers by itself",
  );
  await judge();
}

test("under random storage faults, either the archive can be restored or the market reports that it cannot", async (t) => {
  const seen = new Set<string>();
  for (let seed = firstSeed; seed < firstSeed + seedCount; seed++)
    await t.test(
      `the archive is restorable or reported as unhealthy, under the storage faults of BAZAAR_TEST_SEED=${seed}`,
      (part) => runFaultScenario(part, seed, seen),
    );
  // Check that every fault and both outcomes occurred, but only for the default seeds: other seeds may never draw some
  // kind of fault.
  if (firstSeed === 1) assert.deepEqual([...seen].sort(), [...faultKinds, "reported", "restored"].sort());
});
