/** Calls an experimental function of Node without its warning, about which the user of a command can do nothing. */
export function withoutWarnings<Result>(call: () => Result): Result {
  const emitWarning = Reflect.get(process, "emitWarning");
  process.emitWarning = () => {};
  try {
    return call();
  } finally {
    process.emitWarning = emitWarning;
  }
}
