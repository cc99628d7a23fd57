/** Ends a benchmark that cannot start, because a flag is wrong or a program is missing. */
export function exitWithError(message: string): never {
  console.error(message);
  process.exit(2);
}
