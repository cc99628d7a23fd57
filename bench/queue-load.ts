/** Waiting-room workloads: starts a market with a sale of 300 units, and generates the polls of its waiting buyers. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { createBuyerToken } from "../lab/harness/buyer-token.ts";
import type { MarketOptions } from "../lab/harness/market.ts";
import { IdempotencyKeys } from "../src/api/http/writes/idempotency-keys.ts";
import { issueTicket, readTicket } from "../src/api/routes/waiting-room/ticket.ts";
import { present } from "../src/lib/assert.ts";
import { readSecret } from "../src/processes/supervisor/data-directory/data-directory.ts";
import type { CrowdOptions, CrowdResult } from "./browsers.ts";
import { pollRequest, queuePath } from "./page-requests.ts";
import { startProgram } from "./program.ts";
import { type BenchmarkSystem, bazaarSystem, type Server } from "./servers.ts";
import { TemporaryDirectory } from "./temporary-directory.ts";
import { shopOrigin } from "./workload.ts";
import { scriptedLoop, type Workload } from "./works.ts";

const tokenLifetimeMs = 3_600_000;
/**
 * More buyers than a front-end's token cache holds, so that every poll's token must be verified, as in a large crowd.
 */
const pollingBuyerCount = 110_000;
const checkoutEveryMs = 50;
const warmUpCheckouts = 100;

/**
 * Posts a JSON body, and resolves to the reply's `data`. It uses a keep-alive connection, or a fresh one if `isNew`.
 */
async function postJson(
  { url, ca }: Server,
  path: string,
  token: string | undefined,
  body: object,
  isNew = false,
): Promise<Readonly<Record<"id" | "secret" | "ticket", string>>> {
  const headers = { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) };
  const options = {
    method: "POST",
    headers,
    ca,
    servername: "localhost",
    signal: AbortSignal.timeout(30_000),
  };
  const reply = await new Promise<http.IncomingMessage>((resolve, reject) => {
    (ca === undefined ? http : https)
      .request(url + path, { ...options, ...(isNew && { agent: false }) }, resolve)
      .on("error", reject)
      .end(JSON.stringify(body));
  });
  const answer = await text(reply);
  if (reply.statusCode !== 200)
    throw new Error(`POST ${path} returned status ${reply.statusCode} instead of 200: ${answer}`);
  return JSON.parse(answer).data;
}

/**
 * Defines a benchmark system that starts a fresh market with a sale in each round. An `open` market needs no API keys,
 * a `shop` market requires them, and a `tls` market also serves HTTPS with a P-256 certificate.
 */
export function bazaarWithSale(
  name: string,
  kind: "open" | "shop" | "tls",
  options: MarketOptions = {},
): BenchmarkSystem {
  const start = async (): Promise<Server> => {
    const token = randomUUID();
    const directory = new TemporaryDirectory("sale");
    const [cert, key] = [join(directory.path, "cert.pem"), join(directory.path, "key.pem")];
    const words = kind === "open" ? [] : ["--access", "shop", "--allow-origin", shopOrigin];
    let started: Server | undefined;
    const close = async (): Promise<void> => {
      await started?.close();
      directory.remove();
    };
    try {
      if (kind === "tls") {
        const request =
          "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=localhost";
        execFileSync("openssl", [...request.split(" "), "-keyout", key, "-out", cert], { stdio: "ignore" });
        words.push("--tls-cert", cert, "--tls-key", key);
      }
      started = await bazaarSystem(name, { ...options, words, environment: { BAZAAR_TOKEN: token } }).start();
      const server = { ...started, close, ...(kind === "tls" && { ca: readFileSync(cert, "utf8") }) };
      await postJson(server, "/stocks", token, { name: "LP", priceMinor: 100, quantity: 300 });
      await postJson(server, "/sales", token, { name: "drop", items: ["LP"] });
      if (kind === "open") return server;
      const { secret } = await postJson(server, "/keys", token, { name: "web", scopes: ["checkout"] });
      return { ...server, secret };
    } catch (error) {
      await close();
      throw error;
    }
  };
  return { name, start };
}

