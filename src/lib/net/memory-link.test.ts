import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { present } from "../assert.ts";
import { linkInMemory, MemorySocket, memoryPortAt } from "./memory-link.ts";

test("an in-memory socket delivers all written data, asynchronously and in order, before emitting `close`", async () => {
  const socket = new MemorySocket();
  const received: string[] = [];
  socket.peer.on("data", (chunk) => received.push(`${chunk}`));
  for (const text of ["one", "two"]) socket.write(Buffer.from(text));
  socket.destroy();
  socket.write(Buffer.from("late"));
  assert.deepEqual([received, socket.writableLength], [[], 6]);
  await Promise.all([once(socket, "close"), once(socket.peer, "close")]);
  assert.deepEqual([received, socket.writableLength], [["one", "two"], 0]);
});

test("two memory sockets that keep answering each other do not starve the event loop", async () => {
  const socket = new MemorySocket();
  let left = 1_000;
  for (const end of [socket, socket.peer])
    end.on("data", (chunk) => (--left > 0 ? end.write(chunk) : end.destroy()));
  socket.write(Buffer.of(1));
  await nextTurn();
  assert.ok(left > 900, `${left} left`);
  await once(socket, "close");
  assert.equal(left, 0);
});

test("an in-memory port accepts pending connections once it has a listener, except those that were closed while waiting", async () => {
  const address = { host: "memory", port: 1 };
  linkInMemory(address);
  const port = present(memoryPortAt(address), "the port");
  const events: string[] = [];
  port.connect(() => events.push("abandoned")).destroy();
  port.connect(() => events.push("ready"));
  await nextTurn();
  port.listen(() => events.push("accepted"));
  await nextTurn();
  assert.deepEqual(events, ["accepted", "ready"]);
});
