/** The console's first screen while a follower is paused and falls behind. */
import { openBusyConsole, untilOrders } from "./console.ts";
import { captureThrough, follow, type Scene, untilHeading } from "./scene.ts";

export const consoleCluster: Scene = async (browser, cleanup) => {
  const { market, page } = await openBusyConsole(browser, cleanup, 200);
  await follow(page, "Processes");
  await market.ask({ verb: "pause", name: "order-1" });
  await untilOrders(market, 80);
  await untilHeading(page, "order-1 is paused");
  await page.getByText("1 thing to look at").waitFor();
  return await captureThrough(page.locator("section", { hasText: "Processes and links" }));
};