/**
 * Measures how fast a market answers queue polls. Buyers take turns on 64 connections, and send tokens if the market
 * requires them. To save time, this function signs their queue tickets itself instead of letting each buyer join.
 */
export const measurePolls: Workload["measure"] = async (server, seconds) => {
  const { market, secret } = server;
  const keys = new IdempotencyKeys(present(market && readSecret(market.data), "the market's secret"));
  const { ticket } = await postJson(server, queuePath, secret, { customer: "first" });
  const { sale, arrival } = present(readTicket(keys, ticket), "a valid ticket");
  const buyers = Array.from({ length: pollingBuyerCount }, (_, i) => {
    const customer = `customer-${arrival}-${i}`;
    const token =
      secret === undefined ? "-" : createBuyerToken(secret, customer, Date.now() + tokenLifetimeMs);
    return `${token} ${issueTicket(keys, { sale, arrival, customer })}`;
  });
  const script = `
local requests, n = {}, 0
init = function(args)
  for token, ticket in string.gmatch("${buyers.join(" ")}", "(%S+) (%S+)") do
    local body = '{"ticket":"' .. ticket .. '"}'
    requests[#requests + 1] = string.format(${JSON.stringify(pollRequest(secret && "%s", "%s", "%d"))}, #body, ${secret ? "token, " : ""}body)
  end
end
request = function()
  n = n + 1
  return requests[n % #requests + 1]
end`;
  return await scriptedLoop(script, 64, 1)(server, seconds);
};

/**
 * Runs one checkout, and resolves to the latencies of its two requests in milliseconds. A buyer places a hold over a
 * new connection, and the shop confirms it over a keep-alive connection. Both use the same IP address, so the front-end
 * recognises the buyer's address, as it would for a buyer admitted from the queue.
 */
async function timeCheckout(server: Server, secret: string): Promise<readonly number[]> {
  const token = createBuyerToken(secret, randomUUID(), Date.now() + tokenLifetimeMs);
  const beganMs = performance.now();
  const { id } = await postJson(server, "/holds", token, { lines: [{ id: 1, quantity: 1 }] }, true);
  const heldMs = performance.now();
  await postJson(server, `/holds/${id}/confirm`, secret, {});
  return [heldMs - beganMs, performance.now() - heldMs];
}

/**
 * Runs the simulated crowd of browsers.ts while checkouts go on. Reports the crowd's polls as the operations, and the
 * checkout requests' latencies as p50 and p99.
 */
export const measureCrowd: Workload["measure"] = async (server, seconds) => {
  const secret = present(server.secret, "a key");
  const options: CrowdOptions = { port: Number(new URL(server.url).port), secret, ca: server.ca, seconds };
  for (let i = 0; i < warmUpCheckouts; i++) await timeCheckout(server, secret);
  const browsers = startProgram("./browsers.ts", [JSON.stringify(options)]);
  try {
    await browsers.reply();
    const checkouts = Array.from({ length: (1_000 * seconds) / checkoutEveryMs }, (_, i) =>
      sleep(i * checkoutEveryMs)
        .then(() => timeCheckout(server, secret))
        .catch(() => []),
    );
    const {
      polls: operations,
      buyers,
      demand,
      connections,
      errors,
    } = (await browsers.reply()) as CrowdResult;
    const times = (await Promise.all(checkouts)).flat().sort((a, b) => a - b);
    const at = (share: number): number => times[Math.floor(share * times.length)] ?? Number.NaN;
    const failed = checkouts.length - times.length / 2;
    return {
      operations,
      seconds,
      crowd: { buyers, demand, connections },
      p50Ms: at(0.5),
      p99Ms: at(0.99),
      errors: errors + failed,
    };
  } finally {
    await browsers.close();
  }
};
