/**
 * Implements the console screens' `ConsoleActions` by sending HTTP requests to the console's server. Each change keeps its
 * idempotency key until it is answered, so pressing its button again repeats the same request, even after a reload.
 */
import { ClientFailure } from "../../client/failure.ts";
import { Sender } from "../../client/sender.ts";
import { userFacingErrorMessage } from "../model/error-message.ts";
import type { ConsoleActions, MarketReply } from "../shared/actions.ts";
import { readTabState, writeTabState } from "./screens/use-tab-state.ts";

/** How long the client library repeats a request to the market by itself. */
const deadlinesMs = { read: 5_000, change: 10_000 };

interface UnansweredChange {
  /** The method and the path. */
  readonly line: string;
  readonly body: string | undefined;
  readonly key: string;
}

const noAnswer = (mayBeDone: boolean): Error =>
  new Error(userFacingErrorMessage({ reason: mayBeDone ? "outcome-unknown" : "unavailable", message: "" }));

const simulationWarning = `Simulated buyers place REAL orders in this market. They take its stock, count as its revenue, and reach its webhooks.

Continue only if this market is for practice.`;

export function serverActions(
  headers: Readonly<Record<string, string>>,
  go: ConsoleActions["go"],
  isSample: () => boolean,
): ConsoleActions {
  let isConfirmed = false;
  const sender = new Sender({ url: `${location.origin}/api/market`, attemptTimeoutMs: deadlinesMs.change });
  let unanswered = readTabState<readonly UnansweredChange[]>("unanswered changes") ?? [];
  const keepUnanswered = (changes: readonly UnansweredChange[]): void => {
    unanswered = changes;
    writeTabState("unanswered changes", changes);
  };
  /** `send` rejects unless the change is answered. */
  const sendOnce = async <Reply>(
    line: string,
    body: string | undefined,
    send: (key: string) => Promise<Reply>,
  ): Promise<Reply> => {
    const { key = crypto.randomUUID() } =
      unanswered.find((each) => each.line === line && each.body === body) ?? {};
    const others = (): readonly UnansweredChange[] => unanswered.filter((each) => each.key !== key);
    keepUnanswered([...others(), { line, body, key }]);
    const reply = await send(key);
    keepUnanswered(others());
    return reply;
  };
  const ask: ConsoleActions["ask"] = async (path, content) => {
    const [line, body] = [`POST /api/${path}`, JSON.stringify(content)];
    const send = async (key?: string): Promise<readonly [isOk: boolean, answer: unknown]> => {
      const change = key && { method: "POST", body, headers: { ...headers, "idempotency-key": key } };
      try {
        const response = await fetch(`/api/${path}`, change || { headers });
        return [response.ok, await response.json()];
      } catch {
        throw key ? noAnswer(true) : new Error("The console does not answer.");
      }
    };
    // A different request to the lab ends the attempt. After Start, for example, Kill must kill again.
    keepUnanswered(unanswered.filter((each) => each.line !== line || each.body === body));
    const [isOk, answer] = await (content === undefined ? send() : sendOnce(line, body, send));
    if (!isOk) throw new Error((answer as { error: Error }).error.message);
    return answer;
  };
  const market: ConsoleActions["market"] = (method, path, content) => {
    const body = content === undefined ? undefined : JSON.stringify(content);
    const request = {
      method,
      path: `/${path}`,
      body,
      headers: { ...headers, ...(body && { "content-type": "application/json" }) },
    };
    const send = async (key?: string): Promise<MarketReply> => {
      const effect = key === undefined ? ({ kind: "read" } as const) : ({ kind: "change", key } as const);
      const { answer, facts } = await sender
        .send(request, effect, { withinMs: deadlinesMs[effect.kind] })
        .catch((error: unknown) => {
          throw error instanceof ClientFailure ? noAnswer(!error.definite) : error;
        });
      const { status, position, cache } = answer;
      if (status >= 500) throw noAnswer(key !== undefined);
      return {
        status,
        position,
        cache,
        body: JSON.parse(answer.body),
        tookMs: (facts.endNs - facts.startNs) / 1e6,
      };
    };
    return method === "GET" ? send() : sendOnce(`${method} ${path}`, body, send);
  };
  return {
    go,
    ask,
    fault: async (request) => ((await ask("lab/fault", request)) as { message: string }).message,
    market,
    unanswered: (method, path) =>
      unanswered.flatMap(({ line, body }) =>
        line === `${method} ${path}` ? [JSON.parse(body ?? "null")] : [],
      ),
    confirmSimulation: () => {
      isConfirmed ||= isSample() || confirm(simulationWarning);
      if (!isConfirmed)
        throw new Error("Nothing was done. Simulated buyers start only if you confirm the warning.");
    },
  };
}
