/** Serves the back office's page. */

import { readFile } from "node:fs/promises";
import { programFolder } from "../../../lib/module-url.ts";
import { featureApi } from "../../http/feature-api.ts";
import { allowEverybody } from "../../http/request/caller.ts";
import { respond, respondProblem } from "../../http/request/http-context.ts";
import { problem } from "../../http/request/problem.ts";
import { route } from "../../http/route.ts";
import { string } from "../../http/schemas/replies.ts";

/**
 * The back office's HTML file, built by scripts/pages.ts. It contains its own content security policy, except for
 * directives that work only in an HTTP header.
 */
const pageFile = new URL("dist/office.html", programFolder);
const pageHeaders = ["content-security-policy", "frame-ancestors 'none'", "referrer-policy", "no-referrer"];
const notBuiltProblem = problem(
  "not-found",
  "The back office is not installed. Run `npm ci` in Bazaar's source directory.",
);

let cachedPage: Promise<Buffer> | undefined;

export const api = featureApi({
  routes: [
    route("GET /office", {
      summary: "Get the web page of the back office. It shows no data until you sign in with a key.",
      allow: allowEverybody,
      reply: { "text/html": string },
      errors: ["not-found"],
      handle({ http }) {
        cachedPage ??= readFile(pageFile);
        cachedPage.then(
          (html) => respond(http, 200, html, [...pageHeaders], "text/html; charset=utf-8"),
          () => {
            cachedPage = undefined;
            respondProblem(http, notBuiltProblem);
          },
        );
      },
    }),
  ],
});
