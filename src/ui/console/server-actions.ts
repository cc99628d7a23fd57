/** Implements the console screens' `ConsoleActions` by sending HTTP requests to the console's server. */
import type { ConsoleActions } from "../shared/actions.ts";

const simulationWarning = `Simulated buyers place REAL orders in this market. They take its stock, count as its revenue, and reach its webhooks.

Continue only if this market is for practice.`;

async function readErrorMessage(response: Response): Promise<string> {
  try {
    return ((await response.json()) as { error: { message: string } }).error.message;
  } catch {
    return `The console answered with status ${response.status}.`;
  }
}

export function serverActions(
  headers: Readonly<Record<string, string>>,
  go: ConsoleActions["go"],
): ConsoleActions {
  let isConfirmed = false;
  const ask: ConsoleActions["ask"] = async (path, body) => {
    const sent = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`/api/${path}`, { headers, ...sent });
    if (!response.ok) throw new Error(await readErrorMessage(response));
    return await response.json();
  };
  return {
    go,
    ask,
    fault: async (request) => ((await ask("lab/fault", request)) as { message: string }).message,
    market: async (method, path, body) => {
      const sent = body === undefined ? {} : { body: JSON.stringify(body) };
      const started = performance.now();
      const response = await fetch(`/api/market/${path}`, {
        method,
        headers: { ...headers, ...(body !== undefined && { "content-type": "application/json" }) },
        ...sent,
      });
      const answer: unknown = await response.json();
      const position = response.headers.get("bazaar-position");
      return {
        status: response.status,
        body: answer,
        position: position === null ? undefined : Number(position),
        cache: response.headers.get("x-cache"),
        tookMs: performance.now() - started,
      };
    },
    confirmSimulation: () => {
      isConfirmed ||= confirm(simulationWarning);
      if (!isConfirmed)
        throw new Error("Nothing was done. Simulated buyers start only if you confirm the warning.");
    },
  };
}
