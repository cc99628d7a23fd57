/** Sends the requests of the area Sell. A change whose outcome is unknown keeps its key, so another try does it once. */
import { Refused, type Reply, type Request } from "./view/sell/office.ts";

/** A paused front-end accepts requests and does not answer. Files may take longer. */
const answerMs = 15_000;

/** `base`: the address of the market's `/api/-/`. `onRefusal` hears of every error that the market answers. */
export function marketRequests(base: string, secret: string, onRefusal?: (status: number) => void): Request {
  const unsettled = new Map<string, string>();
  return async <Data>(method: string, path: string, body?: object): Promise<Reply<Data>> => {
    const isFile = body instanceof Blob;
    const content = isFile || body === undefined ? body : JSON.stringify(body);
    const headers: Record<string, string> = { authorization: `Bearer ${secret}` };
    if (body !== undefined) headers["content-type"] = isFile ? "text/csv" : "application/json";
    const change = method === "GET" || isFile ? undefined : `${method} ${path} ${content}`;
    if (change !== undefined) {
      headers["idempotency-key"] = unsettled.get(change) ?? crypto.randomUUID();
      unsettled.set(change, headers["idempotency-key"]);
    }
    const isTable = /[?&]format=csv/.test(path);
    const signal = isFile || isTable ? null : AbortSignal.timeout(answerMs);
    const { response, answer } = await fetch(base + path, { method, headers, body: content ?? null, signal })
      .then(async (got) => ({
        response: got,
        answer: isTable && got.ok ? { data: await got.blob() } : await got.json(),
      }))
      .catch(() => {
        throw new Refused({ reason: method === "GET" ? "unavailable" : "outcome-unknown", message: "" });
      });
    if (change !== undefined && response.status < 500 && response.status !== 429) unsettled.delete(change);
    if (response.ok) return { ...answer, position: Number(response.headers.get("bazaar-position")) };
    onRefusal?.(response.status);
    throw new Refused(answer.error ?? { message: `The server answered with status ${response.status}.` });
  };
}
