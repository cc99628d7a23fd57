/** Sends the API requests of the Sell area. */
import { isBazaarError } from "../../client/bazaar-error.ts";
import { type MarketApi, type Reply, RequestRefusedError } from "./office.ts";

/** The request timeout, needed because a paused front-end accepts requests but never answers. File transfers may take longer. */
const requestTimeoutMs = 15_000;

function noAnswer(method: string, path: string, isFile: boolean): RequestRefusedError {
  if (method === "GET" || path.includes("dryRun=true"))
    return new RequestRefusedError({ reason: "unavailable", message: "" });
  return new RequestRefusedError({ reason: isFile ? "import-unknown" : "outcome-unknown", message: "" });
}

/** `base` is the URL of the market's `/api/-/`. `onRefusal` is called with every error that the market returns. */
export function marketApi(base: string, secret: string, onRefusal?: (status: number) => void): MarketApi {
  /** The idempotency keys of the current attempt, keyed by request. */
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
        throw noAnswer(method, path, isFile);
      });
    // A proxy may send an error of its own after it has forwarded the change.
    if (method !== "GET" && !response.ok && !isBazaarError(answer?.error, response.status))
      throw noAnswer(method, path, isFile);
    if (response.status < 500 && response.status !== 429) keys?.delete(change);
    if (response.ok) return { ...answer, position: Number(response.headers.get("bazaar-position")) };
    onRefusal?.(response.status);
    if (response.status >= 500 && response.status !== 503) throw noAnswer(method, path, isFile);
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
