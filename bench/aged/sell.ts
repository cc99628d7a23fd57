/** Sends the long sale's load to a market with API keys. */
import assert from "node:assert/strict";
import { present } from "../../src/lib/assert.ts";
import { requireWrk } from "../load.ts";
import { type LoadTenth, type SaleLoad, sendSaleLoad } from "../long-sale/load.ts";
import type { Server } from "../servers.ts";
import { TemporaryDirectory } from "../temporary-directory.ts";

/** Calls `onTenth` for tenths 0 to 10, and resolves to the checkouts a second. Throws if any request fails. */
export async function sell(
  server: Server,
  load: SaleLoad,
  onTenth?: (tenth: LoadTenth) => void,
): Promise<number> {
  await requireWrk();
  const target = { url: server.url, secret: present(server.secret, "an API key") };
  const directory = new TemporaryDirectory("load");
  let seconds = 0;
  const lostConnections = await sendSaleLoad(load, target, directory, async (tenth) => {
    assert.equal(tenth.errors, 0, "requests of the sale failed");
    seconds += tenth.seconds;
    onTenth?.(tenth);
  }).finally(() => directory.remove());
  assert.equal(lostConnections, 0, "the sale lost connections");
  return load.checkouts / seconds;
}
