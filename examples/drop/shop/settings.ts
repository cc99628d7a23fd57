/** The example shop's settings, read from environment variables. */

function requireEnvVariable(name: string): string {
  const value = process.env[name];
  if (value) return value;
  console.error(
    `${name} is not set. \`npm run drop\` sets all variables; docs/build/run-a-sale.md lists them.`,
  );
  process.exit(2);
}

export const settings = {
  /** The public URL at which buyers reach the shop, and the local port on 127.0.0.1 on which the shop listens. */
  shopUrl: requireEnvVariable("SHOP_URL"),
  port: Number(requireEnvVariable("PORT")),
  marketUrl: requireEnvVariable("BAZAAR_URL"),
  /** The secret of a Bazaar API key with the scopes `checkout` and `read`. */
  marketKey: requireEnvVariable("BAZAAR_KEY"),
  /** The name of the sale. The shop's page sells that sale's first product. */
  sale: requireEnvVariable("SALE"),
  stripeUrl: new URL(requireEnvVariable("STRIPE_URL")),
  stripeKey: requireEnvVariable("STRIPE_SECRET_KEY"),
  webhookSecret: requireEnvVariable("STRIPE_WEBHOOK_SECRET"),
  /** The file that stores the shop's position in the market's change feed. Its other files add a suffix to this name. */
  positionFile: requireEnvVariable("POSITION_FILE"),
} as const;
