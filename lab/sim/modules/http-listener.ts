/**
 * The simulator's stand-in for processes/frontend/connections/http-listener.ts. Simulated requests arrive already
 * parsed, so it has no connections to manage.
 */
import type {
  HttpListener,
  ListenerOptions,
} from "../../../src/processes/frontend/connections/http-listener.ts";
import { Server } from "./http.ts";

export async function openHttpListener({ address, answer }: ListenerOptions): Promise<HttpListener> {
  const server = new Server(answer as unknown as ConstructorParameters<typeof Server>[0]);
  await new Promise<void>((resolve, reject) => server.on("error", reject).listen(address, resolve));
  return {
    port: address.port,
    adopt: (socket) => socket.destroy(),
    setKeepAlive: () => undefined,
    requests: () => 0,
    drain: () => server.close(),
    close: () => Promise.resolve(),
  };
}
