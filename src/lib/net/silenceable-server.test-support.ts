/** A real HTTP/2 server with TLS, behind a network that can drop all packets of the open connections, as a NAT does. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createSecureServer, type Http2ServerRequest, type Http2ServerResponse } from "node:http2";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { TestContext } from "node:test";
import { getCACertificates, setDefaultCACertificates } from "node:tls";
import { makeCertificate } from "../certificate.test-support.ts";

/** The server also accepts HTTP/1.1. This process trusts its certificate for `hostname` until the test ends. */
export async function startSilenceableServer(
  t: TestContext,
  hostname: string,
  answer: (request: Http2ServerRequest, response: Http2ServerResponse) => void,
) {
  const files = makeCertificate(t, hostname);
  const [cert, key] = [readFileSync(files.cert), readFileSync(files.key)];
  const server = createSecureServer({ cert, key, allowHTTP1: true }, answer).listen(0, "127.0.0.1");
  const sockets: Socket[] = [];
  const network = createServer((near) => {
    const far = connect((server.address() as AddressInfo).port, "127.0.0.1");
    for (const socket of [near, far]) sockets.push(socket.on("error", () => {}));
    near.pipe(far).pipe(near);
  }).listen(0, "127.0.0.1");
  await Promise.all([once(server, "listening"), once(network, "listening")]);
  const trusted = getCACertificates();
  setDefaultCACertificates([cert]);
  t.after(() => {
    setDefaultCACertificates(trusted);
    for (const socket of sockets) socket.destroy();
    network.close();
    server.close();
  });
  return {
    url: `https://${hostname}:${(network.address() as AddressInfo).port}`,
    /** From now on, only new connections work. */
    silenceOpenConnections(onDropped = (): void => {}): void {
      for (const socket of sockets) socket.unpipe().on("data", onDropped).resume();
    },
  };
}
