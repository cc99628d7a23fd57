/** Ends the process with advice if Node is too old. Import it before any module that needs a newer one. */
const neededMajor = 26;
if (Number.parseInt(process.versions.node, 10) < neededMajor) {
  process.stderr.write(
    `bazaar needs Node ${neededMajor} or newer; this is ${process.versions.node} (${process.execPath}).\n` +
      `Install Node ${neededMajor} (https://nodejs.org), and put it first in PATH.\n` +
      "If a running market printed this, it still uses the old Node. Run `bazaar down`, and start it again.\n",
  );
  process.exit(2);
}
