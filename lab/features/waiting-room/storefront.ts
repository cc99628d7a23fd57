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

export class Storefront {
  readonly clients: Clients;
  /** The recorded requests with their answers, in the order in which they were answered. */
  readonly calls: Call[] = [];
  /** The names of the simulated clients that are still running. */
  readonly runningClients = new Set<string>();
  #lastNameSuffix = 0;

  constructor(clients: Clients) {
    this.clients = clients;
  }

  newName(prefix: string): string {
    return `${prefix}-${++this.#lastNameSuffix}`;
  }

  /**
   * Runs a simulated client, and resolves when it has finished. The simulated run does not end while a client is
   * running.
   */
  async runClient(prefix: string, client: (name: string) => Promise<unknown>): Promise<void> {
    const name = this.newName(prefix);
    this.runningClients.add(name);
    await client(name);
    this.runningClients.delete(name);
  }

  /**
   * Waits for a random time between `leastMs` and `mostMs`. The wait ends early once the run has told its clients to
   * stop.
   */
  async waitRandomTime(mostMs: number, leastMs = 0): Promise<void> {
    const { clients } = this;
    let leftMs = leastMs + clients.schedule.random() * (mostMs - leastMs);
    do {
      await clients.http.wait(Math.min(leftMs, pauseAfterStopMs));
      leftMs -= pauseAfterStopMs;
    } while (leftMs > 0 && !clients.isStopped);
  }

  /**
   * Sends a request until it is answered, and records the call. Retries of a write reuse its idempotency key. The first
   * attempt goes to `port`.
   */
  async sendUntilAnswered<Kind extends keyof RequestKinds>(
    kind: Kind,
    asked: RequestKinds[Kind][0],
    request: Request,
    port?: number,
  ): Promise<CallOf<Kind>> {
    const { clients } = this;
    const { schedule, ports } = clients;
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
    return this.#record(kind, asked, start, reply);
  }

  /** Sends a request whose answer the models do not need. */
  change(method: string, url: string, body: object = {}): Promise<CallOf<"other">> {
    return this.sendUntilAnswered("other", {}, jsonRequest(method, url, body));
  }

  /** Places an order for the lines or, if `expiresIn` is given, a hold that lasts that many seconds. */
  orderOrHold(
    claim: UnitsRequest,
    expiresIn?: number,
    sign = (request: Request) => request,
  ): Promise<CallOf<"claim">> {
    const asked = { ...claim, reference: this.newName("claim") };
    return this.sendUntilAnswered(
      "claim",
      asked,
      sign(jsonRequest("POST", expiresIn ? "/holds" : "/orders", { ...asked, expiresIn })),
    );
  }

  /**
   * Changes a hold's lines. Call this at most once for each hold, because the reference models that check the history
   * identify this request by the hold's id.
   */
  changeHold(
    { id, customer = "" }: HoldOrOrder,
    { lines, ticket }: Omit<UnitsRequest, "customer">,
  ): Promise<CallOf<"claim">> {
    return this.sendUntilAnswered(
      "claim",
      { customer, lines, ticket, hold: id },
      jsonRequest("PATCH", `/holds/${id}`, { lines, ticket }),
    );
  }

  async cancelLater({ number }: HoldOrOrder): Promise<void> {
    await this.waitRandomTime(2_500);
    await this.withCacheProbes(() =>
      this.sendUntilAnswered("cancel", { number }, jsonRequest("POST", `/orders/${number}/cancel`, {})),
    );
  }

  /**
   * Runs `free`, a request that frees units, and reads the item "Slice" at every front-end before and after it, to
   * detect stale caches. The freed units may be offered to a waiting list in a hold that also takes cake. "Slice" uses
   * the cake's stock, so every front-end must then drop it from its cache.
   */
  async withCacheProbes(free: () => Promise<unknown>): Promise<void> {
    const readEverywhere = (): void => {
      for (const port of this.clients.ports) void this.read("Slice", port);
    };
    readEverywhere();
    await this.clients.http.wait(10);
    await free();
    readEverywhere();
  }

  /** Reads an item at one front-end, without retries. */
  async read(name: string, port: number): Promise<void> {
    const { clients } = this;
    const start = clients.schedule.now;
    const reply = await sendGet(clients, port, clients.itemPath(name));
    if (reply !== undefined) this.#record("read", { name }, start, reply);
  }

  readFeed(): Promise<readonly FeedChange[]> {
    const { clients } = this;
    return readFeed(async (url) => {
      const send = () => clients.request(clients.schedule.pick(clients.ports), { method: "GET", url });
      return okBody<FeedChange[]>(await untilAnswered(send, () => this.waitRandomTime(retryMs)), url);
    });
  }

  #record<Kind extends keyof RequestKinds>(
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
    const call: CallOf<Kind> = {
      kind,
      asked,
      start,
      end: this.clients.schedule.now,
      position,
      ...JSON.parse(body),
    };
    this.calls.push(call as Call);
    return call;
  }
}
