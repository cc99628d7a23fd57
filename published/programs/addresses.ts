/**
 * The address file, which says where each tier of a published system listens:
 *
 *     { "order-2": "10.0.0.5:20002", "catalog-1": { "address": "127.0.0.1:10001", "mine": true } }
 *
 * A tier that the file does not name listens on loopback, at the port of its system's documents.
 */
import { nearest } from "../../src/lib/nearest.ts";
import { type Address, formatAddress } from "../../src/lib/net/address.ts";
import { type CourseAddresses, courseServers, type TierAddress } from "../../src/protocol/course.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";

type Role = TierAddress["role"];

export const publishedPorts: Readonly<Record<DialectName, Readonly<Record<Role, readonly number[]>>>> = {
  asterix: { frontend: [8000], catalog: [9096], order: [9090, 9092, 9094] },
  toystore: { frontend: [8003], catalog: [8001], order: [8010, 8011, 8012] },
  flask: { frontend: [30001], catalog: [10001], order: [20001, 20002, 20003] },
  // The report has two catalogs, and ends at port 3215.
  pygmy: { frontend: [3213], catalog: [3211, 3214, 3216, 3217, 3218, 3219, 3220, 3221], order: [3212, 3215] },
};

const loopback = "127.0.0.1";
const quotedLengthMax = 80;

const quote = (value: unknown): string => JSON.stringify(value).slice(0, quotedLengthMax);

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Parses `HOST:PORT`, also in the form of the URL that a tier prints. Adds to `problems` if it is invalid. */
function parseAddress(name: string, value: unknown, problems: string[]): Address | undefined {
  const text = typeof value === "string" ? value.trim().toLowerCase() : "";
  const [, host, port] = /^(?:http:\/\/)?([\w.-]+|\[[\da-f:.]+\]):([1-9]\d*)\/?$/.exec(text) ?? [];
  if (host !== undefined && URL.canParse(`http://${host}:${port}`))
    return { host: host.replace(/^\[|\]$/g, ""), port: Number(port) };
  problems.push(
    `the address of ${name} must be "HOST:PORT" with a port from 1 to 65535, not ${quote(value)}`,
  );
  return undefined;
}

/** Parses a tier's entry, which is an address, or an object. `port` is the tier's port in the documents, if any. */
function parseEntry(
  name: string,
  entry: unknown,
  port: number | undefined,
  problems: string[],
): (Address & Pick<TierAddress, "isExternal">) | undefined {
  const { address, mine = false, ...others } = isObject(entry) ? entry : { address: entry };
  for (const field of Object.keys(others))
    problems.push(`${name} has no field ${quote(field)}; its fields are "address" and "mine"`);
  if (typeof mine !== "boolean") problems.push(`"mine" of ${name} must be true or false, not ${quote(mine)}`);
  if (address === undefined && port === undefined) {
    problems.push(`${name} needs an address, because the system's documents have no such server`);
    return undefined;
  }
  const parsed = parseAddress(name, address === undefined ? `${loopback}:${port}` : address, problems);
  return parsed && { ...parsed, isExternal: mine === true };
}

function describeUnknownName(name: string, system: DialectName, known: readonly string[]): string {
  if (name === "redis") return `"redis" is for asterix only; the front-end of ${system} caches in memory`;
  const meant = /^(order|catalog|frontend)-\d+$/.test(name) ? undefined : nearest(name, known);
  return `${system} has no ${quote(name)}; ${meant ? `did you mean "${meant}"?` : `it has ${known.join(", ")}`}`;
}

function findConflicts(system: DialectName, { tiers, redis }: CourseAddresses): readonly string[] {
  const servers = [...tiers, ...(redis ? [{ ...redis, name: "redis", role: "cache" }] : [])];
  const hostOf = ({ host }: Address): string => (host === "localhost" ? loopback : host);
  return servers.flatMap((server, i) =>
    servers.slice(0, i).flatMap((earlier) => {
      const both = `${earlier.name} and ${server.name}`;
      if (earlier.port !== server.port) return [];
      if (hostOf(earlier) === hostOf(server))
        return `${both} have the same address, ${formatAddress(server)}`;
      return courseServers(system).hasLeader && earlier.role === "order" && server.role === "order"
        ? `${both} need different ports, even on different hosts, because the tiers name a leader by its port`
        : [];
    }),
  );
}

/**
 * Returns the addresses of a system with `orders` order servers, given the file's JSON value, or else all its problems.
 * Pygmy has at least `catalogs` catalogs, and more if the file names a later one.
 */
export function parseAddresses(
  file: unknown,
  system: DialectName,
  orders: number,
  catalogs = courseServers(system).catalogs,
): CourseAddresses | string[] {
  if (!isObject(file)) return ['the file must be one object, such as {"order-2": "10.0.0.5:20002"}'];
  const lastNamed = publishedPorts[system].catalog.findLastIndex((_, i) => `catalog-${i + 1}` in file) + 1;
  const counts = { order: orders, catalog: Math.max(catalogs, lastNamed), frontend: 1 };
  const expected = (["order", "catalog", "frontend"] as const).flatMap((role) =>
    Array.from({ length: counts[role] }, (_, i) => ({ role, id: i + 1, name: `${role}-${i + 1}` })),
  );
  const known = [...expected.map(({ name }) => name), ...(system === "asterix" ? ["redis"] : [])];
  const problems = Object.keys(file)
    .filter((name) => !known.includes(name))
    .map((name) => describeUnknownName(name, system, known));
  const tiers = expected.flatMap(({ role, id, name }) => {
    const entry = parseEntry(name, file[name], publishedPorts[system][role][id - 1], problems);
    return entry ? { role, id, name, ...entry } : [];
  });
  const redis = file.redis === undefined ? undefined : parseAddress("redis", file.redis, problems);
  const addresses = { tiers, ...(redis && { redis }) };
  problems.push(...findConflicts(system, addresses));
  return problems.length > 0 ? problems : addresses;
}
