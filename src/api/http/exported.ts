/** Lets a route that lists a table page by page also export all of it, with `format=csv` or `format=jsonl`. */

import { exportMediaTypes, type TableTextGenerator } from "./exports/export-table.ts";
import { resolvePeriod } from "./period.ts";
import { type AccessRule, allowOperators } from "./request/caller.ts";
import { rejectRequest, respondProblem } from "./request/http-context.ts";
import { malformed, type Problem } from "./request/problem.ts";
import { type Route, replySchemasByMediaType } from "./route.ts";
import { oneOfWords } from "./schemas/fields.ts";
import type { Entries, ValuesOf } from "./schemas/reader.ts";
import { string } from "./schemas/replies.ts";
import { createQueryParser, parameter, queryBoolean } from "./schemas/url.ts";

const formatParameter = parameter(
  "Exports the whole list as a file, instead of one page. This needs the scope `read`. An export of orders accepts all filters, and those of `GET /changes`, `GET /purchases` and the cash book accept only a period. An export of `GET /items` cannot be filtered, and a key with the scope `stock` may request it too.",
  oneOfWords("csv", "jsonl"),
);

export const csvStyleParameters = {
  decimal: parameter(
    "With `format=csv`: `comma` writes amounts with a decimal comma, and semicolons between the cells.",
    oneOfWords("comma", "point"),
  ),
  raw: parameter(
    "If true, the CSV export has texts as they were typed. Otherwise, Bazaar puts an apostrophe before a leading `=`, `+`, `-` or `@`, so that spreadsheets do not run a buyer's text as a formula. Never open a raw export in a spreadsheet.",
    queryBoolean,
  ),
};

/** Adds an export to a list route. `query` declares the export's parameters other than `format`. */
export function withExport<Part, const Query extends Entries>(
  list: Route<Part>,
  query: Query,
  table: TableTextGenerator<ValuesOf<Query>>,
  allow: AccessRule | ((options: ValuesOf<Query>) => AccessRule) = allowOperators("read"),
  refusal?: (options: Parameters<typeof table>[2]) => Problem | undefined,
): Route<Part> {
  const inList = { place: "a list (without format)", names: Object.keys(list.query ?? {}) };
  const inExport = { place: "an export (format=csv)", names: ["format", ...Object.keys(query)] };
  const readQuery = createQueryParser<Entries>({ format: formatParameter, ...query }, inList);
  // The list's own parser does not know the export's parameters, so it could not suggest them.
  const checkListQuery = createQueryParser(list.query ?? {}, inExport);
  const files = Object.values(exportMediaTypes).map((type) => [type.replace(/;.*/, ""), string]);
  return {
    ...list,
    query: { ...query, ...list.query, format: formatParameter },
    errors: [...(list.errors ?? []), "out-of-range"],
    reply: { ...replySchemasByMediaType(list.reply), ...Object.fromEntries(files) },
    serve(http, segment, text, context, part) {
      const isExport = /(?:^|&)format=/.test(text);
      const options = isExport ? readQuery(text) : checkListQuery(text);
      if ("status" in options) return rejectRequest(http, options);
      if (!isExport) return list.serve(http, segment, text, context, part);
      const { format, timeZone, from, to } = options.value;
      if (format !== "csv" && timeZone !== undefined && (from ?? to) === undefined)
        return rejectRequest(http, malformed("JSON has its times in UTC; use timeZone with format=csv"));
      const period = resolvePeriod(options.value);
      if ("status" in period) return rejectRequest(http, period);
      const values = period.value as Parameters<typeof table>[2];
      const lacking = http.caller.lacks(typeof allow === "function" ? allow(values) : allow);
      if (lacking !== undefined) return respondProblem(http, lacking);
      const refused = refusal?.(values);
      return refused === undefined ? context.exports.send(http, table, values) : rejectRequest(http, refused);
    },
  };
}
