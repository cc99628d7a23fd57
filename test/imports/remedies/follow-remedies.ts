/** Follows the remedies of one case in a new market, and compares the market with the outcome that the case expects. */
import assert from "node:assert/strict";
import { stopsImport } from "../../../src/imports/findings/finding-codes.ts";
import { startWorld, stocks } from "../../../src/processes/frontend/test-support/fake-world.test-support.ts";
import type { Finding } from "../../../src/ui/model/file-choices.ts";
import { splitPair } from "../callers.ts";
import { type Shop, shopAt } from "../drawn-market.ts";
import type { Caller, Offer, Reply, Request } from "./callers.ts";
import { type Case, exportOf, mugAndBowl, type State, type Values } from "./case.ts";

const delivery = ["delivery", "Note 2"] as const;
const itemFields = ["sku", "price", "title", "topic", "product", "hidden", "retired", "maxPerOrder"];

/** An absent value and a stock of 0 are both left out. */
const withoutBlanks = (values: Values): Values =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value));

async function readState(shop: Shop): Promise<State> {
  const state: Record<string, Values> = {};
  // The export also has the retired items.
  const lines = (await exportOf(shop, "/stocks?format=jsonl")).trim().split("\n");
  for (const item of lines.map((line) => JSON.parse(line))) {
    const values = Object.fromEntries(itemFields.map((field) => [field, item[field]]));
    for (const { name, onHand, quantity } of item.locations ?? [{ ...item, name: "default" }])
      values[name === "default" ? "stock" : `at ${name}`] = onHand ?? quantity;
    state[item.name] = withoutBlanks(values);
  }
  for (const { number, fulfillments = [] } of await shop.ok("GET /orders"))
    state[`order ${number}`] = { parcels: fulfillments.map(({ tracking }: Values) => tracking) };
  return state;
}

/** An answer such as `moved@3fa9c1d2=counted` is bound to what was asked. A case writes it without that part. */
const spell = ({ parameter, value }: Offer): string =>
  value === undefined
    ? `without ${parameter}`
    : `${parameter}=${value.replace(/^([a-z\d-]+)[@-][\da-f]{8}=/, "$1=")}`;

const covers = (offer: Offer, remedy: string): boolean =>
  offer.input ? remedy.startsWith(spell(offer)) : remedy === spell(offer);

/** Changes the request as the manual says of a `Remedy`. The value is the offer's own, with what the user fills in. */
function withRemedy(request: Request, remedy: string, { offers, shown }: Reply): Request {
  const offer = offers.find((one) => covers(one, remedy));
  assert(offer, `${remedy} is offered:\n${shown}`);
  const { parameter } = offer;
  const without = (isDropped: (name: string, value: string) => boolean) =>
    request.parameters.filter((pair) => !isDropped(...pair));
  if (offer.value === undefined) return { ...request, parameters: without((name) => name === parameter) };
  const value = offer.value + remedy.slice(spell(offer).length);
  if (parameter === "job") {
    const kept = without((name) => name === "setStock" || name === "delivery");
    const job = value as Request["job"];
    return { ...request, job, parameters: job === "receive" ? [...kept, delivery] : kept };
  }
  const subjectOf = (one: string): string =>
    /^ignore=/.test(one) || parameter === "newLocation" ? one : one.includes("=") ? splitPair(one)[0] : "";
  const kept = without((name, old) => name === parameter && subjectOf(old) === subjectOf(value));
  return { ...request, parameters: [...kept, [parameter, value]] };
}

const roundsOf = (way: string): string[] => way.split(" then ");

/** Follows one of the `outcomes`. Returns the findings of the replies from which it has taken remedies. */
export async function followRemedies(one: Case, way: string, caller: Caller): Promise<Finding[]> {
  const world = await startWorld({ definition: { ...stocks, sides: ["buy"], items: [] } });
  await using _ = { [Symbol.asyncDispose]: () => world.close() };
  const shop = shopAt(world.url);
  await shop.ok("POST /stocks/import", one.market ?? mugAndBowl);
  const file = typeof one.file === "function" ? await one.file(shop) : one.file;
  const parameters = [...(one.job === "receive" ? [delivery] : []), ...(one.parameters ?? []).map(splitPair)];
  let request: Request = { url: world.url, job: one.job, file, parameters };
  const before = await readState(shop);
  const findings: Finding[] = [];
  const rounds = roundsOf(way);
  for (const [i, round] of rounds.entries()) {
    // The remedy of a warning is taken from a dry run, because the import itself would not stop.
    const isWarned = i === 0 && !stopsImport(one.code);
    const dryRun = isWarned ? [["dryRun", "true"] as const] : [];
    const reply = await caller({ ...request, parameters: [...request.parameters, ...dryRun] });
    assert.equal(reply.isStopped, !isWarned, reply.shown);
    if (i === 0 && reply.findings)
      assert(
        reply.findings.some(({ code }) => code === one.code),
        reply.shown,
      );
    findings.push(...(reply.findings ?? []));
    const expected = Object.keys(one.outcomes)
      .map(roundsOf)
      .filter((other) => rounds.slice(0, i).every((earlier, j) => other[j] === earlier))
      .flatMap((other) => other[i]?.split(" and ") ?? []);
    const untested = reply.offers.filter((offer) => !expected.some((remedy) => covers(offer, remedy)));
    assert.deepEqual(untested.map(spell), [], `every remedy has an outcome:\n${reply.shown}`);
    for (const remedy of round.split(" and ")) request = withRemedy(request, remedy, reply);
  }
  const { isStopped, shown } = await caller({ ...request, file: one.correct?.(`${file}`) ?? file });
  const outcome = one.outcomes[way] ?? {};
  assert.equal(isStopped, outcome === "stops", shown);
  const changed = Object.entries(outcome === "stops" ? {} : outcome).map(([name, values]) => [
    name,
    withoutBlanks({ ...before[name], ...values }),
  ]);
  assert.deepEqual(await readState(shop), { ...before, ...Object.fromEntries(changed) });
  return findings;
}
