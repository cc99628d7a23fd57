/** An OTLP collector for tests that only look for names. Both JSON and protobuf carry those as plain text. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { registerCleanup } from "./market.test-support.ts";

export async function startCollector(
  t: TestContext,
): Promise<{ readonly address: string; received(): string }> {
  const chunks: Buffer[] = [];
  const server = createServer((request, reply) => {
    request.on("data", (chunk: Buffer) => chunks.push(chunk)).on("end", () => reply.end());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  registerCleanup(t, () => server.close().closeAllConnections());
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    received: () => Buffer.concat(chunks).toString(),
  };
}
