/**
 * The load of a long sale. A single `wrk` runs from start to end, because the market would catch up during a restart.
 * `wrk` reports latencies only at its end, so the script times the requests itself, and finds a reply's request by its
 * customer.
 */
import { spawn } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { shopOrigin } from "../../lab/harness/browser-requests.ts";
import { createBuyerToken } from "../../lab/harness/buyer-token.ts";
import { present } from "../../src/lib/assert.ts";
import { luaPreamble } from "../shop-load.ts";
import type { TemporaryDirectory } from "../temporary-directory.ts";

export interface SaleLoad {
  readonly checkouts: number;
  /** The number of buyers. They take turns. */
  readonly buyers: number;
  /** Whether buyers are named by e-mail addresses in no order, a fifth of them with a capital letter. */
  readonly hasEmails: boolean;
  /** The body of a hold. Each `#` stands for the buyer's number. */
  readonly hold: object;
  readonly confirmation: object;
  /** One of this many holds is never confirmed; 0 for none. */
  readonly abandonEvery: number;
}

/** What the load generator saw in a tenth of the checkouts. Tenth 0 is empty, and marks the start of the load. */
export interface LoadTenth {
  readonly tenth: number;
  readonly seconds: number;
  /** Of single requests: holds and confirmations. */
  readonly p99Ms: number;
  /** The number of replies with another status than 200. */
  readonly errors: number;
}

const tokenLifetimeMs = 23 * 3_600_000;
const errorsShownPerTenth = 5;
/** The load is given up after this many errors in a tenth, or if it averages less than this rate. */
const giveUp = { errors: 10_000, checkoutsPerSecond: 100 } as const;

const emailOf = (buyer: number): string =>
  `${buyer % 5 === 0 ? "A" : "a"}${hash("sha256", String(buyer)).slice(0, 6)}.customer-${buyer}@shop.example`;

const saleScript = (load: SaleLoad, secret: string, tokenFile: string): string => `${luaPreamble()}
local ffi = require("ffi")
ffi.cdef("int clock_gettime(int clock, long *time);")
local monotonicClock, time = 1, ffi.new("long[2]")
local function nowMs()
  ffi.C.clock_gettime(monotonicClock, time)
  return tonumber(time[0]) * 1e3 + tonumber(time[1]) / 1e6
end

local tokens = io.open([==[${tokenFile}]==])
local unconfirmed, sentAtMs, buyer, holds, checkouts = {}, {}, 0, 0, 0
-- The histogram counts replies by their latency in tenths of a millisecond.
local tenth, beganMs, histogram, timed, errors = 0, nowMs(), {}, 0, 0
local function endTenth()
  local bucket, seen, endedMs = 0, 0, nowMs()
  while seen < 0.99 * timed do
    bucket = bucket + 1
    seen = seen + (histogram[bucket] or 0)
  end
  print(string.format('{"tenth":%d,"seconds":%f,"p99Ms":%.1f,"errors":%d}',
    tenth, (endedMs - beganMs) / 1e3, bucket / 10, errors))
  io.flush()
  tenth, beganMs, histogram, timed, errors = tenth + 1, endedMs, {}, 0, 0
end
init = endTenth

request = function()
  local hold = table.remove(unconfirmed)
  if hold then
    sentAtMs[hold.buyer] = nowMs()
    return post("/holds/" .. hold.id .. "/confirm", "Authorization: Bearer ${secret}\\r\\n",
      [==[${JSON.stringify(load.confirmation)}]==])
  end
  buyer = buyer % ${load.buyers} + 1
  if buyer == 1 then tokens:seek("set") end
  sentAtMs[buyer] = nowMs()
  return post("/holds", "Origin: ${shopOrigin}\\r\\nAuthorization: Bearer " .. tokens:read() .. "\\r\\n",
    (string.gsub([==[${JSON.stringify(load.hold)}]==], "#", buyer)))
end

response = function(status, headers, body)
  if status ~= 200 then
    errors = errors + 1
    if errors <= ${errorsShownPerTenth} then io.stderr:write("status ", status, ": ", body, "\\n") end
    if errors == ${giveUp.errors} then os.exit(1) end
    return
  end
  local customer = tonumber(string.match(body, 'customer%-(%d+)'))
  local bucket = math.ceil((nowMs() - sentAtMs[customer]) * 10)
  histogram[bucket], timed, sentAtMs[customer] = (histogram[bucket] or 0) + 1, timed + 1, nil
  local id = string.match(body, '^{"data":{"id":"(%x+)"')
  if id then
    holds = holds + 1
    if holds == ${load.abandonEvery} then holds = 0 else table.insert(unconfirmed, {id = id, buyer = customer}) end
  else
    checkouts = checkouts + 1
    if checkouts % ${load.checkouts / 10} == 0 and tenth <= 10 then endTenth() end
    if tenth > 10 then wrk.thread:stop() end
  end
end

done = function(summary)
  print("lost " .. summary.errors.connect + summary.errors.read + summary.errors.write)
end`;

/**
 * Sends the load on 64 connections, and calls `onTenth` for tenths 0 to 10 while it continues. Resolves to the number
 * of lost connections. Throws if the load is given up.
 */
export async function sendSaleLoad(
  load: SaleLoad,
  { url, secret }: { readonly url: string; readonly secret: string },
  directory: TemporaryDirectory,
  onTenth: (tenth: LoadTenth, wrkPid: number) => Promise<void>,
): Promise<number> {
  const [tokenFile, scriptFile] = [join(directory.path, "tokens"), join(directory.path, "load.lua")];
  const tokenOf = (_: unknown, i: number): string =>
    createBuyerToken(
      secret,
      load.hasEmails ? emailOf(i + 1) : `customer-${i + 1}`,
      Date.now() + tokenLifetimeMs,
    );
  writeFileSync(tokenFile, Array.from({ length: load.buyers }, tokenOf).join("\n"));
  writeFileSync(scriptFile, saleScript(load, secret, tokenFile));
  const secondsMax = 60 + Math.ceil(load.checkouts / giveUp.checkoutsPerSecond);
  const wrk = spawn("wrk", ["-t1", "-c64", `-d${secondsMax}s`, "-s", scriptFile, url], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(wrk, "exit");
  const pid = present(wrk.pid, "the pid of wrk");
  directory.addServer(pid);
  try {
    let isComplete = false;
    for await (const line of createInterface(wrk.stdout)) {
      if (isComplete && line.startsWith("lost ")) return Number(line.slice("lost ".length));
      if (!line.startsWith("{")) continue;
      const ended = JSON.parse(line) as LoadTenth;
      await onTenth(ended, pid);
      isComplete = ended.tenth === 10;
      if (isComplete) wrk.kill("SIGINT");
    }
    throw new Error(`wrk ended before the sale did: it printed errors above, or ${secondsMax} s have passed`);
  } finally {
    wrk.kill();
    await exited;
  }
}
