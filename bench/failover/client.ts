/**
 * A client of the failover benchmark, in a process of its own. It runs from a `ClientTask` message until the next
 * message, and then sends a `ClientReport`. It never repeats a request, so every failure is counted.
 */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { Agent, request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { systemErrorCode } from "../../src/lib/failure.ts";
import { EventClock, monotonicMs } from "../../src/processes/supervisor/children/event-clock.ts";
import { itemCount } from "../workload.ts";
import type { ClientReport, FailureKind } from "./sample.ts";

export interface Target {
  readonly kind: "bazaar" | "asterix" | "etcd";
  /** A connection moves to the next URL after a failure. Bazaar's connections are spread over the URLs. */
  readonly urls: readonly string[];
}

/** Each connection sends one request at a time, and pauses after it. */
interface Pace {
  readonly connections: number;
  readonly pauseMs: number;
}

export interface ClientTask {
  readonly target: Target;
  readonly orders: Pace;
  readonly reads: Pace;
}

/** A path, and the JSON body if the request is a POST. */
type PlainRequest = readonly [path: string, body?: object];

interface Protocol {
  readonly order: (item: string, id: string) => PlainRequest;
  readonly read: (item: string) => PlainRequest;
  readonly timeoutMs: number;
}

const lookUp = (item: string): PlainRequest => [`/stocks/${encodeURIComponent(item)}`];
/** Longer than a front-end waits before it answers 504. */
const marketTimeoutMs = 15_000;
const protocols: Readonly<Record<Target["kind"], Protocol>> = {
  bazaar: {
    order: (name, reference) => ["/orders", { name, quantity: 1, type: "buy", reference }],
    read: lookUp,
    timeoutMs: marketTimeoutMs,
  },
  asterix: {
    order: (name) => ["/orders", { name, quantity: 1, type: "buy" }],
    read: lookUp,
    timeoutMs: marketTimeoutMs,
  },
  etcd: {
    order: (item, id) => ["/v3/kv/put", { key: btoa(id), value: btoa(item) }],
    read: (item) => ["/v3/kv/range", { key: btoa(item) }],
    // A write that a member forwards to the dead leader is lost. With a long timeout, the gap would show that timeout
    // instead of the election.
    timeoutMs: 250,
  },
};

/** After the stop message, a connection goes on for at most this long to get the answer that ends its gap. */
const lastAnswerWithinMs = 30_000;
const clock = new EventClock();
const now = (): number => clock.unixMs(monotonicMs());

/** Resolves to `undefined` if the request was answered with status 200. */
function send(url: string, [path, body]: PlainRequest, agent: Agent, timeout: number) {
  return new Promise<FailureKind | undefined>((resolve) => {
    const fail = (error: Error): void =>
      resolve(systemErrorCode(error) === "ECONNREFUSED" ? "refused" : "broken");
    const post = body && { method: "POST", headers: { "content-type": "application/json" } };
    const sent = request(url + path, { agent, timeout, ...post }, (reply) => {
      const { statusCode = 0 } = reply;
      reply.on("end", () => resolve(statusCode === 200 ? undefined : `answered ${statusCode}`));
      reply.on("error", fail).resume();
    });
    sent.on("error", fail).on("timeout", () => {
      resolve("timed out");
      sent.destroy();
    });
    sent.end(body && JSON.stringify(body));
  });
}

async function runTask({ target, orders, reads }: ClientTask): Promise<ClientReport> {
  const protocol = protocols[target.kind];
  const answers: ClientReport["answers"][number][] = [];
  const failures: ClientReport["failures"][number][] = [];
  let stoppedAt = Number.POSITIVE_INFINITY;
  process.once("message", () => {
    stoppedAt = now();
  });
  const runConnection = async (isOrdering: boolean, pauseMs: number, index: number): Promise<void> => {
    const agent = new Agent({ keepAlive: true });
    let [urlIndex, answeredAt] = [target.kind === "bazaar" ? index : 0, 0];
    while (answeredAt < stoppedAt && now() < stoppedAt + lastAnswerWithinMs) {
      const [item, id] = [`item ${1 + Math.floor(Math.random() * itemCount)}`, randomUUID()];
      const url = target.urls[urlIndex % target.urls.length] ?? "";
      const next = isOrdering ? protocol.order(item, id) : protocol.read(item);
      const kind = await send(url, next, agent, protocol.timeoutMs);
      if (kind === undefined) {
        answeredAt = now();
        if (isOrdering) answers.push({ at: answeredAt, id });
      } else {
        failures.push({ at: now(), kind });
        urlIndex++;
      }
      await sleep(pauseMs);
    }
    agent.destroy();
  };
  const runAll = (isOrdering: boolean, { connections, pauseMs }: Pace): Promise<void>[] =>
    Array.from({ length: connections }, (_, i) => runConnection(isOrdering, pauseMs, i));
  await Promise.all([...runAll(true, orders), ...runAll(false, reads)]);
  return { answers, failures };
}

process.on("disconnect", () => process.exit());
process.send?.("ready");
for (;;) {
  const [task] = (await once(process, "message")) as [ClientTask];
  const report = await runTask(task);
  process.send?.(report);
}
