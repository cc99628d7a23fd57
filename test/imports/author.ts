/** Imports a file as its author would: previews it, and answers from the findings' data, never from their sentences. */
import assert from "node:assert/strict";
import type { Attempt } from "./drawn-file.ts";
import type { Shop } from "./drawn-market.ts";

interface Finding {
  readonly code: string;
  readonly remedies: readonly {
    readonly parameter: string;
    readonly value?: string;
    readonly input?: string;
  }[];
}

export interface PreviewedValue {
  readonly name: string;
  readonly field: string;
  readonly before: number;
  readonly after: number;
}

export interface Reply {
  readonly problems: readonly Finding[];
  readonly warnings?: readonly Finding[];
  readonly preview?: readonly PreviewedValue[];
}

export class Author {
  /** The requests and their replies, for the report of a failure. */
  readonly log: string[] = [];
  /** The remedies that the author has followed, each as `parameter=value`. */
  readonly answers: string[] = [];
  readonly #shop: Shop;
  readonly #attempt: Attempt;

  constructor(shop: Shop, attempt: Attempt) {
    this.#shop = shop;
    this.#attempt = attempt;
  }

  async send(dryRun: boolean): Promise<Reply> {
    const { job, bytes } = this.#attempt;
    const query = new URLSearchParams({ ask: "true", dryRun: `${dryRun}` });
    if (job !== "track") query.set("job", job);
    if (job === "receive") query.set("delivery", "Note 7");
    for (const answer of this.answers) query.append(...(answer.split(/=(.*)/, 2) as [string, string]));
    const path = `/${job === "track" ? "to-ship" : "stocks"}/import?${query}`;
    const response = await fetch(this.#shop.world.url + path, { method: "POST", body: bytes });
    const text = await response.text();
    this.log.push(`${path}: ${text}`);
    assert([200, 422].includes(response.status), "the request is understood");
    const { data, error } = JSON.parse(text);
    return data ?? error;
  }

  /** Repeats the dry run with true remedies, until it has no problem, or none that the author can answer. */
  async preview(): Promise<Reply> {
    const reply = await this.send(true);
    const offered = reply.problems.flatMap(({ remedies }) => remedies);
    const truth = this.#attempt.truths.find(
      (one) =>
        !this.answers.includes(one) &&
        offered.some(({ parameter, value, input }) =>
          input ? one.startsWith(`${parameter}=${value}`) : one === `${parameter}=${value}`,
        ),
    );
    if (truth === undefined) return reply;
    this.answers.push(truth);
    return await this.preview();
  }
}
