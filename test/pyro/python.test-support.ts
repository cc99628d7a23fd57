/** A Python with the real Pyro5, serpent and pandas. Importing this file installs it if possible. */
import { providePyroPython, pyroPackages } from "../../scripts/conda-tools.ts";
import { present } from "../../src/lib/assert.ts";

const path = providePyroPython();

/** The options of a test that uses `pyroPython`. With CI=true, the runner counts the skip as a failure. */
export const needsPyro: { readonly skip: string | false } = {
  skip:
    path === undefined &&
    `Pyro5 is not installed; micromamba installs ${pyroPackages.join(" ")} from conda-forge`,
};

/** Returns the interpreter's path. Its name server starts with `-m Pyro5.nameserver -n 127.0.0.1 -x -p PORT`. */
export const pyroPython = (): string => present(path, "a Python with Pyro5");
