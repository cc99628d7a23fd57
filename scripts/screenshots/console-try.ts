/** A sample's first screen after its four steps. */
import { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { clickButton, newPage, type Scene, screenshotDownTo } from "./scene.ts";

export const consoleTry: Scene = async (browser, cleanup) => {
  const market = await Market.start();
  cleanup.defer(() => market.close());
  const page = await newPage(browser, { viewport: { width: 1_240, height: 900 } });
  await page.goto(
    await eventually("the console", () => /^console +(\S+)$/m.exec(market.supervisorOutput)?.[1]),
  );
  await market.awaitPreferredLeader();
  await clickButton(page, "Buy one");
  await page.getByText("your order", { exact: true }).nth(2).waitFor();
  await clickButton(page, "Kill it");
  await page.getByText("new leader", { exact: true }).waitFor();
  await eventually("a cache hit", async () => {
    await clickButton(page, "Look up");
    return await page.getByText("cache hit", { exact: true }).isVisible();
  });
  await clickButton(page, "Find my order");
  await page.getByText("is safe").waitFor();
  return await screenshotDownTo(page.locator(".picture"));
};
