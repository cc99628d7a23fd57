/** The console's HTML pages. scripts/pages.ts builds them, each with its script, style and content security policy. */
import { readFile } from "node:fs/promises";
import { programFolder } from "../../lib/module-url.ts";
import type { Recording } from "../../ui/model/recording.ts";

async function readPage(name: string): Promise<string> {
  try {
    return await readFile(new URL(`dist/${name}`, programFolder), "utf8");
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "ENOENT") throw cause;
    throw new Error("The console's pages are not built. In a checkout, run `npm ci`.", { cause });
  }
}

export const consolePage = (): Promise<string> => readPage("console.html");

/** The lessons link to the playground's stories. scripts/playground/build.ts builds this page. */
export const playgroundPage = (): Promise<string> => readPage("playground.html");

/** One file that replays a recording without a server, to attach to an incident. */
export async function recordingPage(recording: Recording): Promise<string> {
  const html = await readPage("recording.html");
  // No text in the recording may end the script element.
  const json = JSON.stringify(recording).replaceAll("<", "\\u003c");
  const end = html.lastIndexOf("</head>");
  return `${html.slice(0, end)}<script type="application/json" id="recording">${json}</script>\n${html.slice(end)}`;
}
