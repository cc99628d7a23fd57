/** Sends the requests of the webhooks' operator and customers, until they are answered. */
import { present } from "../../../src/lib/assert.ts";
import type { Clients } from "../../sim/market/clients.ts";
import { okBody, type Page, readFeed, retryMs, untilAnswered } from "../../sim/market/until-answered.ts";
import type { Request } from "../../sim/modules/http.ts";
import type { Reply } from "../../sim/world/http-client.ts";
import { withOperatorToken } from "../waiting-room/storefront.ts";
import type { FeedChange } from "./model-record.ts";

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
  const reply = await untilAnswered(
    (attempt) => http.request(schedule.pick(ports), keyed, Math.min(attempt * timeoutStepMs, timeoutMsMax)),
    () => http.wait(schedule.random() * retryMs),
  );
  if (reply.status !== 200 && JSON.parse(reply.body).error.reason === tolerated) return undefined;
  okBody(reply, request);
  return reply;
}

/** Resolves to the reply's body. Any refusal fails the run. */
export async function requestJson<Data>(clients: Clients, request: Request): Promise<Page<Data>> {
  return JSON.parse(present(await sendUntilAnswered(clients, request), "a reply").body);
}

export const readChanges = (clients: Clients): Promise<readonly FeedChange[]> =>
  readFeed((url) => requestJson<FeedChange[]>(clients, { method: "GET", url }));
