/** A client for the public API of the market that runs in a data directory. */

import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { bypassProxy } from "../../../lib/bypass-proxy.ts";
import { CommandFailure, commandFailure, exitCodes } from "../../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { parseJsonObject } from "../../../lib/json-object.ts";
import { readClusterFile } from "../data-directory/data-directory.ts";
import { readSupervisorFile } from "../data-directory/supervisor-file.ts";
import { askStatus, NotRunning } from "./control-client.ts";

/** Returns the URL of the running market, and exempts it from any proxy. Throws `NotRunning` if no market is running. */
export async function runningMarketUrl(data: string): Promise<string> {
  // Check first that the supervisor answers. supervisor.json may be left over from a killed process or copied from
  // another market, and its URL could then lead to the wrong market.
  await askStatus(data);
  const running = readSupervisorFile(resolve(data));
  if (running === undefined) throw new NotRunning(`No market is running in ${resolve(data)}.`);
  bypassProxy(new URL(running.url).hostname);
  return running.url;
}

/**
 * Returns a token that has every permission. Unless it comes from `BAZAAR_TOKEN`, it may be valid only until the market
 * stops.
 */
export function operatorToken(data: string): string | undefined {
  return process.env.BAZAAR_TOKEN || readSupervisorFile(resolve(data))?.localToken;
}

/** Sends a request to the market's API. `path` is what follows `/api/`. */
export type OperatorClient = (path: string, init?: RequestInit) => Promise<Response>;

const slowReplyNoticeMs = 15_000;

/**
 * Returns a function that sends requests to the running market with the operator's token. In a path, `RESOURCE` stands
 * for the market's name for its items, such as `stocks`. The function prints a notice if a reply is slow, and gives up
 * after five minutes without data.
 */
export async function createOperatorClient(data: string): Promise<OperatorClient> {
  const url = await runningMarketUrl(data);
  const cluster = readClusterFile(resolve(data));
  const resource = cluster?.kind === "valid" ? cluster.file.market.resource : "stocks";
  const token = operatorToken(data);
  return async (path, init = {}) => {
    const headers = new Headers(init.headers);
    if (token !== undefined) headers.set("authorization", `Bearer ${token}`);
    using _slowNotice = setTimeout(() => {
      console.error(
        `Still waiting for ${url}, for at most 5 minutes. ${quoteCommand("status")} shows its processes.`,
      );
    }, slowReplyNoticeMs);
    try {
      return await fetch(`${url}/api/${path.replace("RESOURCE", resource)}`, { ...init, headers });
    } catch (error) {
      const why =
        error instanceof Error && error.cause instanceof Error ? error.cause.message : String(error);
      throw new CommandFailure(exitCodes.unreachable, `${url} cannot be reached: ${why}`);
    }
  };
}

/** Sends one request as the market's operator. */
export async function requestAsOperator(
  data: string,
  path: string,
  init: RequestInit = {},
): Promise<Response> {
  return await (await createOperatorClient(data))(path, init);
}

/** Sends one request with a JSON body, or none, and returns the reply's `data`. An error becomes a `CommandFailure`. */
export async function requestJsonAsOperator<Data>(
  data: string,
  { method, path, body }: { readonly method: string; readonly path: string; readonly body?: object },
  ...advice: string[]
): Promise<Data> {
  const headers = { "idempotency-key": randomUUID(), ...(body && { "content-type": "application/json" }) };
  const init = { method, headers, ...(body && { body: JSON.stringify(body) }) };
  let response = await requestAsOperator(data, path, init);
  // A 504 means that the outcome is unknown, so retry with the same idempotency key. Running the subcommand again would
  // use a new key, and could repeat the effect, such as creating a second API key.
  for (let repeats = 0; response.status === 504 && repeats < 2; repeats++) {
    await response.body?.cancel();
    response = await requestAsOperator(data, path, init);
  }
  if (!response.ok) throw commandFailure(await errorMessageOf(response), ...advice);
  return ((await response.json()) as { readonly data: Data }).data;
}

/**
 * The message of an error reply, without advice that only an HTTP client can follow. The user of a subcommand chooses
 * neither its Idempotency-Key nor its query parameters.
 */
export async function errorMessageOf(response: Response): Promise<string> {
  const error = parseJsonObject(await response.text())?.error as
    | Partial<Record<"message" | "plainMessage", string>>
    | undefined;
  return error?.plainMessage ?? error?.message ?? `The market answered with status ${response.status}.`;
}
