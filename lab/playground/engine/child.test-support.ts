/**
 * Runs the playground's engine in a child process, which stands in for the browser's web worker in tests. Start it with
 * the module hook lab/sim/hooks.ts.
 */
import type { WorkerRequest } from "../protocol.ts";
import { Playground } from "./playground.ts";

const [version = ""] = process.argv.slice(2);
const playground = new Playground(version);
process.on("message", (request: WorkerRequest) => {
  void playground.handle(request).then((response) => process.send?.(response));
});
