/**
 * The entry point of the playground's web worker, which runs the simulation. The page passes the version of the code in
 * the worker's `name`.
 */
import type { WorkerRequest, WorkerResponse } from "../protocol.ts";
import { Playground } from "./playground.ts";

/**
 * Declares the web worker's global scope by hand, because this folder is type-checked with Node's types, like the
 * production code that it runs.
 */
declare const self: {
  readonly name: string;
  onmessage: (event: { readonly data: WorkerRequest }) => void;
  postMessage(response: WorkerResponse): void;
};

const playground = new Playground(self.name);

self.onmessage = ({ data }) => void playground.handle(data).then((response) => self.postMessage(response));
