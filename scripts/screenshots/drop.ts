/**
 * Screenshot of the example shop on three phones: before the sale opens, in the queue, and with a pair of shoes in the
 * basket.
 */
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { call, dataOf } from "../../lab/harness/http.ts";
import { bazaar } from "../../lab/harness/processes.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import { startDropProgram } from "../../test/processes/drop.test-support.ts";
import { clickButton, newPage, type Scene, waitForHeading } from "./scene.ts";

const sideBySide = (pictures: readonly Buffer[]): string => `<!doctype html>
  <style>
    body { display: flex; gap: 24px; width: max-content; margin: 0; padding: 24px; background: #e6e2da; }
    img { width: 300px; border-radius: 20px; }
  </style>
  ${pictures.map((picture) => `<img src="data:image/png;base64,${picture.toString("base64")}">`).join("")}`;

export const drop: Scene = async (browser, cleanup) => {
  const data = join(tmpdir(), `bazaar-drop-${process.pid}`);
  // The first 40 buyers are admitted together. Simulate only 39, so that the buyer on the first phone is admitted too.
  const flags = ["--data", data, "--port", `${await choosePort()}`, "--crowd", "39", "--opens-in", "30"];
  const demo = startDropProgram("demo/start.ts", flags);
  cleanup.defer(() => demo.stop("SIGTERM"));
  const [, marketUrl, url = ""] = await demo.says(/^market +(\S+).*^shop +(\S+) /ms);
  const openPhone = async (colorScheme: "light" | "dark"): Promise<Page> => {
    const page = await newPage(browser, { colorScheme, viewport: { width: 390, height: 780 } });
    await page.goto(url);
    await page.locator(".counter").waitFor();
    return page;
  };

  const [early, late] = [await openPhone("light"), await openPhone("dark")];
  const key = await bazaar("key", "add", "crowd", "--scope", "checkout", "--data", data, "--json");
  const token: string = JSON.parse(key.stdout).secret;
  await waitForHeading(early, "Opens in");
  const countdown = await early.screenshot();
  await clickButton(early, "Join the queue");
  await waitForHeading(early, "It is your turn");
  await early.getByRole("radio", { name: /^42 / }).check();
  await clickButton(early, "Put in the basket");
  await waitForHeading(early, "In your basket");
  await early.mouse.move(0, 0);

  // The market updates queue positions only periodically, so keep adding buyers until it reports a long queue.
  for (let i = 0, place = 0; place < 50; i++) {
    const reply = await call(`${marketUrl}/sales/drop/queue`, { token, body: { customer: `buyer-${i}` } });
    place = Number(dataOf(reply).place ?? 0);
  }
  await clickButton(late, "Join the queue");
  await late.getByText(/^#\d+$/).waitFor();
  const queue = await late.screenshot();
  await early.locator(".taken").nth(1).waitFor();
  const basket = await early.screenshot();

  const sheet = await newPage(browser);
  await sheet.setContent(sideBySide([countdown, queue, basket]));
  return await sheet.locator("body").screenshot();
};
