import assert from "node:assert/strict";
import { longTest } from "../../lib/depth.test-support.ts";
import { createFilledDatabase, failsWith, Scratch } from "./scratch.test-support.ts";

longTest(
  "a paced scrub ends without a verdict when it is stopped, a deep check or a copy begins, or the store closes",
  async () => {
    const scratch = new Scratch();
    scratch.begin();
    try {
      await createFilledDatabase(scratch, 5);
      let store = await scratch.open();
      const interrupt = (event: () => Promise<unknown>) =>
        Promise.all([
          assert.rejects(store.digest(true), failsWith("unavailable", /gave way|being copied/)),
          event(),
        ]);
      await interrupt(async () => assert.deepEqual((await store.digest()).problems, []));
      await interrupt(async () => store.stopPacedScrub());
      await interrupt(() => store.close());
      store = await scratch.open();
      await interrupt(() => store.beginCopy());
      assert.deepEqual(scratch.failures, []);
    } finally {
      await scratch.end();
    }
  },
);
