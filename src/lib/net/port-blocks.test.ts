import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "../random.ts";
import { internalHost, PortAllocator } from "./port-blocks.ts";

test("two markets never choose the same port, even before either listens on it", async () => {
  const chosen = new Set<number>();
  for (const ports of [new PortAllocator(seededRandom(1)), new PortAllocator(seededRandom(1))]) {
    // Choose more ports than one block contains.
    for (let i = 0; i < 100; i++) chosen.add(await ports.choose(internalHost));
  }
  assert.equal(chosen.size, 200);
});

test("`PortAllocator.choose` skips the port that the caller excludes", async () => {
  const ports = new PortAllocator(seededRandom(2));
  const next = (await ports.choose(internalHost)) + 1;
  assert.notEqual(await ports.choose(internalHost, next), next);
});
