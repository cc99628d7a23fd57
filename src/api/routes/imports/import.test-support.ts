/** Test helpers that import files into an in-process market, and read its items back. */
import assert from "node:assert/strict";
import type { Answer, World } from "../../../processes/frontend/test-support/fake-world.test-support.ts";

interface ImportOutcome {
  readonly added: number;
  readonly changed: number;
  readonly skipped: number;
  readonly keptStocks: number;
  readonly format: string;
  readonly addedLocations: readonly object[];
  readonly doubtfulLocations?: readonly string[];
  readonly unknownCount?: number;
  readonly unknownItems?: readonly object[];
  readonly problems: readonly { readonly problem: string }[];
  readonly warnings: readonly { readonly warning: string }[];
}

export interface Item {
  readonly id: number;
  readonly name: string;
  readonly price: number;
  readonly quantity: number;
  readonly sku?: string;
  readonly topic?: string;
  readonly product?: string;
  readonly requiresShipping?: true;
}

type Problems = readonly { code: string; problem: string; choices?: readonly { answer: string }[] }[];

export const setStockQuery = "?setStock=true";

const postWithDefaults = (world: World, body: string, query: string): Promise<Answer> =>
  world.get(`/stocks/import${query}`, { method: "POST", body });

/** The built-in items have no skus, so this says that added items are new, unless the query has `similar`. */
export const postImport = (world: World, body: string, query = ""): Promise<Answer> =>
  postWithDefaults(
    world,
    body,
    query.includes("similar=") ? query : `${query ? `${query}&` : "?"}similar=new`,
  );

/** Imports the file with no answers but those of the query. Returns the problems that stop it. */
export async function problemsWithDefaults(world: World, file: string, query = ""): Promise<Problems> {
  const { error } = (await postWithDefaults(world, file, query)).body;
  if (error === undefined) return [];
  assert.equal(error.reason, "file-refused", error.message);
  return (error as unknown as { problems: Problems }).problems;
}

/** Adds the offered choice such as `moved@3fa9c1d2=skip` to the query. `wanted` is that choice without its digest. */
export async function withAnswer(world: World, file: string, query: string, wanted: string): Promise<string> {
  const start = query ? `${query}&` : "?";
  const { problems } = (await postWithDefaults(world, file, `${start}dryRun=true`)).body.data as unknown as {
    problems: Problems;
  };
  const choice = problems
    .flatMap(({ choices = [] }) => choices)
    .find(({ answer }) => answer.replace(/@\w+/, "") === wanted);
  assert.ok(choice, `${wanted} is offered`);
  return `${start}answer=${choice.answer}`;
}

export async function importSuccessfully(world: World, file: string, query = ""): Promise<ImportOutcome> {
  const { body } = await postImport(world, file, query);
  assert.equal(body.error?.message, undefined);
  return body.data as unknown as ImportOutcome;
}

export const importWarnings = async (world: World, file: string, query = ""): Promise<string> =>
  (await importSuccessfully(world, file, query)).warnings.map(({ warning }) => warning).join("\n");

export const importErrorMessage = async (world: World, file: string, query = ""): Promise<string> =>
  (await postImport(world, file, query)).body.error?.message ?? "none";

export const exportItemsText = async (world: World, format = "csv"): Promise<string> =>
  (await fetch(`${world.url}/stocks?format=${format}`)).text();

export async function allItems(world: World): Promise<readonly Item[]> {
  const lines = (await exportItemsText(world, "jsonl")).trim().split("\n");
  return lines.map((line) => JSON.parse(line) as Item);
}
