/**
 * `POST /<resource>/import`: adds and updates items from a file, all rows or none. With `dryRun=true` it only says what
 * would happen.
 */

import { setImmediate } from "node:timers/promises";
import { latestRules, rulesOf } from "../../../app/schema.ts";
import { type AddedDelivery, deliveriesTable, nameTakenBy } from "../../../features/imports/deliveries.ts";
import { importSettings, similarRowModes } from "../../../features/imports/operation.ts";
import { foundSource } from "../../../features/imports/sources.ts";
import type { Codec } from "../../../lib/codec.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import type { Position } from "../../../lib/units.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import { itemsTable } from "../../../market/tables/rows.ts";
import {
  accessSince,
  connectorsSince,
  correctionsSince,
  integritySince,
  stockSince,
} from "../../../market/versions.ts";
import type { Query } from "../../../protocol/reads/read-request.ts";
import { TableReads, TableUnavailable } from "../../http/exports/table-reads.ts";
import { respondHandlerFailure } from "../../http/handler-failure.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import { hasRulesVersion } from "../../http/request/has-rules.ts";
import {
  addPositionHeader,
  type NodeHttpContext,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import type { ErrorKind } from "../../http/request/problem.ts";
import { malformed, type Problem, problem, rulesVersionProblem } from "../../http/request/problem.ts";
import { actorForCommands, type Call } from "../../http/route.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { anyText, newText, oneOfWords, text } from "../../http/schemas/fields.ts";
import type { ValuesOf } from "../../http/schemas/reader.ts";
import { describe, field, Invalid, invalid } from "../../http/schemas/reader.ts";
import { array, integer, namedSchema, reply, string } from "../../http/schemas/replies.ts";
import { parameter, queryBoolean, repeatedParameter } from "../../http/schemas/url.ts";
import { shortenText } from "../../imports/cells/fitted-text.ts";
import type { FileProblem } from "../../imports/findings/file-problem.ts";
import { type ImportJob, importJobs, jobProblem, parseAnswers } from "../../imports/findings/import-job.ts";
import { importLimits } from "../../imports/findings/limits.ts";
import { parseUserColumnMapping } from "../../imports/interpret/columns/user-column-mapping.ts";
import { type ItemFile, type ItemFileOptions, openItemFile } from "../../imports/interpret/item-file.ts";
import type { Answers } from "../../imports/interpret/stock-doubts.ts";
import { openStockFile } from "../../imports/interpret/stock-file.ts";
import { isStockJob } from "../../imports/interpret/table-header.ts";
import type { TitleCorrections } from "../../imports/match/corrected-titles.ts";
import { ImportLocations, renamingAdvice } from "../../imports/match/import-locations.ts";
import type { FindItems, FindRelatives, FindSources } from "../../imports/match/source-lookup.ts";
import { CountTally } from "../../imports/plan/count-tally.ts";
import { DeliveryTally, foldDeliveryName, repeatsDelivery } from "../../imports/plan/delivery-tally.ts";
import { ImportPlan } from "../../imports/plan/import-plan.ts";
import { setStockProblem } from "../../imports/plan/stock-warnings.ts";
import {
  applyCommittedImport,
  importRefusalProblem,
  notImportedProblem,
  submitImport,
} from "../../imports/submit/import-submission.ts";
import { ImportSlot } from "./import-slot.ts";
import { buildImportSummary } from "./import-summary.ts";

const textList = field({ type: "array", items: { type: "string" } }, (values) => values as string[]);

export const importOptions = {
  job: parameter(
    "What the file is for: `edit` adds and updates items, `receive` adds the units of a `delivery`, and `count` replaces the stock. `receive` and `count` change nothing but the stock. A file can be ambiguous, for example if either of two columns could be the quantity. If you send `job`, Bazaar refuses such a file, and lists `choices` for the parameter `answer`. Without `job`, it only warns.",
    oneOfWords(...importJobs),
  ),
  answer: repeatedParameter(
    "If Bazaar is unsure how to read a file, its reply lists `choices`. Send the file again with the `answer` of one choice, such as `quantity=Ship Qty`. You can repeat this parameter, and must also send `job`.",
    field({ type: "array", items: { type: "string", pattern: "=" } }, (values) => {
      const answers = parseAnswers(values as string[]);
      return typeof answers === "string" ? invalid(answers) : answers;
    }),
  ),
  dryRun: parameter(
    "If true, nothing is imported. The reply says what would change, and lists every problem.",
    queryBoolean,
  ),
  setStock: parameter(
    "If true, the file's quantities replace the stock of existing items, as after counting the shelves.",
    queryBoolean,
  ),
  delivery: parameter(
    "The file is a delivery with this name: its quantities are added to the stock. A second import under the same name adds nothing.",
    newText,
  ),
  skipUnknown: parameter(
    "If true, rows that match no existing item are skipped and listed, instead of being added as new items.",
    queryBoolean,
  ),
  similar: parameter(
    "What to do if a row's title nearly matches an existing item's, for example because you corrected a typo. `same` updates the existing item, `new` adds a new item, `warn` adds a new item with a warning, and `ask` refuses the file. The default is `ask` if you send `job`, or if the market runs with `--import-similar ask`. Otherwise it is `warn`.",
    oneOfWords(...similarRowModes),
  ),
  decimal: parameter(
    "Whether the file writes `12,50` or `12.50`. Send this if Bazaar cannot tell from the file.",
    oneOfWords("comma", "point"),
  ),
  column: repeatedParameter(
    "Says which column of the file has the name, sku, price, quantity and so on. For example, `price=Regular price` reads prices from the column headed `Regular price`, and `price=` says that the file has no such column. Repeat this parameter for each column.",
    field({ type: "array", items: { type: "string", pattern: "=" } }, (values) => {
      const columns = parseUserColumnMapping(values as string[]);
      return typeof columns === "string" ? new Invalid(() => columns) : columns;
    }),
  ),
  location: parameter("The location for rows that do not name one. Default: `default`.", text),
  newLocation: repeatedParameter(
    "If a file lists your items at a location where they were not stocked before, Bazaar may ask whether that is an existing location under another name. Send the location's name here to confirm that it is a different place. A count (`job=count`) cannot add locations, so in a count the location must exist already.",
    textList,
  ),
  sameLocation: repeatedParameter(
    "Use this if the file has another name for one of your locations. For example, `Warehouse North=north` makes Bazaar read the file's `Warehouse North` as your existing location `north`.",
    textList,
  ),
  requireLocation: parameter(
    "If a stock count names no location, it replaces only the stock at `default`, so units at other locations could be counted twice. If this parameter is true, Bazaar refuses such a count of an item that is stocked only at other locations. It also refuses to change the stock at `default` of an item that has units elsewhere too. For example, with 3 mugs at `default` and 5 at `north`, it refuses a count of 8, which would leave you with 13. Bazaar skips this second check if the file has a column for locations, or is a shop platform's inventory export.",
    queryBoolean,
  ),
  refuseSurplus: parameter(
    "If true, Bazaar refuses a stock count that would leave an item with more units than you counted. For example, a file that names no location replaces the stock at `default`, and the item keeps its units at other locations on top of that. This check is always on if you send `job`, or if the market runs with `--import-surplus ask`.",
    queryBoolean,
  ),
  sheet: parameter("The sheet to read, if a workbook has several that look like lists of items.", anyText),
  note: parameter("Your reason for the change. The change feed shows this note.", text),
  encoding: parameter("The file's encoding, such as `windows-1250`, if it cannot be recognised.", anyText),
};

type ImportOptions = ValuesOf<typeof importOptions>;

const choices = describe(
  "The possible answers, if Bazaar needs you to say how to read the file. Send the file again, with your choice in the query parameter `answer`.",
  array(
    reply(
      {
        answer: describe(
          "To pick this choice, import the file again with this value in the query parameter `answer`.",
          string,
        ),
        label: describe("A description of the choice, to show to a person.", string),
      },
      {
        units: describe(
          "The total number of units that Bazaar would read from the file if you gave this answer. For example, if Bazaar asks which of two columns has the quantities, each choice shows the sum of its column.",
          integer,
        ),
      },
    ),
  ),
);

export const fileProblemSchema = namedSchema(
  "FileProblem",
  reply({ problem: string }, { line: integer, choices }),
);

const headingsField = describe(
  "The file's headings, if another choice of columns may fix the problem.",
  array(string),
);

export const fileRefusedError: ErrorKind = {
  reason: "file-refused",
  status: 422,
  meaning: "The file cannot be imported. `problems` says why.",
  facts: {
    problemCount: integer,
    problems: array(reply({ problem: string }, { line: integer, headings: headingsField, choices })),
  },
};

const adviceAfterFailure = "Import the file again with dryRun=true to see what is still to be changed.";

const countAndDeliveryProblem: FileProblem = {
  problem: "A file either adds to the stock or replaces it. For a delivery, leave out --set-stock.",
};

async function readDelivery(reads: TableReads, name: string): Promise<AddedDelivery | undefined> {
  const query = { kind: "stock-delivery", foldedName: foldDeliveryName(name) } as const;
  return (await reads.readFeatureRows(query, deliveriesTable.row, connectorsSince))[0];
}

/**
 * Opens a file with its job's reader, or returns the problems and questions that prevent that. A delivery that the
 * market already has (`earlier`) adds nothing, so nothing is asked: it is a repetition if any reading of the file is.
 */
async function openFile(
  bytes: Uint8Array,
  job: ImportJob | undefined,
  options: ItemFileOptions & { readonly answers: Answers },
  earlier: AddedDelivery | undefined,
): Promise<ItemFile | FileProblem | FileProblem[]> {
  if (!isStockJob(job)) return await openItemFile(bytes, { ...options, ...(job && { job }) }, setImmediate);
  const opened = await openStockFile(bytes, { ...options, job }, setImmediate);
  if ("problem" in opened) return opened;
  const { questions, readings } = opened;
  const [first] = readings;
  if (first === undefined || (questions.length > 0 && earlier === undefined)) return [...questions];
  if (earlier !== undefined && readings.length > 1)
    for (const read of readings) {
      const trial = await read();
      if ("problem" in trial || !(await repeatsDelivery(trial, earlier))) continue;
      const file = await read();
      if ("problem" in file) return file;
      const column = JSON.stringify(file.columns.get("quantity") ?? file.stores[0]?.heading);
      const warning = `The file can be read in several ways, and repeats the delivery with the units under ${column}. If it corrects that delivery instead, change the stock by the difference.`;
      return { ...file, doubts: [warning, ...file.doubts] };
    }
  return await first();
}

export class ItemImporter {
  readonly #context: RouteContext;
  readonly #importSlot = new ImportSlot();

  constructor(context: RouteContext) {
    this.#context = context;
  }

  import(call: Call<undefined, ImportOptions>): void {
    const { http, query: options } = call;
    const { rules } = this.#context.replicas;
    const contradiction = jobProblem(options);
    const early =
      (contradiction && malformed(contradiction)) ||
      (options.delivery && rulesVersionProblem(rules, connectorsSince, "deliveries")) ||
      (options.delivery && options.setStock && fileRefusedProblem([countAndDeliveryProblem], 1)) ||
      (options.note && rulesVersionProblem(rules, accessSince, "notes"));
    if (early) return respondProblem(http, early);
    return this.#importSlot.run(http, (bytes) =>
      this.#importFile(http, bytes, options).catch((error: unknown) =>
        error instanceof TableUnavailable
          ? respondProblem(http, notImportedProblem)
          : respondHandlerFailure(call, error, "import", adviceAfterFailure),
      ),
    );
  }

  async #importFile(
    http: NodeHttpContext,
    bytes: Uint8Array,
    options: ImportOptions,
    earlier: readonly TitleCorrections[] = [],
  ): Promise<void> {
    const { currency, digits: decimals } = this.#context.renderer;
    const settings = readSettingValues(importSettings, this.#context.config);
    const {
      dryRun = false,
      setStock = false,
      decimal,
      job,
      answer: answers = new Map(),
      similar = job ? "ask" : settings.importSimilar,
      delivery: name,
      note = name && shortenText(`Delivery ${name}`),
      column: namedColumns = new Map(),
      ...others
    } = options;
    const mark = decimal && ({ decimalMark: decimal === "comma" ? "," : "." } as const);
    const reads = await TableReads.open(this.#context);
    const locations = new ImportLocations(await reads.locations(), !isStockJob(job));
    const unusable =
      locations.recordAnswers(options.newLocation, options.sameLocation) ??
      (options.location !== undefined && locations.find(options.location) === undefined
        ? `${locations.notFoundMessage(options.location)} ${renamingAdvice}`
        : undefined);
    if (unusable !== undefined) return respondProblem(http, fileRefusedProblem([{ problem: unusable }], 1));
    if (locations.find(options.location ?? "")?.name === defaultLocation)
      locations.recordAnswers([defaultLocation]);
    const { rules } = this.#context.replicas;
    const hasIntegrityRules = hasRulesVersion(rules, integritySince);
    const reading = {
      lacksShipping: !hasIntegrityRules,
      currency,
      decimals,
      namedColumns,
      answers,
      setStock,
      isDelivery: name !== undefined,
      formerTitles: new Map(earlier.flatMap(({ titles }) => [...titles])),
      hasLocations: locations.hasNonDefaultLocations || options.newLocation !== undefined,
      ...mark,
      ...others,
    };
    const received = name === undefined ? undefined : await readDelivery(reads, name);
    const file = await openFile(bytes, job, reading, received);
    if (Array.isArray(file)) return respondProblem(http, fileRefusedProblem(file, file.length));
    if ("problem" in file) return respondProblem(http, fileRefusedProblem([file], 1));
    const wrong = setStock ? setStockProblem(file) : undefined;
    if (wrong !== undefined) return respondProblem(http, fileRefusedProblem([wrong], 1));
    const hasLocation = options.location !== undefined || !file.columns.has("quantity");
    const delivery = name === undefined ? undefined : new DeliveryTally(name, received, hasLocation);
    const comparison = {
      job,
      answers,
      delivery,
      count: job === "count" ? new CountTally(answers, hasLocation || file.stores.length > 0) : undefined,
      setStock,
      similar,
      skipUnknown: options.skipUnknown === true,
      asksAboutLocations: job !== undefined || settings.importLocations === "ask",
      asksAboutSurplus:
        job !== undefined || settings.importSurplus === "ask" || options.refuseSurplus === true,
      requiresLocation:
        (job !== undefined || options.requireLocation === true) && options.location === undefined,
      recognized: new Map(earlier.flatMap(({ items }) => [...items])),
      market: this.#context.config.cluster,
      maxStock: this.#context.maxQuantity,
      decimals,
    };
    const plan = new ImportPlan(file, comparison, rulesOf(latestRules).itemsMax, locations);
    const find: FindItems = (keys) => this.#lookUpRows("matching", keys, itemsTable.row, reads);
    const findSources: FindSources = (keys) => this.#lookUpRows("item-sources", keys, foundSource, reads);
    const findRelatives: FindRelatives = (keys) =>
      this.#lookUpRows("item-relatives", keys, foundSource, reads);
    const isCompared = await plan.compare(
      find,
      hasIntegrityRules ? findSources : undefined,
      hasRulesVersion(rules, correctionsSince) ? findRelatives : undefined,
    );
    if (!isCompared) return respondProblem(http, notImportedProblem);
    // Compare the file again, with the corrections that this pass has found. The call is not awaited, so that `plan`
    // can be garbage-collected meanwhile.
    if (plan.corrections && earlier.length < importLimits.repeatedComparisons)
      return this.#importFile(http, bytes, options, [...earlier, plan.corrections]);
    const early = plan.hasProductsBundlesOrLocations
      ? rulesVersionProblem(this.#context.replicas.rules, stockSince, "products, uses and locations")
      : undefined;
    if (early !== undefined) return respondProblem(http, early);
    let position: Position | undefined;
    let isInterrupted = false;
    if (!dryRun && plan.problemCount > 0)
      return respondProblem(http, fileRefusedProblem(plan.problems, plan.problemCount));
    if (delivery?.earlier !== undefined) {
      if (plan.problemCount === 0 && delivery.differs)
        return respondProblem(http, importRefusalProblem(this.#context, nameTakenBy(delivery.earlier)));
      // The earlier request may still be running, or its front-end may have died half-way.
      const result = dryRun ? undefined : await applyCommittedImport(this.#context);
      if (typeof result === "object") return respondProblem(http, result);
      position = result;
    } else if (plan.problemCount === 0 && plan.encodedParts.length > 0 && (hasIntegrityRules || !dryRun)) {
      const result = await submitImport(
        this.#context,
        plan.encodedParts,
        actorForCommands(this.#context, http, note),
        dryRun,
        delivery?.record,
      );
      if (typeof result !== "object") position = result;
      // Another request has added this delivery meanwhile, so answer as for a repetition.
      else if (
        name &&
        result.status < 500 &&
        (await readDelivery(await TableReads.open(this.#context), name))
      )
        return this.#importFile(http, bytes, options);
      else if (dryRun && result.reason.startsWith("import-")) isInterrupted = true;
      else if (dryRun && isCausedByFile(result)) plan.addMarketProblem(result.message);
      else return respondProblem(http, result);
    }
    const summary = {
      dryRun,
      ...buildImportSummary(file, plan, isInterrupted, delivery),
      addedLocations: delivery?.earlier ? [] : locations.added,
    };
    return respondData(
      http,
      JSON.stringify(summary),
      position === undefined ? [] : addPositionHeader([], position),
    );
  }

  /**
   * Looks up items, their import sources or their related items. Resolves to undefined if the reply is unusable. If the
   * items change between this look-up and the import, the market detects that.
   */
  async #lookUpRows<Row>(
    kind: "matching" | "item-sources" | "item-relatives",
    keys: LookupKeys,
    row: Codec<Row>,
    reads: TableReads,
  ): Promise<readonly Row[] | undefined> {
    const inHalves = async (): Promise<readonly Row[] | undefined> => {
      const first = await this.#lookUpRows(kind, takeHalfOfKeys(keys, 0), row, reads);
      const second = first && (await this.#lookUpRows(kind, takeHalfOfKeys(keys, 1), row, reads));
      return first && second && [...first, ...second];
    };
    const keyCount = Object.values(keys).flat().length;
    if (keyCount > importLimits.keysPerQuery) return await inHalves();
    const found = await reads.query({ kind, ...keys } as Query, kind === "matching" ? "catalog" : "replica");
    if (!found.more) return tryReadRows(found.rows, row);
    // The result did not fit in one reply, as happens with items at many locations, so split the query.
    return keyCount > 1 ? await inHalves() : undefined;
  }
}

/** Whether a refusal was caused by the file's contents. Other refusals concern the caller, or are temporary. */
const isCausedByFile = ({ status }: Problem): boolean => [404, 409, 422].includes(status);

type LookupKeys = Readonly<Record<string, readonly unknown[]>>;

function takeHalfOfKeys(keys: LookupKeys, half: number): LookupKeys {
  let index = 0;
  return Object.fromEntries(
    Object.entries(keys).map(([name, all]) => [name, all.filter(() => index++ % 2 === half)]),
  );
}

const parametersByFlag = {
  ...{ column: "column=NAME=HEADING", sheet: "sheet", location: "location", similar: "similar" },
  ...{ "skip-unknown": "skipUnknown=true", "new-location": "newLocation", "same-location": "sameLocation" },
  ...{ decimal: "decimal", delivery: "delivery", "set-stock": "setStock=true" },
};

export function fileRefusedProblem(problems: readonly FileProblem[], problemCount: number): Problem {
  const [first] = problems;
  const where = first?.line === undefined ? "" : `Line ${first.line}: `;
  const more =
    problemCount > 1
      ? ` There ${problemCount === 2 ? "is 1 more problem" : `are ${problemCount - 1} more problems`}.`
      : "";
  const translations = Object.entries(parametersByFlag).flatMap(([flag, name]) =>
    first?.problem.includes(`--${flag}`) ? `--${flag} is the parameter ${name}` : [],
  );
  for (const job of importJobs) {
    const command = `\`bazaar ${job === "edit" ? "import" : job}\``;
    if (first?.problem.includes(command)) translations.push(`${command} is the parameter job=${job}`);
  }
  const byHttp = translations.length > 0 ? ` By HTTP, ${translations.join(", and ")}.` : "";
  const message = `Nothing was imported. ${where}${first?.problem ?? ""}${byHttp}${more}`;
  return problem(fileRefusedError, message, { problemCount, problems });
}
