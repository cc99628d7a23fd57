/**
 * Replacements for the Node globals that the simulator uses, for a browser's worker. The bundler injects them into
 * every module that refers to them.
 */
import { EventEmitter } from "node:events";

export { Buffer } from "./buffer.ts";

/**
 * `process.nextTick` is emulated with a MessageChannel. This is how many callbacks each message runs.
 *
 * The simulator needs all microtasks to finish before each callback. Browsers finish them after every event listener,
 * so each callback gets its own listener. Many listeners per message are much faster than one message per callback.
 */
const ticksPerMessage = 64;

/**
 * Creates a queue of callbacks, and returns the function that adds to it. Each browser task runs at most `perTask`
 * callbacks.
 */
function createCallbackQueue(perTask: number): (run: () => void) => void {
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
  nextTick: createCallbackQueue(ticksPerMessage),
  memoryUsage: { rss: (): number => 0 },
});

export const setImmediate = createCallbackQueue(1);
export { setImmediate as "globalThis.setImmediate" };

(globalThis as unknown as EventTarget).addEventListener("unhandledrejection", (event) => {
  if ("reason" in event && process.emit("unhandledRejection", event.reason)) event.preventDefault();
});
