/** Waiting-room workloads: starts a market with a sale of 300 units, and generates the polls of its waiting buyers. */
import { randomUUID } from "node:crypto";
import { browserPost, formatRequest, shopOrigin } from "../lab/harness/browser-requests.ts";
import { createBuyerToken } from "../lab/harness/buyer-token.ts";
import { call, dataOf } from "../lab/harness/http.ts";
import type { MarketOptions } from "../lab/harness/market.ts";
import { IdempotencyKeys } from "../src/api/http/writes/idempotency-keys.ts";
import { issueTicket, readTicket } from "../src/api/services/waiting-room/ticket.ts";
import { present } from "../src/lib/assert.ts";
import { readSecret } from "../src/processes/supervisor/data-directory/data-directory.ts";
import { queuePath } from "./browsers.ts";
import { type BenchmarkSystem, bazaarSystem, type Server } from "./servers.ts";
import { buyersInTurn, loopOverBuyers, scriptedLoop, type Workload } from "./works.ts";

const tokenLifetimeMs = 3_600_000;

const shopFlags = ["--access", "shop", "--allow-origin", shopOrigin];
const flagsByKind = { open: [], shop: shopFlags, proxied: [...shopFlags, "--trust-proxy", "127.0.0.1"] };

/**
 * Defines a benchmark system that starts a fresh market with a sale. An `open` market needs no API keys,
 * a `shop` market requires them, and a `proxied` one also trusts a local proxy. The sale is paused, so that its queue
 * keeps its length.
 */
export function bazaarWithSale(
  name: string,
  kind: keyof typeof flagsByKind,
  options: MarketOptions = {},
): BenchmarkSystem {
  const start = async (): Promise<Server> => {
    const token = randomUUID();
    const environment = { BAZAAR_TOKEN: token };
    const server = await bazaarSystem(name, { ...options, words: flagsByKind[kind], environment }).start();
    const post = async (path: string, body: object): Promise<ReturnType<typeof dataOf>> =>
      dataOf(await call(server.url + path, { token, body }));
    try {
      await post("/stocks", { name: "LP", priceMinor: 100, quantity: 300 });
      await post("/sales", { name: "drop", items: ["LP"] });
      await post("/sales/drop/pause", {});
      if (kind === "open") return server;
      const { secret } = await post("/keys", { name: "web", scopes: ["checkout"] });
      return { ...server, token, secret: String(secret) };
    } catch (error) {
      await server.close();
      throw error;
    }
  };
  return { name, start };
}

/**
 * Builds the text of a poll, with placeholders for Lua's `string.format`: the token if there is one, the body's length
 * and the body. Without a token, it is the shorter request of a shop's server.
 */
function pollTemplate(hasToken: boolean): string {
  const request = browserPost(queuePath, "%s", {});
  const headers = hasToken ? request.headers : { "content-type": "application/json" };
  return formatRequest({ ...request, headers: { ...headers, "content-length": "%d" }, body: "%s" });
}

/** Gives the bare server the headers of a poll, with a token. The body is an order, which is all that it understands. */
export const measureBarePolls: Workload["measure"] = (server, seconds) => {
  const token = createBuyerToken("none", "customer-1", Date.now() + tokenLifetimeMs);
  const body = JSON.stringify({ type: "buy", lines: [{ id: 1, quantity: 1 }] });
  const script = `
local text = string.format(${JSON.stringify(pollTemplate(true))}, "${token}", ${body.length}, '${body}')
request = function() return text end`;
  return scriptedLoop(script, 64, 1)(server, seconds);
};

/**
 * Measures how fast a market answers queue polls. Buyers take turns on 64 connections, and send tokens if the market
 * requires them. To save time, this function signs their queue tickets itself instead of letting each buyer join.
 */
export const measurePolls: Workload["measure"] = loopOverBuyers(async (server) => {
  const { url, market, secret } = server;
  const keys = new IdempotencyKeys(present(market && readSecret(market.data), "the market's secret"));
  const first = { body: { customer: "first" }, ...(secret && { token: secret }) };
  const { ticket } = dataOf(await call(url + queuePath, first));
  const { sale, arrival } = present(readTicket(keys, String(ticket)), "a valid ticket");
  const buyers = Array.from({ length: buyersInTurn }, (_, i) => {
    const customer = `customer-${arrival}-${i}`;
    const token =
      secret === undefined ? "-" : createBuyerToken(secret, customer, Date.now() + tokenLifetimeMs);
    return `${token} ${issueTicket(keys, { sale, arrival, customer })}`;
  });
  const script = `
local requests = {}
init = function(args)
  for token, ticket in string.gmatch("${buyers.join(" ")}", "(%S+) (%S+)") do
    local body = '{"ticket":"' .. ticket .. '"}'
    requests[#requests + 1] = string.format(${JSON.stringify(pollTemplate(secret !== undefined))}, ${secret ? "token, " : ""}#body, body)
  end
end
request = function()
  turn = turn + 1
  return requests[turn % #requests + 1]
end`;
  return () => script;
}, 64);
