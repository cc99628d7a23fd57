/** Sends the requests of the webhooks' operator and customers, until they are answered. */
import { assert, present } from "../../../src/lib/assert.ts";
import type { Clients } from "../../sim/market/clients.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { Reply } from "../../sim/world/http-client.ts";
import { withOperatorToken } from "../waiting-room/storefront.ts";
import type { FeedChange } from "./model-record.ts";

const retryMs = 300;
/** The timeout grows by this with each attempt, up to `timeoutMsMax`. */
const timeoutStepMs = 700;
const timeoutMsMax = 11_000;

/** Resolves to a reply with status 200, or to undefined after a refusal for the reason `tolerated`. */
export async function sendUntilAnswered(
  clients: Clients,
  request: Request,
  tolerated?: string,
): Promise<Reply | undefined> {
  const { schedule, ports, http } = clients;
  const headers = { ...request.headers, "idempotency-key": clients.newIdempotencyKey() };
  const keyed = withOperatorToken({ ...request, headers });
  for (let attempt = 1; ; attempt++) {
    const outcome = await http.request(
      schedule.pick(ports),
      keyed,
      Math.min(attempt * timeoutStepMs, timeoutMsMax),
    );
    if (outcome.kind === "reply" && ![429, 503, 504].includes(outcome.status)) {
      const { status, body } = outcome;
      if (status === 200) return outcome;
      assert(
        JSON.parse(body).error.reason === tolerated,
        () => `${request.method} ${request.url}: ${status} ${body}`,
      );
      return undefined;
    }
    await http.wait(schedule.random() * retryMs);
  }
}

/** Resolves to the reply's body. Any refusal fails the run. */
export async function requestJson<Data>(
  clients: Clients,
  request: Request,
): Promise<{ readonly data: Data; readonly next?: string }> {
  return JSON.parse(present(await sendUntilAnswered(clients, request), "a reply").body);
}

export async function readFeed(clients: Clients, after = "0"): Promise<readonly FeedChange[]> {
  const url = `/changes?after=${after}&limit=1000`;
  const { data, next } = await requestJson<readonly FeedChange[]>(clients, { method: "GET", url });
  return data.length === 0 ? data : [...data, ...(await readFeed(clients, next))];
}
