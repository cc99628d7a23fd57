import assert from "node:assert/strict";
import { connect } from "node:net";
import { test } from "node:test";
import { helloFrame, readHello } from "../../protocol/hello.ts";
import { Dialer } from "./dialer.ts";
import { Listener } from "./listener.ts";
import { connectTo } from "./secure-link.ts";

const [key, other] = ["ab".repeat(32), "cd".repeat(32)];
const hello = { cluster: "c", role: "frontend", name: "frontend-1", id: 0, incarnation: 1 } as const;

/**
 * Starts a listener that requires the pre-shared key, and records the process name in each hello frame that it
 * receives.
 */
async function startSecureListener(t: { after(act: () => Promise<void>): void }) {
  const names: string[] = [];
  const heard = Promise.withResolvers<void>();
  const listener = await Listener.open({ host: "127.0.0.1", port: 0, key }, () => ({
    frame: (_kind, body) => {
      names.push(readHello(body, "c").name);
      heard.resolve();
    },
    closed: () => {},
  }));
  t.after(() => listener.close());
  return { port: listener.port, names, heard: heard.promise };
}

test("a peer with the correct pre-shared key can send frames over TLS", async (t) => {
  const { port, names, heard } = await startSecureListener(t);
  const dialer = new Dialer(
    { host: "127.0.0.1", port, key },
    {
      connected: (connection) => void connection.send(helloFrame, hello),
      frame: () => {},
      lost: () => {},
      refused: () => {},
    },
  );
  await heard;
  dialer.close();
  assert.deepEqual(names, ["frontend-1"]);
});

test("a peer with the wrong pre-shared key, or without TLS, can neither receive nor send frames", async (t) => {
  const { port, names } = await startSecureListener(t);
  const stranger = connectTo({ host: "127.0.0.1", port, key: other }, () => assert.fail("it has connected"));
  const plain = connect({ host: "127.0.0.1", port });
  plain.end("GET / HTTP/1.1\r\n\r\n");
  const heard = await Promise.all(
    [stranger, plain].map(async (socket) => {
      let bytes = 0;
      socket.on("data", (data: Buffer) => {
        bytes += data.length;
      });
      socket.on("error", () => {});
      await new Promise((resolve) => socket.once("close", resolve));
      return bytes;
    }),
  );
  // The peers received at most a TLS alert, which has 7 bytes.
  assert.ok(Math.max(...heard) <= 7);
  assert.deepEqual(names, []);
});

test("a listener admits only the peers that name its run", async (t) => {
  const accept = () => ({ frame: () => {}, closed: () => {} });
  const place = { host: "127.0.0.1", port: 0, key };
  const listener = await Listener.open({ ...place, run: "1" }, accept);
  t.after(() => listener.close());
  const connects = (given: object): Promise<boolean> =>
    new Promise((resolve) => {
      connectTo({ ...place, port: listener.port, ...given }, () => resolve(true))
        .on("error", () => resolve(false))
        .resume();
    });
  const peers = [{ run: "1" }, { run: "2" }, {}, { run: "1", isUnproven: true }];
  assert.deepEqual(await Promise.all(peers.map(connects)), [true, false, false, false]);
});
