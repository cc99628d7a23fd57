/**
 * Coverage goals for bundles, variants and locations: each of these situations must occur at least once in a large set
 * of simulated runs.
 */
import type { Line, LinkedAnswer, LinkedRequest } from "../../../check/linked-history.ts";

type Answer = LinkedAnswer & { readonly isHit?: boolean };

const isSplitAcrossLocations = ({ takes }: Line): boolean =>
  Object.values(takes).some((units) => new Set(units).size > 1);

const situationConditions = {
  "a line was split between locations": (_, { lines }) => lines?.some(isSplitAcrossLocations),
  "no single location had everything": (request, { reason }) =>
    "split" in request && !request.split && reason === "insufficient-stock",
  "a used item ran out": (request, { reason, name }) =>
    request.kind === "order" &&
    reason === "insufficient-stock" &&
    request.lines.every(({ item }) => item !== name),
  "a customer reached a product's limit": (_, { reason }) => reason === "customer-limit",
  "units were transferred": ({ kind }, { reason }) => kind === "transfer" && reason === undefined,
  "a transfer was refused": ({ kind }, { reason }) => kind === "transfer" && reason !== undefined,
  "units were returned to a location that does not sell": (request) =>
    request.kind === "return" && request.location === "damaged",
  "an item's uses changed while it was held": (request, { items }) =>
    "uses" in request && items?.some(({ held }) => Object.keys(held).length > 0),
  "a hold had one item at two prices": (_, { lines }) =>
    lines?.some((a) => lines.some((b) => a.item === b.item && a.priceMinor !== b.priceMinor)),
  "a change of a hold was refused": ({ kind }, { reason }) =>
    kind === "change-hold" && reason === "insufficient-stock",
  "a confirmation expected another hold": ({ kind }, { reason }) =>
    kind === "confirm" && reason === "hold-changed",
  "a changed hold was confirmed": (request, { lines }) =>
    request.kind === "confirm" && (request.version ?? 1) > 1 && lines !== undefined,
  "a hold of linked items expired": (_, { state }) => state === "expired",
  "several holds were released at once": ({ kind }, { holds = 0 }) => kind === "release-many" && holds > 1,
  "an item that uses others was a hit": ({ kind }, { isHit, items }) =>
    kind === "read" && isHit && items?.some(({ uses }) => Object.keys(uses).length > 0),
  "a product's page was a hit": ({ kind }, { isHit }) => kind === "read-product" && isHit,
} satisfies Record<string, (request: LinkedRequest, answer: Answer) => boolean | undefined>;

export type BundleOrLocationSituation = keyof typeof situationConditions;

export const situations = Object.keys(situationConditions) as readonly BundleOrLocationSituation[];

export const situationsReachedBy = (
  request: LinkedRequest,
  answer: Answer,
): readonly BundleOrLocationSituation[] =>
  situations.filter((situation) => situationConditions[situation](request, answer));
