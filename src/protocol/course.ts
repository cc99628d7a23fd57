/**
 * The process configurations for `bazaar up --log course`, which runs the published course systems' own replication
 * protocol (lab/course). That protocol is unsafe, and exists for teaching and for testing the consistency checkers.
 */
import type { Address, ServiceAddress } from "../lib/net/address.ts";
import type { DialectName } from "./dialects.ts";

interface CourseProcessConfig {
  readonly log: "course";
  readonly name: string;
  readonly id: number;
  readonly cluster: string;
}

export interface CourseOrderConfig extends CourseProcessConfig {
  readonly role: "order";
  /** Every order replica, this one included. */
  readonly orders: readonly ServiceAddress[];
  readonly catalog: ServiceAddress;
  /** The directory of the replica's log file. */
  readonly directory: string;
}

export interface CourseCatalogConfig extends CourseProcessConfig {
  readonly role: "catalog";
  readonly listen: Address;
  /** The directory of the catalog's stock file. */
  readonly directory: string;
  /** The market's definition, validated by the supervisor (market/definition/definition.ts). */
  readonly market: unknown;
}

export interface CourseFrontendConfig extends CourseProcessConfig {
  readonly role: "frontend";
  readonly orders: readonly ServiceAddress[];
  readonly catalog: ServiceAddress;
  /** The address of the front-end's HTTP server. */
  readonly listen: Address;
  /** The number of items that the front-end caches. 0 disables the cache. */
  readonly cache: number;
  /** The published system whose API the front-end serves besides Bazaar's own. */
  readonly dialect?: DialectName;
  readonly market: unknown;
}

export type CourseConfig = CourseOrderConfig | CourseCatalogConfig | CourseFrontendConfig;
