/** What a tier's server (tier-server.ts) and its links to the other tiers (tier-links.ts) have in common. */
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import type { Emit } from "../protocol/trace.ts";
import type { Codecs } from "../wires/all.ts";
import type { Role } from "../wires/codec/wire.ts";
import type * as pyro from "./pyro.ts";
import type { TierTimes } from "./tier-times.ts";

/** Our tiers name themselves and the client's request (trace.ts) in these headers. No decision depends on them. */
export const fromHeader = "bazaar-from";
export const traceHeader = "bazaar-trace";

export interface TransportOptions {
  readonly role: Role;
  readonly self: ServiceAddress;
  /** The names of all processes of the system. */
  readonly names: readonly string[];
  readonly codecs: Codecs;
  /** Whether the tier calls PyRO methods instead of their HTTP routes. It serves both either way. */
  readonly isExact: boolean;
  /** Absent in the simulator, whose network carries only HTTP between tiers. */
  readonly pyro?: typeof pyro | undefined;
  readonly times: TierTimes;
  readonly emit: Emit;
  /** Gets a line for each request served. */
  readonly printRequest?: ((line: string) => void) | undefined;
}
