/**
 * A webhook's receiver, in a process of its own. It takes 100 ms, and always refuses one order in 1,000. The path `/down`
 * refuses everything, and a GET returns the `ReceiverCounts`. The program sends its URL to its parent.
 */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

export interface ReceiverCounts {
  /** The receiver's monotonic time. */
  readonly atMs: number;
  /** The number of distinct changes, so that repeats do not count. */
  readonly accepted: number;
  readonly refused: number;
  /** The longest time from a change to its acceptance. */
  readonly lagMsMax: number;
  readonly lastBody: string;
}

export interface ReceivedEvent {
  readonly timestamp: string;
  readonly data: { readonly id: string; readonly order?: { readonly number: number } };
}

const answerMs = 100;
const [accepted, refused] = [new Set<string>(), new Set<string>()];
let [lagMsMax, lastBody] = [0, ""];

async function receive(body: string): Promise<number> {
  const { timestamp, data } = JSON.parse(body) as ReceivedEvent;
  await sleep(answerMs);
  if (data.order !== undefined && data.order.number % 1_000 === 500) {
    refused.add(data.id);
    return 500;
  }
  accepted.add(data.id);
  lagMsMax = Math.max(lagMsMax, Date.now() - Date.parse(timestamp));
  lastBody = body;
  return 204;
}

const counts = (): ReceiverCounts => ({
  atMs: performance.now(),
  accepted: accepted.size,
  refused: refused.size,
  lagMsMax,
  lastBody,
});

const server = createServer((request, response) => {
  if (request.method === "GET") response.end(JSON.stringify(counts()));
  else if (request.url === "/down") response.writeHead(502).end();
  else
    text(request)
      .then(receive)
      .then(
        (status) => response.writeHead(status).end(),
        () => response.destroy(),
      );
}).listen(0, "127.0.0.1", () => process.send?.(`http://127.0.0.1:${(server.address() as AddressInfo).port}`));
process.once("disconnect", () => process.exit(0));
