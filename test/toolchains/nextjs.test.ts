/** Builds the files of docs/build/client.md#with-nextjs with Next.js, and serves them beside a real shop. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { call, dataOf } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import { codeBlock, GuideReader } from "../processes/guide-reader.test-support.ts";
import { startCollector } from "../processes/span-collector.test-support.ts";
import { clientPackage, createProjectWith } from "./project.ts";

const layoutSource = "export default ({ children }) => <html><body>{children}</body></html>;";

const edgeRouteSource = `import { BazaarClient, signBuyerToken } from "bazaar-client";
export const runtime = "edge";
export async function POST() {
  const token = await signBuyerToken({ secret: process.env.CHECKOUT_KEY, customer: "ada" });
  const buyer = new BazaarClient({ url: process.env.SHOP_URL, token });
  return Response.json({ data: await buyer.hold({ name: "Cup", quantity: 1 }) });
}`;

test("the Next.js guide's page shows the current stock, its traces omit Bazaar's URLs, and the edge runtime signs tokens", async (t) => {
  const project = await createProjectWith(
    t,
    "next@16.5.3",
    "react@19.3.1",
    "react-dom@19.3.1",
    "@vercel/otel@2.3.0",
    clientPackage,
  );
  const collector = await startCollector(t);
  const reader = await GuideReader.open(t);
  await reader.openShop();
  const token = await reader.addKey("bazaar key add web --scope checkout");
  await reader.type(`cd '${project.directory}'; mkdir -p app/hold
    export NEXT_TELEMETRY_DISABLED=1 OTEL_EXPORTER_OTLP_ENDPOINT=http://${collector.address}`);
  for (const [name, text] of Object.entries({
    ".env.local": codeBlock("build/client#with-nextjs", "SHOP_URL=").replace("bzk_…", token),
    "app/shop.js": codeBlock("build/client#with-nextjs", "new BazaarClient"),
    "app/page.js": codeBlock("build/client#with-nextjs", "function Page"),
    "instrumentation.js": codeBlock("build/client#with-nextjs", "registerOTel"),
    "app/layout.js": layoutSource,
    "app/hold/route.js": edgeRouteSource,
  }))
    await reader.save(name, text);
  await reader.type("npx --no-install next build");
  const port = await choosePort();
  await reader.start(`npx --no-install next start --hostname 127.0.0.1 --port ${port}`, /Ready in/);

  const site = `http://127.0.0.1:${port}`;
  assert.match(await (await fetch(site)).text(), /<p>20\b/);
  dataOf(await call(`http://127.0.0.1:${reader.port}/orders`, { token, body: { name: "Mug", quantity: 2 } }));
  assert.match(await (await fetch(site)).text(), /<p>18\b/);

  // A request to Bazaar ends before the rendering does, so its span would have arrived too.
  await eventually("the page's spans", () => collector.received().includes("render route"), 60_000);
  assert(!collector.received().includes("/Mug"), "a span has Bazaar's URL");

  assert.partialDeepStrictEqual(dataOf(await call(`${site}/hold`, { body: {} })), {
    hold: { customer: "ada" },
  });
});
