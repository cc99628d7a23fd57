/** The HTTP client through which the back office screens call the market's API. */
import { isBazaarError } from "../../client/bazaar-error.ts";
import { overwriteMessage } from "../model/error-message.ts";
import { keepWrites, type SendOnce } from "./kept-write.ts";
import { type MarketApi, RequestRefusedError, type SendRequest } from "./office.ts";

/**
 * A timeout is needed because a paused front-end accepts requests but never answers. File transfers have no timeout.
 */
const requestTimeoutMs = 15_000;

const isRead = (method: string, path: string): boolean => method === "GET" || path.includes("dryRun=true");

function noAnswerError(method: string, path: string, isFile: boolean): RequestRefusedError {
  if (isRead(method, path)) return new RequestRefusedError({ reason: "unavailable", message: "" });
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
  const send: SendOnce = async ({ method, path, content }, key) => {
    const isFile = content instanceof Blob;
    const headers: Record<string, string> = { authorization: `Bearer ${secret}` };
    if (content !== undefined) headers["content-type"] = isFile ? "text/csv" : "application/json";
    if (key !== undefined) headers["idempotency-key"] = key;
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
    const position = response.headers.get("bazaar-position");
    if (response.ok) return { ...answer, position: Number(position) };
    onRefusal?.(response.status);
    if (response.status >= 500 && response.status !== 503) throw noAnswerError(method, path, isFile);
    throw new RequestRefusedError({
      ...(answer.error ?? { message: `The server answered with status ${response.status}.` }),
      isDecided: position !== null,
    });
  };
  const { write, ...keeper } = keepWrites(send, `bazaar unanswered write to ${base}`);
  // A file is too large to keep. Its preview shows what an unanswered import has left to do.
  const request: SendRequest = (method, path, body) => {
    if (body instanceof Blob) return send({ method, path, content: body });
    return (isRead(method, path) ? send : write)({ method, path, content: JSON.stringify(body) });
  };
  return {
    ...keeper,
    request,
    async edit(path, shown, changes, read) {
      type Data = typeof shown;
      const edited = Object.keys(changes) as (keyof Data)[];
      if (edited.length === 0) throw new Error("There is nothing to save, because no field was changed.");
      const check = async (): Promise<void> => {
        const now = read ? await read() : (await request<Data>("GET", path)).data;
        const fields = edited.filter(
          (name) => now && JSON.stringify(now[name]) !== JSON.stringify(shown[name]),
        );
        if (fields.length > 0) throw new Error(overwriteMessage(fields as string[]));
      };
      return (await write<Data>({ method: "PATCH", path, content: JSON.stringify(changes) }, check)).data;
    },
  };
}
