/** The end of the playground's story "A reply is lost". */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { root } from "../check.ts";
import { buildPlayground } from "../playground/build.ts";
import { clickButton, newPage, type Scene, screenshotDownTo } from "./scene.ts";

export const playground: Scene = async (browser) => {
  const file = join(root, "dist/playground.html");
  await buildPlayground(file);
  const page = await newPage(browser, { viewport: { width: 1_366, height: 1_000 } });
  await page.goto(`${pathToFileURL(file).href}#story=reply-lost`);
  await clickButton(page, "Skip to the end");
  await page.getByRole("button", { name: "Run", exact: true }).waitFor();
  return await screenshotDownTo(page.locator("section", { hasText: "✓ Survived." }).last(), 9);
};
