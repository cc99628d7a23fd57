/** Values, frames and servers for the tests of the PyRO wire. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { Duplex } from "node:stream";
import type { TestContext } from "node:test";
import * as fc from "fast-check";
import type { Address } from "../../src/lib/net/address.ts";
import { type PyroObject, servePyro } from "./daemon.ts";
import { encodeFrame, type FrameHeader, frameTypes, type ReceivedFrame, readFrames } from "./frame.ts";
import { encodeBody, type PyroCall, serializers } from "./payload.ts";
import { PyroProxy } from "./proxy.ts";

const anyText = fc.string({
  unit: fc
    .oneof(fc.nat(0xff), fc.nat(0xffff), fc.nat(0x10ffff), fc.constantFrom(34, 39, 92))
    .map((code) => String.fromCodePoint(code)),
});

/** Values that a trip through Python leaves unchanged. Negative zero would become the integer 0. */
export const anyValue: fc.Arbitrary<unknown> = fc.anything({
  key: fc.oneof(anyText, fc.constantFrom("__proto__", "constructor", "7")),
  values: [
    anyText,
    fc.maxSafeInteger(),
    fc.double().map((value) => value + 0),
    fc.constantFrom(null, true, false),
  ],
  maxDepth: 4,
});

export const never = (): Promise<void> => new Promise(() => undefined);
export const callOf = (method: string, ...args: unknown[]): PyroCall => ({
  method,
  args,
  kwargs: {},
  headers: {},
});

export const echoObject: PyroObject = {
  name: "shop",
  address: { host: "127.0.0.1", port: 0 },
  methods: ["echo"],
  call: async ({ args, headers }) => ({ value: args[0], headers }),
};

/** Encodes a frame, by default a call in serpent. A buffer is taken as the payload. */
export function frameOf(
  value: unknown,
  changes: Partial<FrameHeader> = {},
  headers: PyroCall["headers"] = {},
): Buffer {
  const header = {
    type: frameTypes.invoke,
    serializer: serializers.serpent,
    flags: 0,
    sequence: 0,
    ...changes,
  };
  return encodeFrame(
    header,
    Buffer.isBuffer(value) ? { payload: value } : encodeBody(header.serializer, value, headers),
  );
}

export const handshake: Buffer = frameOf(
  { handshake: "hello", object: "shop" },
  { type: frameTypes.connect },
);

/** Feeds chunks to a daemon in memory, and returns its replies once it has closed the connection. */
export async function converse(
  chunks: readonly Uint8Array[],
  object: PyroObject = echoObject,
): Promise<ReceivedFrame[]> {
  const written: Buffer[] = [];
  const unread = [...chunks];
  const socket = new Duplex({
    readableObjectMode: true,
    read(): void {
      const chunk = unread.shift();
      this.push(chunk ? Buffer.from(chunk) : null);
    },
    write(chunk: Buffer, _encoding, done): void {
      written.push(chunk);
      done();
    },
  });
  servePyro(socket, object);
  await new Promise((resolve) => socket.on("close", resolve));
  const replies: ReceivedFrame[] = [];
  for await (const frame of readFrames(written, 2 ** 30)) replies.push(frame);
  return replies;
}

interface TestServer {
  readonly address: Address;
  readonly sockets: ReadonlySet<Socket>;
}

/** Listens as a tier does: it reads the first bytes, puts them back, and hands the socket over paused. */
export async function listen(
  t: TestContext,
  serve: (socket: Socket, address: Address) => void,
): Promise<TestServer> {
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.on("error", () => undefined).on("close", () => sockets.delete(socket));
    socket.once("data", (chunk) => {
      socket.pause().unshift(chunk);
      serve(socket, address);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address: Address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { address, sockets };
}

export const serveObject = (t: TestContext, changes: Partial<PyroObject> = {}): Promise<TestServer> =>
  listen(t, (socket, { port }) =>
    servePyro(socket, { ...echoObject, address: { host: "0.0.0.0", port }, ...changes }),
  );

export function openProxy(t: TestContext, nameServer: Address, name = "shop"): PyroProxy {
  const proxy = new PyroProxy(nameServer, name);
  t.after(() => proxy.close());
  return proxy;
}
