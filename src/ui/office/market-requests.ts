/** The HTTP client through which the back office screens call the market's API. */
import { isBazaarError } from "../../client/bazaar-error.ts";
import { type MarketApi, type Reply, RequestRefusedError, SavedEarlierError } from "./office.ts";

/**
 * A timeout is needed because a paused front-end accepts requests but never answers. File transfers have no timeout.
 */
const requestTimeoutMs = 15_000;

/** A write's idempotency key, and all bodies that were sent with it. */
interface UnsettledWrite {
  readonly key: string;
  readonly contents: Set<string | undefined>;
  /** Set if the dialog that first sent it is closed. */
  isInherited?: true;
}

/** Its key outlasts its dialog, because no page shows staff whether the new order exists before they enter it again. */
const orderPlacing = "POST orders";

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
  const send = async <Data>(
    method: string,
    path: string,
    content?: string | Blob,
    key?: string,
  ): Promise<Reply<Data> & { readonly isReplayed: boolean }> => {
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
    const isReplayed = response.headers.has("idempotent-replayed");
    if (response.ok)
      return { ...answer, isReplayed, position: Number(response.headers.get("bazaar-position")) };
    onRefusal?.(response.status);
    if (response.status >= 500 && response.status !== 503) throw noAnswerError(method, path, isFile);
    throw new RequestRefusedError(
      answer.error ?? { message: `The server answered with status ${response.status}.` },
    );
  };
  /** The open dialog's writes whose outcome is unknown, by method and path. `beginAttempt` creates the map. */
  let unsettled: Map<string, UnsettledWrite> | undefined;
  let unsettledOrder: UnsettledWrite | undefined;
  const request = async <Data>(method: string, path: string, body?: object): Promise<Reply<Data>> => {
    if (method === "GET" || body instanceof Blob) return await send(method, path, body as Blob | undefined);
    const [writes, name] = [path.includes("dryRun=true") ? undefined : unsettled, `${method} ${path}`];
    const content = body && JSON.stringify(body);
    const write: UnsettledWrite = writes?.get(name) ?? { key: crypto.randomUUID(), contents: new Set() };
    writes?.set(name, write);
    const earlier = [...write.contents].filter((each) => each !== content);
    write.contents.add(content);
    // The key belongs to at most one of these bodies. Once the market has refused it for the newest, the others can only
    // fetch a stored reply.
    for (const each of [content, ...earlier]) {
      const reply = await send<Data>(method, path, each, write.key).catch(
        (error: RequestRefusedError) => error,
      );
      if (!(reply instanceof RequestRefusedError)) {
        writes?.delete(name);
        if (each !== content || (write.isInherited && reply.isReplayed))
          throw new SavedEarlierError(reply.data);
        return reply;
      }
      const { code = 500, reason } = reply.details;
      if (code >= 500 || code === 429) throw reply;
      // A malformed body is refused before the key is looked up, so that says nothing about the other bodies.
      if (reason === "idempotency-key-reused" ? earlier.length > 0 : code === 400 && each !== content)
        continue;
      if (each !== content) break;
      if (code !== 400) writes?.delete(name);
      throw reply;
    }
    writes?.delete(name);
    return await request(method, path, body);
  };
  return {
    request,
    beginAttempt() {
      const writes = new Map<string, UnsettledWrite>();
      if (unsettledOrder) writes.set(orderPlacing, { ...unsettledOrder, isInherited: true });
      unsettled = writes;
      return () => {
        unsettledOrder = writes.get(orderPlacing);
        unsettled = undefined;
      };
    },
  };
}
