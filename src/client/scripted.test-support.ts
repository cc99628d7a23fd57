/**
 * Starts a client and a fake server that gives a scripted sequence of replies. Both are closed at the end of the test.
 */
import type { TestContext } from "node:test";
import { BazaarClient } from "./client.ts";
import { type FakeAnswer, type Fault, type SeenRequest, startFakeHttp } from "./fake-http.test-support.ts";
import type { ClientOptions } from "./options.ts";

export const okAnswer = (data: unknown): FakeAnswer => ({ status: 200, body: { data } });

export const refusalAnswer = (status: number, reason: string, facts: object = {}): FakeAnswer => ({
  status,
  body: { error: { code: status, reason, message: reason, ...facts } },
});

export interface ScriptedClient {
  readonly client: BazaarClient;
  readonly requests: readonly SeenRequest[];
  /** The bodies of the requests that were answered without a fault. */
  readonly bodies: readonly unknown[];
}

/**
 * Starts a client whose n-th request gets the n-th of `steps` as its reply or fault. The last step also answers all
 * further requests.
 */
export async function startScriptedClient(
  t: TestContext,
  steps: readonly (FakeAnswer | Fault)[],
  options: Partial<ClientOptions> = {},
): Promise<ScriptedClient> {
  const bodies: unknown[] = [];
  const step = (): FakeAnswer | Fault | undefined => steps[service.requests.length - 1] ?? steps.at(-1);
  const service = await startFakeHttp(
    (_, body) => {
      bodies.push(body === "" ? undefined : JSON.parse(body));
      return step() as FakeAnswer;
    },
    () => {
      const next = step();
      return next !== undefined && "kind" in next ? next : undefined;
    },
  );
  const client = new BazaarClient({ url: service.url, random: () => 0, ...options });
  t.after(async () => {
    client.close();
    await service.close();
  });
  return { client, requests: service.requests, bodies };
}
