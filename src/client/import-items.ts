/** Uploads a file of items. Unlike other changes, it has a body that is not JSON, and its options in the query. */
import { changeResult } from "./answers.ts";
import type { Fields } from "./fields.ts";
import { parseImport } from "./parse.ts";
import type { Requester } from "./requester.ts";
import type { ImportOptions, ImportResult } from "./types.ts";

/** An import of 100,000 items takes half a minute. */
const importMs = 120_000;

export async function importItems(
  api: Requester,
  resource: string,
  file: string | Uint8Array,
  { columns = {}, ...others }: ImportOptions,
): Promise<ImportResult> {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(others)) if (value !== undefined) query.set(name, String(value));
  for (const [name, heading] of Object.entries(columns)) query.append("column", `${name}=${heading}`);
  const [body, type] =
    typeof file === "string"
      ? [file, "text/csv; charset=utf-8"]
      : [new Uint8Array(file), "application/octet-stream"];
  const what = {
    ...api.request("POST", `/${resource}/import?${query}`, undefined, { "content-type": type }),
    body,
  };
  const key = api.newKey();
  const reply = await api.sender.send(what, { kind: "change", key }, { delayMs: importMs });
  const parse = ({ data }: Fields) => ({ kind: "imported", ...parseImport(data) }) as const;
  return { ...changeResult(reply, key, parse), key, facts: reply.facts };
}
