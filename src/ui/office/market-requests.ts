/** The HTTP client through which the back office screens call the market's API. */
import { isBazaarError } from "../../client/bazaar-error.ts";
import { type MarketApi, type Reply, RequestRefusedError } from "./office.ts";

/**
 * A timeout is needed because a paused front-end accepts requests but never answers. File transfers have no timeout.
 */
const requestTimeoutMs = 15_000;

function noAnswerError(method: string, path: string, isFile: boolean): RequestRefusedError {
  if (method === "GET" || path.includes("dryRun=true"))
    return new RequestRefusedError({ reason: "unavailable", message: "" });
  return new RequestRefusedError({ reason: isFile ? "import-unknown" : "outcome-unknown", message: "" });
}

/**
 * Creates the API client. `base` is the URL of the market's `/api/-/`. `onRefusal` gets the status of each error
 * response.
 */
export function createMarketApi(
  base: string,
  secret: string,
  onRefusal?: (status: number) => void,
): MarketApi {
  /**
   * Remembers the idempotency key of each write whose outcome is unknown, so that a retry sends the same key. The map
   * is keyed by the write's method, path and body. `beginAttempt` creates it.
   */
  let unsettled: Map<string, string> | undefined;
  const request = async <Data>(method: string, path: string, body?: object): Promise<Reply<Data>> => {
    const isFile = body instanceof Blob;
    const content = isFile || body === undefined ? body : JSON.stringify(body);
    const headers: Record<string, string> = { authorization: `Bearer ${secret}` };
    if (body !== undefined) headers["content-type"] = isFile ? "text/csv" : "application/json";
    const [keys, change] = [unsettled, `${method} ${path} ${content}`];
    if (method !== "GET" && !isFile) {
      headers["idempotency-key"] = keys?.get(change) ?? crypto.randomUUID();
      keys?.set(change, headers["idempotency-key"]);
    }
    const isTable = /[?&]format=csv/.test(path);
    const signal = isFile || isTable ? null : AbortSignal.timeout(requestTimeoutMs);
    const { response, answer } = await fetch(base + path, { method, headers, body: content ?? null, signal })
      .then(async (got) => ({
        response: got,
        answer: isTable && got.ok ? { data: await got.blob() } : await got.json(),
      }))
      .catch(() => {
        throw noAnswerError(method, path, isFile);
      });
    // An error reply that is not in Bazaar's format comes from a proxy. The proxy may already have forwarded the write,
    // so its outcome is unknown.
    if (method !== "GET" && !response.ok && !isBazaarError(answer?.error, response.status))
      throw noAnswerError(method, path, isFile);
    if (response.status < 500 && response.status !== 429) keys?.delete(change);
    if (response.ok) return { ...answer, position: Number(response.headers.get("bazaar-position")) };
    onRefusal?.(response.status);
    if (response.status >= 500 && response.status !== 503) throw noAnswerError(method, path, isFile);
    throw new RequestRefusedError(
      answer.error ?? { message: `The server answered with status ${response.status}.` },
    );
  };
  return {
    request,
    beginAttempt() {
      unsettled = new Map();
      return () => {
        unsettled = undefined;
      };
    },
  };
}
