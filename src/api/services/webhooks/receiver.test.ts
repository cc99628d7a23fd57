/** Tests webhook requests against servers on loopback. The tests replace DNS with their own lookup function. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from "node:http";
import { createServer as createSecureServer } from "node:https";
import { type AddressInfo, createServer as createTcpServer, type LookupFunction } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { allowsAllAddresses, isPublicAddress } from "./address-guard.ts";
import type { ConnectionOptions } from "./allowed-connection.ts";
import { ReceiverClient } from "./receiver.ts";

/** A DNS lookup that resolves every name to these addresses. */
const resolvesTo =
  (...addresses: readonly string[]): LookupFunction =>
  (_, __, then) =>
    then(
      null,
      addresses.map((address) => ({ address, family: address.includes(":") ? 6 : 4 })),
    );

const unrestrictedOptions: ConnectionOptions = {
  allows: allowsAllAddresses,
  lookup: resolvesTo("127.0.0.1"),
};

async function listen(t: TestContext, server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

function receiverFor(
  t: TestContext,
  url: string,
  options: ConnectionOptions = unrestrictedOptions,
): ReceiverClient {
  const receiver = new ReceiverClient(url, options);
  t.after(() => receiver.close());
  return receiver;
}

/** Starts a server that replies with `answer`, and creates a `ReceiverClient` for it. */
async function startServerAndReceiver(
  t: TestContext,
  answer: RequestListener,
  path = "/",
): Promise<ReceiverClient> {
  const port = await listen(t, createServer(answer));
  return receiverFor(t, `http://shop.example:${port}${path}`);
}

async function readBodyText(request: IncomingMessage): Promise<string> {
  let text = "";
  for await (const chunk of request) text += chunk;
  return text;
}

const failedAttempt = (error: string, more: object = {}): object => ({
  ...{ kind: "failed", error, isGone: false, retryAfterMs: 0 },
  ...more,
});

test("a webhook request has the given body and headers, and the next request reuses its connection", async (t) => {
  const seen: unknown[] = [];
  const sockets = new Set<unknown>();
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    sockets.add(request.socket);
    seen.push([
      request.method,
      request.url,
      request.headers.host,
      request.headers.x,
      await readBodyText(request),
    ]);
    response.end("thanks");
  };
  const receiver = await startServerAndReceiver(
    t,
    (request, response) => void answer(request, response),
    "/in?a=1",
  );
  for (const body of ["ä", "b"])
    assert.deepEqual(await receiver.post(body, { x: "1" }), { kind: "delivered" });
  const [first] = seen as [readonly string[]];
  assert.deepEqual(first.with(2, "HOST"), ["POST", "/in?a=1", "HOST", "1", "ä"]);
  assert.match(first[2] ?? "", /^shop\.example:\d+$/);
  assert.deepEqual([seen.length, sockets.size], [2, 1]);
});

test("only a 2xx reply counts as a successful webhook delivery, and redirects are not followed", async (t) => {
  let status = 200;
  let requests = 0;
  const receiver = await startServerAndReceiver(t, (_, response) => {
    requests++;
    response.writeHead(status, { location: "/elsewhere", "retry-after": "7" }).end();
  });
  const post = (next: number) => {
    status = next;
    return receiver.post("{}", {});
  };
  assert.deepEqual(await post(204), { kind: "delivered" });
  assert.deepEqual(await post(307), failedAttempt("status 307", { retryAfterMs: 7_000 }));
  assert.deepEqual(await post(503), failedAttempt("status 503", { isOverloaded: true, retryAfterMs: 7_000 }));
  assert.deepEqual(await post(410), failedAttempt("status 410", { retryAfterMs: 7_000, isGone: true }));
  assert.equal(requests, 4);
});

test("a webhook delivery succeeds even if the receiver's reply body never ends", async (t) => {
  const receiver = await startServerAndReceiver(t, (_, response) => {
    const write = (): void => {
      if (!response.destroyed) response.write("x".repeat(16_384), () => setImmediate(write));
    };
    write();
  });
  assert.deepEqual(await receiver.post("{}", {}), { kind: "delivered" });
});

test("a webhook request is sent again on a new connection if the receiver has closed the idle one", async (t) => {
  let requests = 0;
  const receiver = await startServerAndReceiver(t, (request, response) => {
    requests++;
    // Drop the connection when it is reused for the second request, as if it had been closed while idle.
    if (requests === 2) request.socket.destroy();
    else response.end();
  });
  for (let i = 0; i < 2; i++) assert.deepEqual(await receiver.post("{}", {}), { kind: "delivered" });
  assert.equal(requests, 3);
});

