/**
 * Simulates a shop's own server. In runs that sell scarce goods, all simulated clients call the market through it. It
 * records every answer, so that the reference models can check them.
 */
import { assert } from "../../../src/lib/assert.ts";
import type { Clients } from "../../sim/market/clients.ts";
import { sendGet } from "../../sim/market/reads.ts";
import { okBody, readFeed, retryMs, untilAnswered } from "../../sim/market/until-answered.ts";
import { jsonRequest } from "../../sim/market/writes.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { Reply } from "../../sim/world/http-client.ts";
import type { Call, CallOf, FeedChange, HoldOrOrder, RequestKinds, UnitsRequest } from "./model-recording.ts";

/** The operator's token, as `bazaar` subcommands send it. Other clients need no credentials in these runs. */
export const operatorToken = "the-sellers-token";

/**
 * At the end of a run, retries back off up to this delay. While no ended hold is in memory, a late payment's search of
 * the journal is valid for `endedHoldTicks` commands: 86,400 in a real market, but 1 here. Without a back-off, a
 * backlog of payments would outdate each other's searches forever.
 */
const retryMsMax = 10_000;
const pauseAfterStopMs = 500;

export const withOperatorToken = (request: Request): Request => ({
  ...request,
  headers: { ...request.headers, authorization: `Bearer ${operatorToken}` },
});

export function createStorefront(clients: Clients) {
  const { schedule, ports } = clients;
  /** The recorded requests with their answers, in the order in which they were answered. */
  const calls: Call[] = [];
  /** The names of the simulated clients that are still running. */
  const runningClients = new Set<string>();
  let lastNameSuffix = 0;

  function newName(prefix: string): string {
    return `${prefix}-${++lastNameSuffix}`;
  }

  /**
   * Waits for a random time between `leastMs` and `mostMs`. The wait ends early once the run has told its clients to
   * stop.
   */
  async function waitRandomTime(mostMs: number, leastMs = 0): Promise<void> {
    let leftMs = leastMs + schedule.random() * (mostMs - leastMs);
    do {
      await clients.http.wait(Math.min(leftMs, pauseAfterStopMs));
      leftMs -= pauseAfterStopMs;
    } while (leftMs > 0 && !clients.isStopped);
  }

  /**
   * Sends a request until it is answered, and records the call. Retries of a write reuse its idempotency key. The first
   * attempt goes to `port`.
   */
  async function sendUntilAnswered<Kind extends keyof RequestKinds>(
    kind: Kind,
    asked: RequestKinds[Kind][0],
    request: Request,
    port?: number,
  ): Promise<CallOf<Kind>> {
    const key = request.method === "GET" || kind === "queue" ? undefined : clients.newIdempotencyKey();
    const start = schedule.now;
    let delayMs = retryMs;
    const reply = await untilAnswered(
      (attempt) => clients.send((attempt === 1 && port) || schedule.pick(ports), request, key),
      async () => {
        await clients.waitToRetry(schedule.random() * delayMs);
        if (clients.isStopped) delayMs = Math.min(2 * delayMs, retryMsMax);
      },
    );
    return record(kind, asked, start, reply);
  }

  const post = <Kind extends keyof RequestKinds>(
    kind: Kind,
    asked: RequestKinds[Kind][0],
    url: string,
    body = {},
  ) => sendUntilAnswered(kind, asked, jsonRequest("POST", url, body));

  /**
   * Runs `free`, a request that frees units, and reads the item "Slice" at every front-end before and after it, to
   * detect stale caches. The freed units may be offered to a waiting list in a hold that also takes cake. "Slice" uses
   * the cake's stock, so every front-end must then drop it from its cache.
   */
  async function withCacheProbes(free: () => Promise<unknown>): Promise<void> {
    const readEverywhere = (): void => {
      for (const port of ports) void read("Slice", port);
    };
    readEverywhere();
    await clients.http.wait(10);
    await free();
    readEverywhere();
  }

  /** Reads an item at one front-end, without retries. */
  async function read(name: string, port: number): Promise<void> {
    const start = schedule.now;
    const reply = await sendGet(clients, port, clients.itemPath(name));
    if (reply !== undefined) record("read", { name }, start, reply);
  }

  function record<Kind extends keyof RequestKinds>(
    kind: Kind,
    asked: RequestKinds[Kind][0],
    start: number,
    { status, headers, body }: Reply,
  ): CallOf<Kind> {
    assert(
      [200, 403, 404, 409].includes(status),
      () => `${JSON.stringify(asked)} was answered ${status} ${body}`,
    );
    const position = headers.has("bazaar-position") ? Number(headers.get("bazaar-position")) : undefined;
    const call: CallOf<Kind> = { kind, asked, start, end: schedule.now, position, ...JSON.parse(body) };
    calls.push(call as Call);
    return call;
  }

  return {
    post,
    read,
    withCacheProbes,
    sendUntilAnswered,
    waitRandomTime,
    newName,
    runningClients,
    calls,
    clients,

    /**
     * Runs a simulated client, and resolves when it has finished. The simulated run does not end while a client is
     * running.
     */
    async runClient(prefix: string, client: (name: string) => Promise<unknown>): Promise<void> {
      const name = newName(prefix);
      runningClients.add(name);
      await client(name);
      runningClients.delete(name);
    },

    /** Sends a request whose answer the models do not need. */
    change(method: string, url: string, body: object = {}): Promise<CallOf<"other">> {
      return sendUntilAnswered("other", {}, jsonRequest(method, url, body));
    },

    /** Places an order for the lines or, if `expiresIn` is given, a hold that lasts that many seconds. */
    orderOrHold(
      claim: UnitsRequest,
      expiresIn?: number,
      sign = (request: Request) => request,
    ): Promise<CallOf<"claim">> {
      const asked = { ...claim, reference: newName("claim") };
      return sendUntilAnswered(
        "claim",
        asked,
        sign(jsonRequest("POST", expiresIn ? "/holds" : "/orders", { ...asked, expiresIn })),
      );
    },

    /**
     * Changes a hold's lines. Call this at most once for each hold, because the reference models that check the history
     * identify this request by the hold's id.
     */
    changeHold(
      { id, customer = "" }: HoldOrOrder,
      { lines, ticket }: Omit<UnitsRequest, "customer">,
    ): Promise<CallOf<"claim">> {
      return sendUntilAnswered(
        "claim",
        { customer, lines, ticket, hold: id },
        jsonRequest("PATCH", `/holds/${id}`, { lines, ticket }),
      );
    },

    async cancelLater({ number }: HoldOrOrder): Promise<void> {
      await waitRandomTime(2_500);
      await withCacheProbes(() => post("cancel", { number }, `/orders/${number}/cancel`));
    },

    readFeed(): Promise<readonly FeedChange[]> {
      return readFeed(async (url) => {
        const send = () => clients.request(schedule.pick(ports), { method: "GET", url });
        return okBody<FeedChange[]>(await untilAnswered(send, () => waitRandomTime(retryMs)), url);
      });
    },
  };
}
export type Storefront = ReturnType<typeof createStorefront>;
