/** Creates a client and a fake service for it. Both are closed at the end of the test. */
import type { TestContext } from "node:test";
import { BazaarClient } from "./client.ts";
import { type FakeOptions, type FakeService, startFakeService } from "./fake-service.test-support.ts";
import type { ClientOptions } from "./options.ts";

export const sampleOrder = { name: "FishCo", quantity: 2 };

export async function startClientAndService(
  t: TestContext,
  fake: FakeOptions,
  options: Partial<ClientOptions> = {},
): Promise<{ service: FakeService; client: BazaarClient }> {
  const service = await startFakeService(fake);
  const client = new BazaarClient({ url: service.url, resource: "stocks", ...options });
  t.after(async () => {
    client.close();
    await service.close();
  });
  return { service, client };
}
