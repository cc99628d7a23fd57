/**
 * The image's health check: exits with 0 if the host in BAZAAR_DATA can take an order, and has a copy of the market's orders. It asks
 * at the address that the subcommands use, so it needs to know neither the public port nor its certificate.
 */
import { readFileSync } from "node:fs";

// The market is in this container, where no proxy can reach it.
process.env.no_proxy = "*";
const directory = process.env.BAZAAR_DATA;
try {
  const { url } = JSON.parse(readFileSync(`${directory}/supervisor.json`, "utf8"));
  const reply = await fetch(`${url}/readyz/rollout`);
  process.stdout.write(`${await reply.text()}\n`);
  process.exitCode = reply.ok ? 0 : 1;
} catch (error) {
  process.stdout.write(`No market answers in ${directory} (BAZAAR_DATA): ${error}\n`);
  process.exitCode = 1;
}
