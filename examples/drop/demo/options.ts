/** The command line of `npm run drop`. */
import { parseArgs } from "node:util";

export interface Options {
  readonly port: number;
  readonly data: string;
  readonly opensIn: number;
  readonly crowd: number;
  readonly usesStripe: boolean;
}

export const usage = `npm run drop -- [flags]
  --port N            the shop's port (3000)
  --data DIR          a new directory for the market, which is removed in the end (data-drop)
  --opens-in SECONDS  the length of the countdown (20)
  --crowd N           simulated buyers who compete with you (0)
  --stripe            pay at Stripe, with the test keys in STRIPE_SECRET_KEY and STRIPE_WEBHOOK_SECRET`;

function parseIntegerFlag(flag: string, text: string, min: number, max: number): number {
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw new Error(`--${flag} must be an integer from ${min} to ${max}, not "${text}".`);
}

/** Parses the flags, and throws if they are invalid. Returns `undefined` if the user asks for help. */
export function readOptions(): Options | undefined {
  const { values } = parseArgs({
    options: {
      port: { type: "string", default: "3000" },
      data: { type: "string", default: "data-drop" },
      "opens-in": { type: "string", default: "20" },
      crowd: { type: "string", default: "0" },
      stripe: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) return undefined;
  const crowd = parseIntegerFlag("crowd", values.crowd, 0, 500);
  const { STRIPE_SECRET_KEY: key = "", STRIPE_WEBHOOK_SECRET: secret } = process.env;
  if (values.stripe && crowd > 0)
    throw new Error(
      "The simulated buyers of --crowd can pay only at the local mock of Stripe. Leave out --stripe.",
    );
  if (values.stripe && !(/^[sr]k_test_/.test(key) && secret))
    throw new Error(
      "--stripe needs a test key (sk_test_…) in STRIPE_SECRET_KEY, and a signing secret in STRIPE_WEBHOOK_SECRET. Live keys are refused, " +
        "because the demo's market and its orders are temporary.",
    );
  return {
    port: parseIntegerFlag("port", values.port, 1, 65_535),
    data: values.data,
    opensIn: parseIntegerFlag("opens-in", values["opens-in"], 0, 86_400),
    crowd,
    usesStripe: values.stripe,
  };
}
