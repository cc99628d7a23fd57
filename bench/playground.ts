/**
 * Benchmarks the playground, which runs a simulated market in a browser tab. It opens the page in offline Chromium, and
 * measures the time until the first order is confirmed. Then it lets five buyers shop, and measures the speed of
 * simulated time and the memory of the page and its worker.
 *
 *     npm run bench -- playground [--minutes 10]
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { gzipSync } from "node:zlib";
import type { CDPSession, Page } from "playwright-core";
import { buildPlayground } from "../scripts/playground/build.ts";
import { launchChromium } from "../test/processes/browser.test-support.ts";

interface HeapUsage {
  readonly usedSize: number;
  readonly backingStorageSize: number;
}

/**
 * Sends a DevTools command to a page or worker through the browser's own session, because Playwright opens no DevTools
 * session for a worker.
 */
async function sendDevtoolsCommand<Result>(
  devtools: CDPSession,
  sessionId: string,
  method: string,
): Promise<Result> {
  const { promise, resolve, reject } = Promise.withResolvers<Result>();
  const receive = ({ message }: { readonly message: string }): void => {
    const { id, result, error } = JSON.parse(message);
    if (error !== undefined) reject(new Error(error.message));
    else if (id !== undefined) resolve(result);
  };
  devtools.on("Target.receivedMessageFromTarget", receive);
  await devtools.send("Target.sendMessageToTarget", {
    sessionId,
    message: JSON.stringify({ id: 1, method }),
  });
  return await promise.finally(() => devtools.off("Target.receivedMessageFromTarget", receive));
}

/** Collects garbage, then returns the memory (heap and array buffers) of the page and of its worker as text. */
async function describeMemoryUse(devtools: CDPSession): Promise<string> {
  const { targetInfos } = await devtools.send("Target.getTargets");
  const parts: string[] = [];
  for (const { targetId, type } of targetInfos.filter((each) => ["page", "worker"].includes(each.type))) {
    const { sessionId } = await devtools.send("Target.attachToTarget", { targetId, flatten: false });
    await sendDevtoolsCommand(devtools, sessionId, "HeapProfiler.collectGarbage");
    const { usedSize, backingStorageSize } = await sendDevtoolsCommand<HeapUsage>(
      devtools,
      sessionId,
      "Runtime.getHeapUsage",
    );
    await devtools.send("Target.detachFromTarget", { sessionId });
    parts.push(`${type} ${((usedSize + backingStorageSize) / 2 ** 20).toFixed(1)} MiB`);
  }
  return parts.sort().join(", ");
}

async function measureFirstOrder(page: Page, address: string): Promise<void> {
  const opened = performance.now();
  const report = (what: string): void =>
    console.log(`${what} after ${Math.round(performance.now() - opened)} ms`);
  await page.goto(address);
  await page.waitForFunction("document.getElementById('clock')");
  report("ready for orders");
  await page.getByRole("combobox", { name: "Speed" }).selectOption("real");
  await page.getByRole("button", { name: "Buy" }).click();
  await page
    .getByLabel("Bazaar: requests")
    .getByText(/order.*, after/i)
    .waitFor();
  report("first order confirmed");
}

async function measureCrowd(page: Page, devtools: CDPSession, minutes: number): Promise<void> {
  const simulatedMs = async (): Promise<number> =>
    1_000 * Number.parseFloat((await page.locator("#clock").textContent()) ?? "");
  console.log(`before the crowd: ${await describeMemoryUse(devtools)}`);
  await page.getByLabel("Crowd").selectOption("5");
  for (let minute = 1; minute <= minutes; minute++) {
    const [simulated, real] = [await simulatedMs(), performance.now()];
    await setTimeout(60_000);
    const pace = ((await simulatedMs()) - simulated) / (performance.now() - real);
    console.log(`minute ${minute}: ${pace.toFixed(2)} of real time, ${await describeMemoryUse(devtools)}`);
  }
  console.log((await page.locator(".promise, [role=alert]").allInnerTexts()).join("\n"));
}

const { values } = parseArgs({ options: { minutes: { type: "string", default: "10" } } });
const browser = await launchChromium();
const directory = mkdtempSync(join(tmpdir(), "bazaar-playground-"));
try {
  const file = join(directory, "playground.html");
  await buildPlayground(file);
  console.log(
    `Chromium ${browser.version()}, ${Math.round(gzipSync(readFileSync(file)).length / 1_000)} KB gzipped`,
  );
  const page = await browser.newPage({ offline: true });
  await measureFirstOrder(page, pathToFileURL(file).href);
  await measureCrowd(page, await browser.newBrowserCDPSession(), Number(values.minutes));
} finally {
  await browser.close();
  rmSync(directory, { recursive: true });
}
