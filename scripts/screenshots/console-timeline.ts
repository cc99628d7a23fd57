/** A minute of orders, in which the leader is killed, restarts, and takes over again. */
import { eventually } from "../../lab/harness/wait.ts";
import { openBusyConsole, untilOrders } from "./console.ts";
import { captureThrough, follow, press, type Scene, waitMs } from "./scene.ts";

export const consoleTimeline: Scene = async (browser, cleanup) => {
  const { market, page } = await openBusyConsole(browser, cleanup, 700);
  await follow(page, "Timeline");
  for (const topic of ["election", "replication", "leases", "links"]) await press(page, topic);
  await market.waitForLeaderOtherThan(await market.killOrPauseLeader("kill"));
  await eventually("the return of the leader", () => market.hasPreferredLeader(), waitMs);
  await untilOrders(market, 250);
  await page.getByText("All is well").waitFor();
  return await captureThrough(page.getByRole("listitem").filter({ hasText: "was killed" }), 0);
};
