/** Starts the playground's simulation worker from a script that scripts/pages.ts embeds in the HTML page. */
import type { WorkerRequest, WorkerResponse } from "../protocol.ts";

/** Sends a request to the worker. Once the worker has failed, all requests are rejected. */
export type SendToWorker = (request: WorkerRequest) => Promise<WorkerResponse>;

export function startWorker(): SendToWorker {
  const { script, version } = JSON.parse(document.getElementById("worker")?.textContent ?? "{}");
  const url = URL.createObjectURL(new Blob([script], { type: "text/javascript" }));
  const worker = new Worker(url, { name: version });
  const waiting: PromiseWithResolvers<WorkerResponse>[] = [];
  let failure: Error | undefined;
  worker.onmessage = ({ data }) => waiting.shift()?.resolve(data);
  worker.onerror = ({ message }) => {
    failure = new Error(message);
    worker.terminate();
    for (const { reject } of waiting.splice(0)) reject(failure);
  };
  return (request) => {
    if (failure !== undefined) return Promise.reject(failure);
    const response = Promise.withResolvers<WorkerResponse>();
    waiting.push(response);
    worker.postMessage(request);
    return response.promise;
  };
}
