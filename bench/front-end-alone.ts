/**
 * One front-end with a fake order replica and a fake catalog in the same process. It has a real lease, so this
 * measures the cost of cache hits without the rest of the system.
 */
import { startWorld } from "../src/processes/frontend/testing/fake-world.test-support.ts";

const world = await startWorld({
  cache: 64,
  catalogs: 1,
  prepare: (replica) => {
    replica.leases.remainingMs = 250;
  },
});
process.send?.({ url: world.url });
process.once("disconnect", () => process.exit(0));
