/** What a visitor needs to know to read the page, and what is simulated. */
import type { JSX } from "preact";
import { Section } from "../../../src/ui/shared/parts.tsx";
import type { View } from "../protocol.ts";

const terms = {
  "Front-end":
    "It takes the buyers' requests. If the leader does not answer an order, it sends the order to the next leader.",
  Replica: "The processes order-1 to order-3 each keep a copy of all orders, so that one of them may die.",
  Leader:
    "This replica takes new orders, and copies them to the others. Bazaar's replicas elect it, and number each leadership with a term.",
  Log: "This is the list on a replica's disk. Bazaar logs requests with their ids, and answers a repeated id without ordering again.",
  Routine: "These entries contain no order. They record the time, for example.",
  Committed:
    "Two of Bazaar's three replicas have the entry, so it is final. Only then does it take effect. The leader knows this first, and tells the others later.",
  Cache:
    "The front-end remembers the items that were looked up. An invalidation tells it to forget one that has changed.",
  Lease: "Bazaar's front-end may use its cache only for this long, unless the leader renews the permission.",
};

export function Explanation({ view }: { readonly view: View | undefined }): JSX.Element {
  return (
    <div class="sides">
      <Section title="The words on this page">
        <dl class="terms">
          {Object.entries(terms).map(([term, meaning]) => (
            <div key={term}>
              <dt>{term}</dt>
              <dd>{meaning}</dd>
            </div>
          ))}
        </dl>
      </Section>
      <Section title="What is real, and what is simulated">
        <p>
          <b>Real:</b> Bazaar's front-end, catalog and replicas run their production code in this tab. The
          verdicts come from the checkers that test Bazaar.
        </p>
        <p>
          <b>Simulated:</b> the clock, the network and the disks, including the database file. The times say
          nothing about the speed of either system. Nothing leaves your browser.
        </p>
        <p>
          <b>The published protocol</b> is our implementation of the design that three published solutions of
          a university course share. They were designed only for certain crashes, and each story says whether
          its fault is among those.
        </p>
        {view && (
          <p class="muted">
            This run has the seed {view.seed}. A replay of its link ends with the same hashes of all events:{" "}
            <code id="hashes">
              {[view.published, view.bazaar]
                .map(({ hash }) => (hash >>> 0).toString(16).padStart(8, "0"))
                .join(" ")}
            </code>
          </p>
        )}
      </Section>
    </div>
  );
}
