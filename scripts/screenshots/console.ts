/** Shared setup for the screenshots of the console. */
import { dirname } from "node:path";
import type { Browser, Page } from "playwright-core";
import { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { root } from "../check.ts";
import { clickButton, clickLink, newPage, sceneWaitTimeoutMs } from "./scene.ts";

/** Starts the default market, opens its console, and lets shoppers run until they have placed `orders` orders. */
export async function openBusyConsole(
  browser: Browser,
  cleanup: AsyncDisposableStack,
  orders: number,
): Promise<{ readonly market: Market; readonly page: Page }> {
  const market = await Market.start({
    words: ["--control", "--lab"],
    // This environment variable and working directory make the console show commands without a path, as it does after
    // `npm start`.
    environment: { npm_lifecycle_event: "start" },
    prepare: (data) => process.chdir(dirname(data)),
  }).finally(() => process.chdir(root));
  cleanup.defer(() => market.close());
  const page = await newPage(browser);
  await page.goto(
    await eventually("the console", () => /^console +(\S+)$/m.exec(market.supervisorOutput)?.[1]),
  );
  await market.awaitPreferredLeader();
  await clickLink(page, "Break it");
  page.once("dialog", (dialog) => void dialog.accept());
  await clickButton(page, "Let them shop");
  await waitForMoreOrders(market, orders);
  return { market, page };
}

/** Waits until the market has taken `count` more orders. */
export async function waitForMoreOrders(market: Market, count: number): Promise<void> {
  const total = async (): Promise<number> =>
    Math.max(...(await market.processes("order")).map(({ orders = 0 }) => orders));
  const target = (await total()) + count;
  await eventually(`${count} more orders`, async () => (await total()) >= target, sceneWaitTimeoutMs);
}
