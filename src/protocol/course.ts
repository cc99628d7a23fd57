/**
 * The process configurations for `bazaar up --protocol` and `tier`, which run the published course systems' own protocols
 * (published/). Those protocols are unsafe, and exist for teaching and for testing the consistency checkers.
 */

import { type Address, formatAddress, type ServiceAddress } from "../lib/net/address.ts";
import { designs } from "./designs.ts";
import type { DialectName } from "./dialects.ts";

export const defaultCourseProtocol: DialectName = "asterix";
export const defaultCourseCacheEntries = 64;

/** The size of the cache without `--cache`. Of the originals, only the toy store limits the number of entries. */
export const courseCacheEntries = (protocol: DialectName, isExact: boolean | undefined): number =>
  isExact && protocol === "toystore" ? 7 : defaultCourseCacheEntries;

/** The servers of a new market with this protocol. Pygmy has no leader, and needs no majority. It may have more catalogs. */
export function courseServers(protocol: DialectName | undefined) {
  const hasLeader = designs[protocol ?? defaultCourseProtocol].replicates === "orders";
  return { hasLeader, orders: hasLeader ? 3 : 2, catalogs: hasLeader ? 1 : 2 };
}

/** The names of all processes of a published system that has `orders` order servers, and no further catalogs. */
export const courseProcessNames = (protocol: DialectName, orders: number): readonly string[] =>
  Object.entries({ order: orders, catalog: courseServers(protocol).catalogs, frontend: 1 }).flatMap(
    ([role, length]) => Array.from({ length }, (_, i) => `${role}-${i + 1}`),
  );

export interface TierAddress extends ServiceAddress {
  readonly role: CourseConfig["role"];
  /** Whether the address file marks the tier as "mine": the user runs it, and `up` leaves it out. */
  readonly isExternal?: boolean;
}

export const describeExternalTier = (tier: TierAddress): string =>
  `${tier.name} is yours to run, at ${formatAddress(tier)}`;

/** Where all servers of a published system listen (published/programs/addresses.ts). */
export interface CourseAddresses {
  readonly tiers: readonly TierAddress[];
  readonly redis?: Address;
}

interface CourseProcessConfig {
  readonly log: "course";
  /** The published system whose design the process follows. */
  readonly protocol: DialectName;
  /** Whether replies, order numbers and calls between tiers are those of the original (`--exact`). */
  readonly isExact?: boolean | undefined;
  readonly name: string;
  readonly id: number;
  readonly cluster: string;
  /** All order servers and all catalogs. The ids of each list count from 1. */
  readonly orders: readonly ServiceAddress[];
  readonly catalogs: readonly ServiceAddress[];
  /** The market's definition, validated by the supervisor (market/definition/definition.ts). */
  readonly market: unknown;
  /** The directory for the files with the durations of requests. See `Design.writesTimes`. */
  readonly timesDirectory?: string;
}

export interface CourseServerConfig extends CourseProcessConfig {
  readonly role: "order" | "catalog";
  /** The directory of the order server's log file, or of the catalog's stock file. */
  readonly directory: string;
  /** The front-end, to which the server sends invalidations. */
  readonly frontend: ServiceAddress;
  /** The size of the front-end's cache, if known. With 0, a catalog sends no invalidations. */
  readonly cache?: number;
}

export interface CourseFrontendConfig extends CourseProcessConfig {
  readonly role: "frontend";
  /** The address of the front-end's HTTP server. */
  readonly listen: Address;
  /** The number of replies that the front-end caches. 0 disables the cache. */
  readonly cache: number;
  /** The Redis server in which Asterix's front-end keeps its cache. Without it, the cache is in memory. */
  readonly redis?: Address;
  /** The published system whose API the front-end serves besides Bazaar's own. */
  readonly dialect?: DialectName;
}

export type CourseConfig = CourseServerConfig | CourseFrontendConfig;
