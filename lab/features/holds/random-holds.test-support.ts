/**
 * Generates the hold operations of random test histories: clients make, extend, confirm, release and query holds, and
 * some holds expire.
 */
import { integerBetween, type Random } from "../../../src/lib/random.ts";
import type { HoldState, Operation, OrderedLine } from "../../check/history.ts";
import type { ClientInterval, ModelMarket } from "../../check/model-market.test-support.ts";

const secondNs = 1_000_000_000;

interface RandomHold {
  readonly made: Operation;
  readonly drawn: readonly OrderedLine[];
  state: HoldState;
  /** The log position of the hold's last change. */
  position: number;
  /** When the hold expires. This may be up to 10 % earlier than requested, as with a market whose clock runs fast. */
  expiresAt: number;
}

export class RandomHolds {
  readonly #market: ModelMarket;
  readonly #random: Random;
  readonly #knownHolds: RandomHold[] = [];

  constructor(market: ModelMarket, random: Random) {
    this.#market = market;
    this.#random = random;
  }

  /**
   * Stops generating operations on a hold whose client got no answer, because no client knows its id. The hold still
   * expires.
   */
  forget({ hold }: Operation): void {
    const at = this.#knownHolds.findIndex(({ made }) => made.hold === hold);
    const [forgotten] = at < 0 ? [] : this.#knownHolds.splice(at, 1);
    if (forgotten !== undefined) this.#unacknowledgedHolds.push(forgotten);
  }

  readonly #unacknowledgedHolds: RandomHold[] = [];

  expireDueHolds(now: number): void {
    for (const hold of [...this.#knownHolds, ...this.#unacknowledgedHolds])
      if (hold.state === "active" && hold.expiresAt <= now) this.#endHold(hold, "expired");
  }

  #endHold(hold: RandomHold, state: HoldState): void {
    const position = this.#market.nextPosition();
    for (const line of hold.drawn) {
      const item = this.#market.itemOf(line);
      item.held -= line.quantity;
      item.position = position;
      if (state === "confirmed") item.volume += line.quantity;
      else item.quantity += line.quantity;
    }
    Object.assign(hold, { state, position });
  }

  drawOperation(interval: ClientInterval, key: string, now: number): Operation | undefined {
    const dice = this.#random();
    const hold = this.#knownHolds[integerBetween(this.#random, 0, Math.max(0, this.#knownHolds.length - 1))];
    if (hold === undefined || dice < 0.4) return this.#makeHold(interval, key, now);
    const { made, state, position } = hold;
    const { item, quantity, lines, value, hold: id } = made;
    const facts = { ...(lines === undefined ? { item, quantity } : { lines }), hold: id };
    const told = value === undefined ? {} : { value };
    if (dice < 0.55)
      return { ...interval, op: "query-hold", ...facts, ...told, status: 200, position, state } as Operation;
    const op = dice < 0.75 ? "confirm-hold" : dice < 0.9 ? "release-hold" : "extend-hold";
    const expiresIn = integerBetween(this.#random, 1, 30);
    const asked = { ...interval, op, ...facts, key, ...(op === "extend-hold" && { expiresIn }) } as Operation;
    if (state !== "active")
      return { ...asked, status: 409, position: this.#market.nextPosition(), reason: `hold-${state}` };
    if (op === "extend-hold") {
      hold.expiresAt = Math.max(hold.expiresAt, this.#drawExpiryTime(now, expiresIn));
      return { ...asked, status: 200, position: this.#market.nextPosition() };
    }
    this.#endHold(hold, op === "confirm-hold" ? "confirmed" : "released");
    const number = op === "confirm-hold" ? { number: this.#market.nextNumber(), ...told } : {};
    return { ...asked, ...number, status: 200, position: hold.position };
  }

  #makeHold(interval: ClientInterval, key: string, now: number): Operation {
    const lines = this.#market.drawLines();
    const { drawn, ...asked } = lines;
    const expiresIn = integerBetween(this.#random, 1, 30);
    const request = { ...interval, op: "hold", ...asked, expiresIn, key } as const;
    const decision = this.#market.trade("buy", drawn);
    if (decision.status !== 200) return { ...request, ...decision };
    const made = { ...request, ...decision, ...this.#market.pricesOf(lines), hold: `hold-of-${key}` };
    for (const line of drawn) this.#market.itemOf(line).held += line.quantity;
    const { position } = decision;
    const expiresAt = this.#drawExpiryTime(now, expiresIn);
    this.#knownHolds.push({ made, drawn, state: "active", position, expiresAt });
    return made;
  }

  /**
   * Returns a random time at which a hold of `seconds` seconds expires. One in five expires much later than due, as if
   * the market had no leader for a while.
   */
  #drawExpiryTime(now: number, seconds: number): number {
    const factor = this.#random() < 0.8 ? 0.9 + 0.3 * this.#random() : 5 * this.#random() + 1;
    return now + Math.ceil(seconds * factor * secondNs);
  }
}
