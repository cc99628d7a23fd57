/**
 * `npm run screenshots [-- NAME...]`: plays each scene with real processes in Chromium, and saves it as docs/pictures/NAME.png.
 * The console shows measured latencies, so the machine should be idle.
 */
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { launchChromium, skipWithoutChromium } from "../../test/processes/browser.test-support.ts";
import { root } from "../check.ts";
import { type DebianTool, findProgram, installMissingTools } from "../debian-tools.ts";
import { backOffice } from "./back-office.ts";
import { consoleCluster } from "./console-cluster.ts";
import { consoleOrder } from "./console-order.ts";
import { consolePublished } from "./console-published.ts";
import { consoleTimeline } from "./console-timeline.ts";
import { consoleTry } from "./console-try.ts";
import { drop } from "./drop.ts";
import { officeDelivery, officeExchange, officeRefund, officeUnpaid } from "./office-guides.ts";
import { playground } from "./playground.ts";
import type { Scene } from "./scene.ts";

const scenes: Readonly<Record<string, Scene>> = {
  "console-try": consoleTry,
  "console-cluster": consoleCluster,
  "console-order": consoleOrder,
  "console-timeline": consoleTimeline,
  "console-published": consolePublished,
  "back-office": backOffice,
  "office-unpaid": officeUnpaid,
  "office-refund": officeRefund,
  "office-exchange": officeExchange,
  "office-delivery": officeDelivery,
  playground,
  drop,
};

const tools: readonly DebianTool[] = [
  { debianPackage: "pngquant", isThere: () => findProgram("pngquant") !== undefined },
  { debianPackage: "fonts-inter", isThere: () => existsSync("/usr/share/fonts/opentype/inter") },
];

function exitWithError(message: string): never {
  console.error(message);
  process.exit(2);
}

const names = process.argv.slice(2);
const unknown = names.find((name) => !Object.hasOwn(scenes, name));
if (unknown !== undefined)
  exitWithError(`No scene is named ${unknown}. Choose from ${Object.keys(scenes).join(", ")}.`);
if (skipWithoutChromium) exitWithError("Chromium is missing. Run: apt-get install chromium-headless-shell");
installMissingTools(tools);
const missing = tools.filter(({ isThere }) => !isThere()).map(({ debianPackage }) => debianPackage);
if (missing.length > 0) exitWithError(`Packages are missing. Run: apt-get install ${missing.join(" ")}`);
process.env.FONTCONFIG_FILE = join(import.meta.dirname, "fonts.conf");

for (const [name, scene] of Object.entries(scenes)) {
  if (names.length > 0 && !names.includes(name)) continue;
  await using cleanup = new AsyncDisposableStack();
  const picture = await scene(cleanup.use(await launchChromium()), cleanup);
  const compressed = execFileSync("pngquant", ["--speed", "1", "--strip", "-"], { input: picture });
  writeFileSync(join(root, "docs/pictures", `${name}.png`), compressed);
  console.log(`docs/pictures/${name}.png: ${Math.round(compressed.length / 1_000)} KB`);
}
