/** The trace of an order that had to wait for a new leader. */
import { present } from "../../src/lib/assert.ts";
import { openBusyConsole, waitForMoreOrders } from "./console.ts";
import { clickButton, clickLink, type Scene, screenshotDownTo } from "./scene.ts";

const ordersBeforePause = 100;

export const consoleOrder: Scene = async (browser, cleanup) => {
  const { market, page } = await openBusyConsole(browser, cleanup, ordersBeforePause);
  await clickLink(page, "Trace an order");
  await market.killOrPauseLeader("pause");
  // The shoppers report their slowest orders only after each round.
  await waitForMoreOrders(market, 200);
  const slowest = await page.getByRole("rowheader").allTextContents();
  const delayed = slowest.find((number) => Number(number) >= ordersBeforePause);
  await clickButton(page, present(delayed, "an order that the pause has delayed"));
  await page.getByText(/^It waited for an election/).waitFor();
  return await screenshotDownTo(page.getByRole("listitem").filter({ hasText: "was elected" }).first(), 0);
};
