/**
 * The seed of all randomized tests. It is constant by default, so a failure recurs until its cause is fixed.
 * `BAZAAR_TEST_SEED` overrides it, and `npm run prove` picks a new one for every run.
 */
export const testSeed = Number(process.env.BAZAAR_TEST_SEED ?? 1);
