/** Tests that both HTTP transports of the client, `FetchTransport` and `NodeTransport`, behave alike. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { monotonicNs } from "./clock.ts";
import { FetchTransport } from "./fetch-transport.ts";
import { NodeTransport } from "./node-transport.ts";
import type { Attempt, Transport } from "./transport.ts";

const postRequest: Attempt = {
  method: "POST",
  path: "/a?b=c",
  headers: { "idempotency-key": "k" },
  body: "Käse",
};
const longTimeouts = { silenceMs: 60_000, wholeMs: 60_000 };

const transports: Readonly<Record<string, (url: URL) => Transport>> = {
  node: (url) => new NodeTransport(url, 2, monotonicNs),
  fetch: (url) => new FetchTransport(url),
};

for (const [name, create] of Object.entries(transports)) {
  const against = async (t: TestContext, listener: RequestListener): Promise<Transport> => {
    const server = createServer(listener).listen(0, "127.0.0.1");
    await once(server, "listening");
    const transport = create(new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`));
    t.after(() => {
      transport.close();
      server.close().closeAllConnections();
    });
    return transport;
  };

  test(`the ${name} transport sends a request's method, path, headers and body, and parses the reply's headers`, async (t) => {
    const transport = await against(t, (request, response) => {
      const { method, url, headers } = request;
      response.writeHead(429, { "retry-after": "2", "bazaar-position": "7", "idempotent-replayed": "true" });
      void text(request).then((body) =>
        response.end([method, url, headers["idempotency-key"], headers["content-length"], body].join(" ")),
      );
    });
    assert.partialDeepStrictEqual(await transport.send(postRequest, longTimeouts), {
      status: 429,
      body: "POST /a?b=c k 5 Käse",
      retryAfterMs: 2_000,
      position: 7,
      replayed: true,
      key: undefined,
    });
  });

  test(`the ${name} transport does not follow a redirect`, async (t) => {
    const transport = await against(t, ({ url }, response) =>
      response.writeHead(url === "/b" ? 200 : 302, { location: "/b" }).end(),
    );
    assert.partialDeepStrictEqual(await transport.send(postRequest, longTimeouts), { status: 302 });
  });

  test(`the ${name} transport reports a reply that breaks off as lost, and its request as possibly executed`, async (t) => {
    const transport = await against(t, (request, response) =>
      response.write("{", () => request.socket.destroy()),
    );
    const expected = { kind: "lost", definite: false, silent: false };
    assert.partialDeepStrictEqual(await transport.send(postRequest, longTimeouts), expected);
  });

  test(`the ${name} transport ends an attempt at the idle timeout or at the deadline, even in the middle of a reply`, async (t) => {
    const transport = await against(t, (_, response) => response.write("{"));
    for (const limit of ["silenceMs", "wholeMs"]) {
      const outcome = await transport.send(postRequest, { ...longTimeouts, [limit]: 100 });
      assert.partialDeepStrictEqual(outcome, { kind: "lost", silent: limit === "silenceMs" });
    }
  });

  test(`a stream of the ${name} transport arrives in parts, and stays open until it is aborted or the transport is closed`, async (t) => {
    const responses: ServerResponse[] = [];
    const transport = await against(t, (_, response) => responses.push(response) && response.write("ä"));
    const until = new AbortController();
    for (const [streamUntil, stop] of [
      [until.signal, () => until.abort()],
      [new AbortController().signal, () => transport.close()],
    ] as const) {
      const outcome = await transport.send({ ...postRequest, streamUntil }, longTimeouts);
      const response = responses.pop();
      assert.ok(outcome.kind === "answered" && outcome.stream && response);
      assert.equal(await outcome.stream(), "ä");
      response.write("b");
      assert.equal(await outcome.stream(), "b");
      stop();
      await Promise.all([assert.rejects(outcome.stream()), once(response, "close")]);
    }
  });

  test(`closing the ${name} transport ends a pending request`, { timeout: 30_000 }, async (t) => {
    const transport: Transport = await against(t, () => transport.close());
    assert.partialDeepStrictEqual(await transport.send(postRequest, longTimeouts), {
      kind: "lost",
      definite: false,
    });
  });
}
