/** `npm run bench -- NAME [FLAGS]` runs one benchmark, and `NAME --help` shows its flags. `--list` lists the benchmarks. */
import { readFileSync } from "node:fs";
import { exitWithError } from "./exit-with-error.ts";

const benchmarks = [
  ["headline", "run.ts", "typical shop workloads, beside Redis, PostgreSQL and SQLite; the default"],
  ["aged", "aged/run.ts", "whether an old market is as light and as fast as a new one"],
  ["archive", "archive.ts", "what the archive costs an order, and how long a restore takes"],
  ["archive-requests", "archive-requests.ts", "the requests that an archive in S3 gets in a month"],
  ["crowd", "crowd.ts", "what waiting buyers cost a front-end and nginx"],
  ["customers", "customers.ts", "what storing customers and references costs"],
  ["delays", "delays.ts", "how long each route and subcommand delays orders"],
  ["failover", "failover/run.ts", "how long a fault pauses a client's orders"],
  ["long-sale", "long-sale/run.ts", "whether a checkout costs more as a sale ages"],
  ["memory", "memory.ts", "the peak memory under batches of the maximum size"],
  ["playground", "playground.ts", "the playground's speed and memory in Chromium"],
  ["reads", "reads/run.ts", "whether a read costs more in an old shop"],
  ["room", "room.ts", "the memory of a waiting room, and the time to count its buyers"],
  ["search", "search.ts", "placing, searching and erasing many orders"],
  ["webhooks", "webhooks/run.ts", "deliveries to a slow receiver"],
] as const;

const [first] = process.argv.slice(2);
if (first === "--list" || first === "--help") {
  for (const [name, file, subject] of benchmarks)
    console.log(`${name.padEnd(18)}bench/${file.padEnd(21)}${subject}`);
} else {
  const [wanted] = first === undefined || first.startsWith("-") ? ["headline"] : process.argv.splice(2, 1);
  const [, file] =
    benchmarks.find(([name]) => name === wanted) ??
    exitWithError(`there is no benchmark named ${wanted}; \`npm run bench -- --list\` shows the names`);
  if (process.argv.includes("--help")) {
    const [openingComment = ""] = readFileSync(new URL(file, import.meta.url), "utf8").split("*/", 1);
    console.log(openingComment.replace(/^(\/\*\*| \*) ?/gm, "").trim());
  } else await import(`./${file}`);
}
