/** The console's HTML pages. scripts/pages.ts builds them, each with its script, style and content security policy. */
import { readFile } from "node:fs/promises";
import { programFolder } from "../../lib/module-url.ts";
import type { Recording } from "../../ui/model/recording.ts";

async function readPage(name: string): Promise<string> {
  try {
    return await readFile(new URL(`dist/${name}`, programFolder), "utf8");
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "ENOENT") throw cause;
    throw new Error("The console's pages are not built. Run `npm ci` in Bazaar's source directory.", {
      cause,
    });
  }
}

export const readConsolePage = (): Promise<string> => readPage("console.html");

/**
 * Reads the playground's page, which the console serves because the lessons link to it. scripts/playground/build.ts
 * builds it.
 */
export const readPlaygroundPage = (): Promise<string> => readPage("playground.html");

/**
 * Returns a self-contained HTML file that replays a recording without a server, for example to attach to an incident
 * report.
 */
export async function buildRecordingPage(recording: Recording): Promise<string> {
  const html = await readPage("recording.html");
  // Escape "<", so that text in the recording cannot close the <script> element.
  const json = JSON.stringify(recording).replaceAll("<", "\\u003c");
  const end = html.lastIndexOf("</head>");
  return `${html.slice(0, end)}<script type="application/json" id="recording">${json}</script>\n${html.slice(end)}`;
}
