/** Runs the payout program that a checkout's manual shows. Only its imports and Stripe's address are changed. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { StripeStandIn } from "../../examples/drop/demo/stripe-stand-in.ts";
import { collectOutput, hasExited } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { mockAddress } from "./stripe-shop.ts";

export const thisCheckout = new URL("../../", import.meta.url);

/** The first block of code in this language on the page about payouts. */
export function codeInManual(checkout: URL, language: string): string | undefined {
  const page = readFileSync(new URL("docs/build/payouts.md", checkout), "utf8");
  return new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, "ms").exec(page)?.[1];
}

export function startManualProgram(
  t: TestContext,
  checkout: URL,
  url: string,
  key: string,
  standIn: StripeStandIn,
  position?: string,
) {
  const mock = JSON.stringify(mockAddress(standIn));
  const source = present(codeInManual(checkout, "js"), "the program")
    .replace('"bazaar-client"', `"${checkout}src/client/index.ts"`)
    .replace('"bazaar-client/stripe"', `"${checkout}src/client/stripe.ts"`)
    .replace('"stripe"', `"${import.meta.resolve("stripe")}"`)
    .replace("STRIPE_SECRET_KEY)", `STRIPE_SECRET_KEY, ${mock})`);
  assert.ok(source.includes(mock), "the program must call only the mock");
  const cwd = mkdtempSync(join(tmpdir(), "bazaar-payouts-"));
  writeFileSync(join(cwd, "pay.mjs"), source);
  // The manual of 2.0 has an adapter to copy.
  const adapter = codeInManual(checkout, "ts");
  if (adapter !== undefined) writeFileSync(join(cwd, "stripe-provider.ts"), adapter);
  if (position !== undefined) writeFileSync(join(cwd, "position"), position);
  const env = { BAZAAR_URL: url, BAZAAR_KEY: key, STRIPE_SECRET_KEY: standIn.secretKey };
  const child = spawn(process.execPath, ["pay.mjs"], { cwd, env });
  const [output, closed, file] = [collectOutput(child), once(child, "close"), join(cwd, "position")];
  /** Resolves to the stored position, with which another run can continue. */
  async function stop(): Promise<string | undefined> {
    child.kill("SIGKILL");
    await closed;
    return existsSync(file) ? readFileSync(file, "utf8") : undefined;
  }
  t.after(async () => {
    await stop();
    rmSync(cwd, { recursive: true });
  });
  /** Waits for a condition, and fails with the program's errors if it exits meanwhile. */
  const until = (what: string, isReached: () => boolean): Promise<unknown> =>
    eventually(
      what,
      () => {
        assert.ok(!hasExited(child), output.stderr);
        return isReached();
      },
      60_000,
    );
  return {
    stop,
    until,
    /** Waits until the program fails by itself, and returns its errors. */
    async fails(): Promise<string> {
      await eventually("the program to exit", () => hasExited(child), 120_000);
      assert.deepEqual(await closed, [1, null]);
      return output.stderr;
    },
    hasPrinted: (pattern: RegExp): boolean => pattern.test(output.stdout),
    reaches: (position: number) =>
      until(`position ${position}`, () => existsSync(file) && Number(readFileSync(file, "utf8")) >= position),
  };
}
