import { integer, text, toggle } from "../../lib/command-line/flags.ts";
import { courseCacheEntries, defaultCourseCacheEntries } from "../../protocol/course.ts";
import { dialectNames } from "../../protocol/dialects.ts";
import { subcommand } from "./subcommand-spec.ts";

export const tier = subcommand({
  summary: "run one server of a published system alone, until Ctrl-C; for teaching, UNSAFE",
  operands: ["SYSTEM", "ROLE", "[N]"],
  flags: {
    exact: toggle("reply and number orders as the authors' original system does; asterix then uses PyRO"),
    addresses: text("FILE", "where the tiers listen (default: on 127.0.0.1, at the published ports)"),
    data: text(
      "DIR",
      "data directory, which the tiers of one machine may share (default: data-SYSTEM-tiers, or data-SYSTEM if tiers have used it)",
    ),
    market: text(
      "NAME|FILE",
      "what the market sells, as for `up`; give all tiers the same value (default: as in the data directory, or the system's own)",
    ),
    cache: integer(
      "N|off",
      [0, 100_000],
      `number of replies that the front-end caches; with off, a catalog sends no invalidations (default: ${defaultCourseCacheEntries}; for toystore with --exact, ${courseCacheEntries("toystore", true)})`,
    ),
  },
  notes: [
    `SYSTEM is one of ${dialectNames.join(", ")}. ROLE is catalog, order or frontend; start them in that order. N is the server's number, by default 1: \`tier flask order 2\` runs the second order server.`,
    'The file for --addresses looks like `{"order-2": "10.0.0.5:20002", "catalog-1": {"mine": true}}`. Mark a tier "mine" if you run it yourself, so that `up --addresses` does not start it. For asterix, "redis" is the address of a Redis for the cache.',
  ],
});
