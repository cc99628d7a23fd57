/** The playground's worker, which runs both systems. The page gives it the version of its code as its name. */
import type { Request, Response } from "../protocol.ts";
import { Playground } from "./playground.ts";

/** The worker's global scope. This folder is checked with Node's types, like the code that it runs. */
declare const self: {
  readonly name: string;
  onmessage: (event: { readonly data: Request }) => void;
  postMessage(response: Response): void;
};

const playground = new Playground(self.name);

self.onmessage = ({ data }) => void playground.handle(data).then((response) => self.postMessage(response));
