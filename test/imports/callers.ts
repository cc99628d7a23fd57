/** The ways in which a program can send a file to a market. Each reduces its reply to what an author needs. */
import assert from "node:assert/strict";
import type { BazaarClient } from "../../src/client/client.ts";
import type { Attempt } from "./drawn-file.ts";
import type { Shop } from "./drawn-market.ts";

export interface PreviewedValue {
  readonly name: string;
  readonly field: string;
  readonly before: number;
  readonly after: number;
}

export interface Reply {
  readonly isStopped: boolean;
  /** Returns the remedy as the reply offers it, if it does. Both are written as `parameter=value`. */
  offers(remedy: string): string | undefined;
  readonly warnings?: readonly object[];
  readonly preview?: readonly PreviewedValue[];
  readonly previewId?: string;
}

/** Each of the `parameters` is written as `name=value`. */
export type Caller = (attempt: Attempt, parameters: readonly string[], dryRun: boolean) => Promise<Reply>;

export const splitPair = (text: string) => text.split(/=(.*)/s, 2) as [string, string];

/** An offered answer may have a digest of what was asked, which an author cannot know beforehand. */
export const withoutDigest = (answer: string): string =>
  answer.replace(/(?<=^[\w=-]+?)(?:@|-(?=[\da-f]{8}))[\da-f]{8}/, "");

interface Problem {
  readonly code: string;
  readonly remedies: readonly {
    readonly parameter: string;
    readonly value?: string;
    readonly input?: string;
  }[];
}

/** Decides on the findings' data, never on their sentences. The question about columns takes any column. */
function replyOf(result: object): Reply {
  const { problems } = result as { readonly problems: readonly Problem[] };
  assert(problems, `the request is understood: ${JSON.stringify(result)}`);
  const offers = (remedy: string): string | undefined =>
    problems.flatMap(({ code, remedies }) => {
      if (code === "which-columns" && remedy.startsWith("column=")) return remedy;
      return remedies.flatMap(({ parameter, value, input }) => {
        const offered = `${parameter}=${value}`;
        if (input) return remedy.startsWith(offered) ? remedy : [];
        return remedy === withoutDigest(offered) ? offered : [];
      });
    })[0];
  return { ...result, isStopped: problems.length > 0, offers };
}

/** `isTerse` leaves out every parameter that the request can do without. */
export const overHttp =
  ({ url, headers }: Shop, isTerse = false): Caller =>
  async ({ job, delivery, bytes }, parameters, dryRun) => {
    const query = new URLSearchParams([["dryRun", `${dryRun}`], ...parameters.map(splitPair)]);
    if (job === "count" || (job !== "track" && !isTerse)) query.set("job", job);
    if (job === "receive") query.set("delivery", delivery);
    const path = `/${job === "track" ? "to-ship" : "stocks"}/import?${query}`;
    const response = await fetch(url + path, { method: "POST", body: bytes, headers });
    const { data, error } = JSON.parse(await response.text());
    return replyOf(data ?? error);
  };

export const throughClient =
  (client: BazaarClient): Caller =>
  async ({ job, delivery, bytes }, parameters, dryRun) => {
    const pairs = parameters.map(splitPair);
    const valuesOf = (name: string): string[] => pairs.flatMap(([one, value]) => (one === name ? value : []));
    const options = {
      dryRun,
      ...Object.fromEntries(pairs.filter(([name]) => name !== "answer" && name !== "column")),
      answers: valuesOf("answer"),
      columns: Object.fromEntries(valuesOf("column").map(splitPair)),
    };
    const methods = {
      edit: () => client.importItems(bytes, options),
      receive: () => client.receiveDelivery(delivery, bytes, options),
      count: () => client.countStock(bytes, options),
      track: () => client.importParcels(bytes, options),
    };
    return replyOf(await methods[job]());
  };
