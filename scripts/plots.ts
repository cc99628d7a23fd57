/**
 * `npm run plots`: runs `bazaar evaluate` with the given flags, and updates the plots and findings in
 * docs/published-systems.md. It needs Chromium, and an idle machine.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chromium, type Page } from "playwright-core";
import { assert, present } from "../src/lib/assert.ts";
import { root } from "./check.ts";
import { findProgram } from "./debian-tools.ts";

const manualPage = join(root, "docs/published-systems.md");
const generatedSectionPattern = /(?<=<!-- plots -->\n).*(?=<!-- \/plots -->)/s;
const plotsOnlyStyle =
  "section { border: 0; padding: 1px 1rem 1rem; } section > :not(figure), .scroll { display: none; }";

/**
 * Saves a screenshot of the plots in each section of the evaluation report. Returns the Markdown that embeds the
 * images.
 */
async function savePlots(page: Page): Promise<string> {
  const fact = (name: string): Promise<string | null> =>
    page.locator(`dt:text-is("${name}") + dd`).textContent();
  const paragraphs = [
    `Measured with ${await fact("Version")} on ${await fact("Date")}: ${await fact("Machine")}.`,
  ];
  for (const section of await page.locator("section").all()) {
    const image = `plots/${await section.getAttribute("id")}.png`;
    const title = await section.locator("h2").textContent();
    paragraphs.push(
      `**${title}.** ${await section.locator(".finding").textContent()}`,
      `![Plots: ${title}](${image})`,
    );
    await section.screenshot({ path: join(root, "docs", image) });
  }
  return `\n${paragraphs.join("\n\n")}\n\n`;
}

const executablePath = present(findProgram("chromium"), "chromium (apt-get install chromium)");
assert(
  generatedSectionPattern.test(readFileSync(manualPage, "utf8")),
  `${manualPage} must mark the place of the plots`,
);
const outputDirectory = mkdtempSync(join(tmpdir(), "bazaar-plots-"));
try {
  const words = [
    join(root, "bin/bazaar.mjs"),
    "evaluate",
    "--out",
    outputDirectory,
    ...process.argv.slice(2),
  ];
  execFileSync(process.execPath, words, { stdio: "inherit" });
  await using browser = await chromium.launch({ executablePath });
  const page = await browser.newPage({ viewport: { width: 1_100, height: 800 } });
  await page.setContent(readFileSync(join(outputDirectory, "index.html"), "utf8"));
  await page.addStyleTag({ content: plotsOnlyStyle });
  const markdown = await savePlots(page);
  writeFileSync(
    manualPage,
    readFileSync(manualPage, "utf8").replace(generatedSectionPattern, () => markdown),
  );
} finally {
  rmSync(outputDirectory, { recursive: true });
}
