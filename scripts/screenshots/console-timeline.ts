/** A minute of orders, in which the leader is killed, is replaced, and restarts. */
import { openBusyConsole, waitForMoreOrders } from "./console.ts";
import { clickButton, clickLink, type Scene, sceneWaitTimeoutMs, screenshotDownTo } from "./scene.ts";

export const consoleTimeline: Scene = async (browser, cleanup) => {
  const { market, page } = await openBusyConsole(browser, cleanup, 700);
  await clickLink(page, "Timeline");
  for (const topic of ["election", "replication", "leases", "links"]) await clickButton(page, topic);
  await market.waitForLeaderOtherThan(await market.killOrPauseLeader("kill"));
  await market.untilHealthy(sceneWaitTimeoutMs);
  await waitForMoreOrders(market, 250);
  await page.getByText("All is well").waitFor();
  return await screenshotDownTo(page.getByRole("listitem").filter({ hasText: "was killed" }), 0);
};
