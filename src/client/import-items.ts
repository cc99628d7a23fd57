/**
 * Uploads a file of items or parcels. Unlike other write requests, it has a body that is not JSON, and its options are
 * in the query string.
 */

import { changeResult } from "./answers.ts";
import type { Fields } from "./fields.ts";
import type { ParcelImportResult } from "./order-types.ts";
import { parseImported, parseImportedParcels } from "./parsers.generated.ts";
import type { Requester } from "./requester.ts";
import type { ImportOptions, ImportResult, ParcelImportOptions } from "./types.ts";

/** The extra time that an upload may take. An import of 100,000 items takes half a minute. */
const uploadExtraTimeMs = 120_000;

function queryOf(options: ImportOptions & { readonly job?: string | undefined }): URLSearchParams {
  const { columns = {}, newLocations = [], sameLocations = {}, answers = [], ...others } = options;
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(others)) if (value !== undefined) query.set(name, String(value));
  for (const [name, named] of Object.entries(columns))
    for (const column of [named].flat()) query.append("column", `${name}=${column}`);
  for (const answer of answers) query.append("answer", answer);
  for (const name of newLocations) query.append("newLocation", name);
  for (const pair of Object.entries(sameLocations)) query.append("sameLocation", pair.join("="));
  return query;
}

export async function importItems(
  api: Requester,
  resource: string,
  file: string | Uint8Array,
  options: ImportOptions,
  job?: "receive" | "count",
): Promise<ImportResult> {
  const path = `/${resource}/import?${queryOf(job === undefined ? options : { ...options, job })}`;
  return await upload(api, path, file, options.dryRun, parseImported);
}

export async function importParcels(
  api: Requester,
  file: string | Uint8Array,
  options: ParcelImportOptions,
): Promise<ParcelImportResult> {
  return await upload(api, `/to-ship/import?${queryOf(options)}`, file, options.dryRun, parseImportedParcels);
}

async function upload<Summary>(
  api: Requester,
  path: string,
  file: string | Uint8Array,
  dryRun: boolean | undefined,
  parseSummary: (data: unknown) => Summary,
) {
  const [body, type] =
    typeof file === "string"
      ? [file, "text/csv; charset=utf-8"]
      : [new Uint8Array(file), "application/octet-stream"];
  const request = {
    ...api.request("POST", path, undefined, { "content-type": type }),
    body,
  };
  const key = api.newKey();
  const effect = dryRun ? ({ kind: "read" } as const) : ({ kind: "change", key } as const);
  const reply = await api.sender.send(request, effect, { delayMs: uploadExtraTimeMs });
  const parse = ({ data }: Fields) => ({ kind: "imported", ...parseSummary(data) }) as const;
  return { ...changeResult(reply, key, parse), key, facts: reply.facts };
}
