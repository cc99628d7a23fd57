/** A transport that sends requests with `fetch`, for all runtimes but Node. The runtime manages the connections. */
import {
  type Attempt,
  type AttemptOutcome,
  type AttemptTimeouts,
  answered,
  type Transport,
} from "./transport.ts";

/**
 * Whether a request must bypass caches. In a browser, `no-store` also bypasses the cache of CORS preflights, so it is
 * left out where it is needless: a browser answers only a `GET` from its cache. A server's framework, such as Next.js,
 * may cache any method. Cloudflare's workerd throws on the option if its compatibility date is old.
 */
function needsNoStore({ method }: Attempt): boolean {
  const isBrowser = Reflect.get(globalThis, "location") !== undefined;
  return "cache" in Request.prototype && (method === "GET" || !isBrowser);
}

export class FetchTransport implements Transport {
  readonly #origin: string;
  readonly #openRequests = new Set<AbortController>();

  constructor(url: URL) {
    this.#origin = url.origin;
  }

  async send(what: Attempt, { silenceMs, wholeMs }: AttemptTimeouts): Promise<AttemptOutcome> {
    const request = new AbortController();
    let silent = false;
    const abortAfter = (ms: number, isSilence: boolean): ReturnType<typeof setTimeout> =>
      setTimeout(() => {
        silent = isSilence;
        request.abort(new Error(`no answer within ${ms} ms`));
      }, ms);
    const deadline = abortAfter(wholeMs, false);
    let silence = abortAfter(silenceMs, true);
    this.#openRequests.add(request);
    const end = (): void => {
      request.abort();
      this.#openRequests.delete(request);
      what.streamUntil?.removeEventListener("abort", end);
    };
    what.streamUntil?.addEventListener("abort", end);
    let isStreaming = false;
    try {
      // `fetch` would quote the invalid value, which may be a token.
      for (const [name, value] of Object.entries(what.headers))
        if (/[\0\r\n]/.test(value.trim()))
          throw new TypeError(`the header ${name} contains a line break or NUL`);
      const reply = await fetch(this.#origin + what.path, {
        method: what.method,
        headers: what.headers,
        body: what.body ?? null,
        signal: request.signal,
        ...(needsNoStore(what) && { cache: "no-store" }),
        // A redirected POST would become a GET, whose reply would be mistaken for the reply to the write.
        redirect: "manual",
      });
      const reader = reply.body?.pipeThrough(new TextDecoderStream()).getReader();
      const header = (name: string): string | undefined => reply.headers.get(name) ?? undefined;
      isStreaming = what.streamUntil !== undefined && reply.status === 200;
      if (isStreaming)
        return { ...answered(200, "", header), stream: async () => (await reader?.read())?.value };
      let body = "";
      for (;;) {
        clearTimeout(silence);
        silence = abortAfter(silenceMs, true);
        const part = await reader?.read();
        if (part?.value === undefined) break;
        body += part.value;
      }
      return answered(reply.status, body, header);
    } catch (cause) {
      // Report that the request may have had an effect (`definite: false`), because `fetch` does not tell whether it
      // was sent.
      return { kind: "lost", definite: false, silent, cause: cause as Error };
    } finally {
      clearTimeout(deadline);
      clearTimeout(silence);
      if (!isStreaming) end();
    }
  }

  close(): void {
    for (const request of this.#openRequests) request.abort(new Error("the client was closed"));
  }
}
