/** The toy store's tiers after two cuts: its cache has a stale entry, and a replica lacks an order. */
import { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { newPage, type Scene, screenshotDownTo } from "./scene.ts";

export const consolePublished: Scene = async (browser, cleanup) => {
  const market = await Market.start({ words: ["--protocol", "toystore"] });
  cleanup.defer(() => market.close());
  const lookUp = (name: string): Promise<unknown> => fetch(`${market.url}/products/${name}`);
  const order = (name: string, qty: number): Promise<unknown> =>
    fetch(`${market.url}/orders`, { method: "POST", body: JSON.stringify({ name, qty }) });
  const orderDuringCut = async (a: string, b: string, name: string, qty: number): Promise<void> => {
    await market.ask({ verb: "cut", a, b, oneWay: false });
    await order(name, qty);
    await market.ask({ verb: "heal" });
  };
  await order("whale", 2);
  await order("fox", 5);
  for (const name of ["whale", "fox", "tux", "dolphin"]) await lookUp(name);
  await orderDuringCut("order-1", "order-3", "elephant", 3);
  await orderDuringCut("catalog-1", "frontend-1", "tux", 1);
  for (const name of ["elephant", "tux"]) await lookUp(name);
  const page = await newPage(browser, { viewport: { width: 1_366, height: 768 } });
  await page.goto(
    await eventually("the console", () => /^console +(\S+)$/m.exec(market.supervisorOutput)?.[1]),
  );
  for (const mark of ["stale", "missing"]) await page.getByText(mark, { exact: true }).waitFor();
  return await screenshotDownTo(page.locator(".tiers"));
};