test("a webhook request fails if no server listens, or if `close()` is called while it is in flight", async (t) => {
  const server = createServer();
  const port = await listen(t, server);
  const unanswered = receiverFor(t, `http://127.0.0.1:${port}`);
  const requested = new Promise((resolve) => server.once("request", resolve));
  const waiting = unanswered.post("{}", {});
  await requested;
  unanswered.close();
  assert.equal((await waiting).kind, "failed");
  await new Promise((resolve) => {
    server.closeAllConnections();
    server.close(resolve);
  });
  assert.deepEqual(
    await receiverFor(t, `http://127.0.0.1:${port}`).post("{}", {}),
    failedAttempt("ECONNREFUSED"),
  );
});

test("a webhook request times out if DNS or the receiver does not answer, or if the reply stalls", async (t) => {
  let requests = 0;
  const server = createServer((_, response) => {
    // The first request gets no reply, the second a reply that never ends, and the third a complete one.
    if (++requests === 2) response.write("thanks");
    else if (requests === 3) response.end();
  });
  const port = await listen(t, server);
  let isResolving = false;
  const lookup: LookupFunction = (host, options, then) => {
    if (isResolving) resolvesTo("127.0.0.1")(host, options, then);
  };
  const options = { allows: allowsAllAddresses, lookup, requestMs: 100 };
  const receiver = receiverFor(t, `http://shop.example:${port}/`, options);
  const tooLate = failedAttempt("the receiver did not reply in time", { code: "timeout" });
  assert.deepEqual([await receiver.post("{}", {}), requests], [tooLate, 0]);
  isResolving = true;
  for (let i = 0; i < 2; i++) assert.deepEqual(await receiver.post("{}", {}), tooLate);
  assert.deepEqual([await receiver.post("{}", {}), requests], [{ kind: "delivered" }, 3]);
});

test("a webhook request is never sent to a disallowed address, whether it is given directly or resolved from a name", async (t) => {
  let connections = 0;
  let received = 0;
  const server = createTcpServer((socket) => {
    connections++;
    socket.on("data", (chunk) => (received += chunk.length));
    socket.on("error", () => {});
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const notAllowed = failedAttempt("the address is not allowed", { code: "address-not-allowed" });
  const named = { allows: isPublicAddress, lookup: resolvesTo("127.0.0.1", "::1", "10.0.0.1") };
  for (const host of ["shop.example", "127.0.0.1", "[::ffff:7f00:1]"]) {
    const receiver = receiverFor(t, `http://${host}:${port}/`, named);
    assert.deepEqual(await receiver.post("{}", {}), notAllowed, host);
  }
  assert.equal(connections, 0);
  // Allow the address at the DNS lookup, but not when it is checked again on the open connection. Nothing must be sent.
  let asked = 0;
  const changing = { allows: () => ++asked === 1, lookup: resolvesTo("127.0.0.1") };
  const closed = new Promise((resolve) =>
    server.once("connection", (socket) => socket.once("close", resolve)),
  );
  const receiver = receiverFor(t, `http://shop.example:${port}/`, changing);
  assert.deepEqual(await receiver.post("{}", {}), notAllowed);
  await closed;
  assert.deepEqual([connections, received], [1, 0]);
});

const hasOpenssl = spawnSync("openssl", ["version"]).status === 0;

test("an HTTPS webhook request fails unless the receiver's certificate is trusted and matches the URL's host", {
  skip: !hasOpenssl,
}, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-certificate-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const [key, cert] = [join(directory, "key.pem"), join(directory, "cert.pem")];
  const names = ["-subj", "/CN=shop.example", "-addext", "subjectAltName=DNS:shop.example"];
  const made = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  execFileSync("openssl", [...made, "-keyout", key, "-out", cert, ...names], { stdio: "ignore" });
  const ca = readFileSync(cert, "utf8");
  const server = createSecureServer({ key: readFileSync(key), cert: ca }, (_, response) => response.end());
  const port = await listen(t, server);
  const trusting = { ...unrestrictedOptions, ca };
  const post = (host: string, options: ConnectionOptions) =>
    receiverFor(t, `https://${host}:${port}/`, options).post("{}", {});
  assert.deepEqual(await post("shop.example", trusting), { kind: "delivered" });
  assert.deepEqual(await post("other.example", trusting), failedAttempt("ERR_TLS_CERT_ALTNAME_INVALID"));
  assert.deepEqual(
    await post("shop.example", unrestrictedOptions),
    failedAttempt("DEPTH_ZERO_SELF_SIGNED_CERT"),
  );
});

test("a silent receiver and a forbidden address have short codes for traces", async (t) => {
  const port = await listen(t, createServer());
  const cases = { timeout: { requestMs: 10 }, "address-not-allowed": { allows: () => false } };
  for (const [code, options] of Object.entries(cases)) {
    const result = await receiverFor(t, `http://127.0.0.1:${port}`, {
      ...unrestrictedOptions,
      ...options,
    }).post("", {});
    assert.equal(result.kind === "failed" && result.code, code);
  }
});
