/**
 * Lists the reads of an OpenAPI document: each GET route, alone and with each parameter, and each export. A name in braces
 * stands for one of the shop's samples.
 */

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly schema: { readonly type?: string; readonly enum?: readonly string[] };
}

interface Operation {
  readonly parameters: readonly Parameter[];
}

export interface ApiDocument {
  readonly paths: Readonly<Record<string, { readonly get?: Operation }>>;
}

const oldDay = "since={oldDay}&until={oldDayEnd}";
const periods = [
  "since={today}",
  oldDay,
  "since={monthAgo}&until={today}",
  "since={oldDay}&until={oldMonthEnd}",
];
const inEachPeriod = (query: string): readonly string[] => periods.map((period) => `${query}&${period}`);

/** What to put in place of a route's parameter. */
const pathSamples: Readonly<Record<string, readonly string[]>> = {
  "{number}": ["{oldOrder}", "{lastOrder}"],
  "/to-ship/{number}": ["{lastOrder}"],
  "/holds/{id}": ["{hold}"],
  "/items/{name}": ["{item}", "{bundle}"],
  "/product-groups/{name}": ["{product}"],
  "/sales/{name}": ["{sale}"],
  "/waiting-list/{id}": ["{entry}"],
};

/**
 * The values of a parameter, by `ROUTE NAME` or by `NAME`. A value may bring along the parameters that it needs. A boolean
 * or an enumeration needs no entry: it gets `true`, or each of its values.
 */
const querySamples: Readonly<Record<string, readonly string[]>> = {
  limit: ["1"],
  atLeast: ["{lastPosition}"],
  after: ["{oldPosition}", "{newPosition}"],
  before: ["{oldOrder}", "{lastOrder}"],
  since: ["{oldDay}", "{yesterday}"],
  until: ["{oldDayEnd}", "{oldDayEnd}&since={oldDay}"],
  from: ["{yesterday}"],
  to: ["{oldDay}&from={oldDay}"],
  name: ["{item}", "{rareItem}"],
  customer: ["{customer}", "nobody"],
  product: ["{product}"],
  location: ["{location}"],
  q: ["{item}", "no such text"],
  decimal: [`comma&format=csv&${oldDay}`],
  timeZone: [`Europe/Berlin&format=csv&${oldDay}`],
  raw: [`true&format=csv&${oldDay}`],
  format: [...inEachPeriod("csv"), `jsonl&${oldDay}`],
  "/orders after": ["{oldOrder}", "{newOrder}"],
  "/orders uses": ["{item}", "{rareItem}"],
  "/orders shippingMissed": ["true&uses={rareItem}"],
  "/orders reference": ["{oldReference}"],
  "/orders fulfillment": ["unfulfilled", "partial", "fulfilled"],
  "/orders payments": inEachPeriod("true&format=csv"),
  "/orders breakdown": [
    `parts&payments=true&format=csv&${oldDay}`,
    ...inEachPeriod("taxes&payments=true&format=csv"),
  ],
  "/orders shipping": ["true&format=csv"],
  "/orders location": ["{location}&shipping=true&format=csv"],
  "/orders revenue": [`true&format=csv&${oldDay}`],
  "/orders/{number} secret": ["0".repeat(32)],
  "/purchases order": ["{oldOrder}"],
  "/to-ship after": ["{newOrder}"],
  "/holds after": ["0"],
  "/items after": ["{itemCursor}"],
  "/items topic": ["{topic}"],
  "/items sku": ["{sku}"],
  "/items searchSkus": ["true&q={sku}"],
  "/items searchWords": ["true&q={item}"],
  "/items maxQuantity": ["100"],
  "/items format": ["csv", "jsonl"],
  "/items decimal": ["comma&format=csv"],
  "/items countSheet": ["true&format=csv"],
  "/sales after": ["0"],
  "/sale-warnings item": ["{itemId}"],
  "/waiting-list after": ["0"],
  "/waiting-list name": ["{soldOutItem}"],
  "/changes since": ["{yesterday}&format=csv"],
  "/changes until": ["{oldDayEnd}&format=csv"],
  "/changes from": ["{yesterday}&format=csv"],
  "/changes to": ["{oldDay}&from={oldDay}&format=csv"],
  "/changes before": ["{lastPosition}&name={item}", "{lastPosition}&name={rareItem}"],
  "/changes prices": ["include&name={rareItem}", "only&name={rareItem}", "only&name={item}"],
  "/changes wait": ["1&after={newPosition}"],
  "/reports/sales from": ["{monthAgo}"],
  "/reports/sales to": ["{oldDay}&from={oldDay}", "{oldMonthEnd}&from={oldDay}"],
  "/reports/sales since": ["{yesterday}"],
  "/reports/sales until": ["{oldDayEnd}&since={oldDay}"],
  "/reports/sales timeZone": ["Europe/Berlin&from={yesterday}"],
  "/reports/sales unpaid": ["true", "true&from={monthAgo}", "true&from={oldDay}&to={oldDay}"],
};

/** These refuse a request without a parameter. */
const routesThatNeedAParameter = ["/live"];

function pathsOf(route: string): readonly string[] {
  const [placeholder] = /\{\w+\}/.exec(route) ?? [];
  if (placeholder === undefined) return [route];
  const values = pathSamples[route] ?? pathSamples[placeholder];
  if (values === undefined)
    throw new Error(`Add a value for ${route} to pathSamples in ${import.meta.filename}.`);
  return values.map((value) => route.replace(placeholder, value));
}

function queriesOf(route: string, { name, schema }: Parameter): readonly string[] {
  const values =
    querySamples[`${route} ${name}`] ??
    querySamples[name] ??
    (schema.type === "boolean" ? ["true"] : schema.enum);
  if (values === undefined)
    throw new Error(`Add a value for "${route} ${name}" to querySamples in ${import.meta.filename}.`);
  return values.map((value) => `${name}=${value}`);
}

/** Throws for a route or parameter that it has no value for. */
export function listApiReads({ paths }: ApiDocument): readonly string[] {
  return Object.entries(paths).flatMap(([route, { get }]) => {
    if (get === undefined) return [];
    const plain = pathsOf(route);
    const queries = get.parameters
      .filter((each) => each.in === "query")
      .flatMap((each) => queriesOf(route, each));
    return [
      ...(routesThatNeedAParameter.includes(route) ? [] : plain),
      ...queries.map((query) => `${plain[0]}?${query}`),
    ];
  });
}

/** Whether the API has the route and all parameters of a read from `listApiReads`. */
export function hasRead({ paths }: ApiDocument, read: string): boolean {
  const [path = "", query] = read.split("?");
  const shape = (text: string): string => text.replace(/\{\w+\}/, "{}");
  const get = Object.entries(paths).find(([route]) => shape(route) === shape(path))?.[1].get;
  const names = [...new URLSearchParams(query).keys()];
  return get !== undefined && names.every((name) => get.parameters.some((each) => each.name === name));
}
