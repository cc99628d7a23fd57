/**
 * Marks the commands of a stranger: a caller without credentials who may not administer the market. Only the front-end
 * can tell, because that depends on its operator token and on how the request arrived. The rules then decide what the
 * stranger may have, because an item can be hidden while the command is under way.
 *
 * The mark is an actor that names nobody. It is not recorded in the feed, and is not part of a retry's hash. A caller
 * without credentials who may administer the market sends no actor, or one with a note or a movement.
 */
import type { Actor } from "./actor.ts";

export const strangerActor: Actor = {};

export const isStranger = (actor: Actor | undefined): boolean =>
  actor !== undefined &&
  (actor.key ?? actor.buyer ?? actor.note ?? actor.carriedFrom ?? actor.movement) === undefined;

interface Sent {
  readonly market: { readonly rules: { readonly marksStrangers: boolean } };
  readonly actor: Actor | undefined;
}

/** Whether the rules treat the command's sender as a stranger. */
export const isFromStranger = ({ market, actor }: Sent): boolean =>
  market.rules.marksStrangers && isStranger(actor);

/** Whether hidden items are hidden from the command's sender. */
export const isFromBuyerOrStranger = (sent: Sent): boolean =>
  sent.actor?.buyer !== undefined || isFromStranger(sent);
