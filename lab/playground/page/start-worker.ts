/** Starts the playground's simulation worker from a script that scripts/pages.ts embeds in the HTML page. */
import type { Request, Response } from "../protocol.ts";

/** Sends a request to the worker. Once the worker has failed, all requests are rejected. */
export type SendToWorker = (request: Request) => Promise<Response>;

export function startWorker(): SendToWorker {
  const { script, version } = JSON.parse(document.getElementById("worker")?.textContent ?? "{}");
  const url = URL.createObjectURL(new Blob([script], { type: "text/javascript" }));
  const worker = new Worker(url, { name: version });
  const waiting: PromiseWithResolvers<Response>[] = [];
  let failure: Error | undefined;
  worker.onmessage = ({ data }) => waiting.shift()?.resolve(data);
  worker.onerror = ({ message }) => {
    failure = new Error(message);
    worker.terminate();
    for (const { reject } of waiting.splice(0)) reject(failure);
  };
  return (request) => {
    if (failure !== undefined) return Promise.reject(failure);
    const response = Promise.withResolvers<Response>();
    waiting.push(response);
    worker.postMessage(request);
    return response.promise;
  };
}
