/** The console's Processes screen while a follower is paused and falls behind. */
import { openBusyConsole, waitForMoreOrders } from "./console.ts";
import { clickLink, type Scene, screenshotDownTo, waitForHeading } from "./scene.ts";

export const consoleCluster: Scene = async (browser, cleanup) => {
  const { market, page } = await openBusyConsole(browser, cleanup, 200);
  await clickLink(page, "Processes");
  await market.ask({ verb: "pause", name: "order-1" });
  await waitForMoreOrders(market, 80);
  await waitForHeading(page, "order-1 is paused");
  await page.getByText("1 thing to look at").waitFor();
  return await screenshotDownTo(page.locator("section", { hasText: "Processes and links" }));
};
