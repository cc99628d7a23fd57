/** Node's global variables that the simulator uses, for a browser's worker. The bundler imports them wherever they are named. */
import { EventEmitter } from "node:events";

export { Buffer } from "./buffer.ts";

/**
 * The schedule relies on `process.nextTick` to run after all microtasks, also those that they add. A browser drains its
 * microtasks after each listener of an event. So one message serves many ticks, which is much faster than a task for each.
 */
const ticksPerMessage = 64;

/** Returns a function that queues a callback. Each task of the browser runs at most `perTask` of them. */
function callbackQueue(perTask: number): (run: () => void) => void {
  const waiting: (() => void)[] = [];
  const { port1, port2 } = new MessageChannel();
  let isPosted = false;
  const post = (): void => {
    isPosted = waiting.length > 0;
    if (isPosted) port2.postMessage(0);
  };
  for (let i = 0; i < perTask; i++) port1.addEventListener("message", () => waiting.shift()?.());
  port1.addEventListener("message", post);
  port1.start();
  return (run) => {
    waiting.push(run);
    if (!isPosted) post();
  };
}

export const process = Object.assign(new EventEmitter(), {
  env: {},
  nextTick: callbackQueue(ticksPerMessage),
  memoryUsage: { rss: (): number => 0 },
});

export const setImmediate = callbackQueue(1);
export { setImmediate as "globalThis.setImmediate" };

(globalThis as unknown as EventTarget).addEventListener("unhandledrejection", (event) => {
  if ("reason" in event && process.emit("unhandledRejection", event.reason)) event.preventDefault();
});
