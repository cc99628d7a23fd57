/**
 * Issues and verifies waiting-room tickets. A ticket states that a customer joined a sale's queue in a certain second.
 * It is signed with the market's secret, so every front-end can check it, and none has to store it. It does not reveal
 * the customer's lot (their lottery number).
 */
import { hash } from "node:crypto";
import { type Admission, queueSkipped } from "../../../features/orders/admission.ts";
import { lotteryHexDigits } from "../../../features/waiting-room/admission.ts";
import { formatHash, type Hash128, parseHash } from "../../../lib/hash128.ts";
import { createHmacFunction, isSameSignature } from "../../../lib/hmac.ts";
import { type ErrorKind, type Problem, problem } from "../../http/request/problem.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { flag } from "../../http/schemas/fields.ts";
import { describe, field, mustBe, optional, optionalOrNull } from "../../http/schemas/reader.ts";

type SecretSource = Pick<RouteContext["idempotencyKeys"], "secretFor">;

const ticketCharactersMax = 1_000;
const signatureBytes = 16;

const ticketTextSchema = field({ type: "string", minLength: 1, maxLength: ticketCharactersMax }, (value) =>
  typeof value === "string" && value.length > 0 && value.length <= ticketCharactersMax
    ? value
    : mustBe("a ticket, as it came from the sale's queue", value),
);

export const ticketField = {
  ticket: optionalOrNull(
    describe("The ticket that the buyer got on joining a sale's queue.", ticketTextSchema),
  ),
};

/** The fields with which a request takes units of a sale. */
export const admissionFields = {
  ...ticketField,
  skipQueue: optional(
    describe("If true, an `admin` key takes units of a sale without a ticket, ahead of its queue.", flag),
  ),
};

export type WithTicket<T> = T & { readonly ticket?: string; readonly skipQueue?: boolean };

export const invalidTicketError: ErrorKind = {
  reason: "invalid-ticket",
  status: 403,
  meaning: "The ticket for the sale's queue is forged, or belongs to another customer.",
};

export const forgedTicketProblem = problem(
  invalidTicketError,
  "This market has not issued the ticket. Send it exactly as it came from the sale's queue, or join the queue without one.",
);

/**
 * Derives the seed of a sale's lottery from the market's secret. The seed is not published until the sale has opened.
 */
export const deriveSaleSeed = (keys: SecretSource, nonce: Hash128): string =>
  keys.secretFor(`sale:${formatHash(nonce)}`).toString("hex");

export const hashOfSeed = (seed: string): string => hash("sha256", seed);

/** Computes a customer's lot (lottery number). The name must be normalised with `customerKey`. */
export const drawLot = (seed: string, customer: string): number =>
  Number.parseInt(createHmacFunction(seed)(customer).slice(0, lotteryHexDigits), 16);

const signTicketText = (keys: SecretSource, text: string): string =>
  keys.secretFor(`ticket:${text}`).toString("base64url", 0, signatureBytes);

export function issueTicket(keys: SecretSource, { sale, arrival, customer }: Omit<Admission, "lot">): string {
  const text = `${formatHash(sale)}.${arrival}.${Buffer.from(customer).toString("base64url")}`;
  return `${text}.${signTicketText(keys, text)}`;
}

/** A verified waiting-room ticket: its fields, and its original signed text. */
export interface Ticket extends Omit<Admission, "lot"> {
  readonly text: string;
}

/**
 * Caches the last sale id parsed from a ticket (the sale's random `nonce`), because nearly all tickets belong to the
 * same sale.
 */
let lastNonce = { text: "", sale: parseHash("") };

/** Verifies and parses a ticket. Returns undefined if this market did not issue it. */
export function readTicket(keys: SecretSource, text: string): Ticket | undefined {
  const end = text.lastIndexOf(".");
  if (!isSameSignature(text.slice(end + 1), signTicketText(keys, text.slice(0, end)))) return undefined;
  const [nonce = "", arrival = "", encoded = ""] = text.split(".");
  if (nonce !== lastNonce.text) lastNonce = { text: nonce, sale: parseHash(nonce) };
  const { sale } = lastNonce;
  return (
    sale && { sale, arrival: Number(arrival), customer: Buffer.from(encoded, "base64url").toString(), text }
  );
}

/**
 * Verifies a request's waiting-room ticket, and adds its contents to the request as `admission`. Whether the ticket
 * admits the buyer is decided later, when the command is applied.
 */
export function withAdmission<T extends object>(
  { idempotencyKeys: keys }: Pick<RouteContext, "idempotencyKeys">,
  request: WithTicket<T>,
): (T & { readonly admission?: Admission }) | Problem {
  if (request.ticket === undefined)
    return request.skipQueue ? { ...request, admission: queueSkipped } : request;
  const read = readTicket(keys, request.ticket);
  if (read === undefined) return forgedTicketProblem;
  const { sale, arrival, customer } = read;
  const admission = { sale, arrival, customer, lot: drawLot(deriveSaleSeed(keys, sale), customer) };
  return { ...request, admission };
}
