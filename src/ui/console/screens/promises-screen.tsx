/**
 * Shows each guarantee with its verdict. For a violated guarantee, it also shows the smallest history that proves the
 * violation.
 */
import type { JSX } from "preact";
import { type PromiseName, type PromiseVerdict, promiseNames } from "../../model/frames.ts";
import { judgeTierPromises } from "../../model/tier-verdicts.ts";
import { formatTimeOfDay } from "../../shared/format.ts";
import { EmptyState, type ScreenProps, Section } from "../../shared/parts.tsx";
import { ShopperControl } from "./shopper-control.tsx";

const promiseDescriptions: Readonly<Record<PromiseName, readonly [string, string]>> = {
  durable: [
    "Durable",
    "An acknowledged order survives the death of every process, and the loss of a minority's disks.",
  ],
  "exactly-once": ["Exactly once", "A repeated request with the same key gets the same answer."],
  "never-oversold": ["Never oversold", "Stock never goes below zero, and every unit is accounted for."],
  linearizable: ["Linearizable", "Reads and orders behave as if there were one copy, at every front-end."],
  identical: ["Identical", "Replicas at the same position hold the same state, and prove it with a hash."],
  available: ["Available", "While a majority of the replicas works, orders continue."],
  honest: ["Honest", "Every error says whether the request had no effect, or may have had one."],
};

const verdictTexts = { holds: "holds", "not-judged": "not judged yet", broken: "broken" } as const;

/** A verdict older than this is shown as outdated. Normally the simulated shoppers produce one every six seconds. */
const verdictStaleMs = 25_000;

interface VerdictProps {
  readonly promise: Omit<PromiseVerdict, "name">;
  readonly description: readonly [title: string, text: string];
  /** The current time, in Unix milliseconds. */
  readonly now: number;
  readonly isShopping: boolean;
}

function VerdictView({ promise, description: [title, text], now, isShopping }: VerdictProps): JSX.Element {
  const { verdict, evidence, judgedAt, history } = promise;
  const isOld = isShopping && judgedAt !== null && now - judgedAt > verdictStaleMs;
  return (
    <li class={`promise ${verdict}`}>
      <div class="row">
        <h3>{title}</h3>
        <span class="verdict">{verdictTexts[verdict]}</span>
      </div>
      <p>{text}</p>
      <p class="muted">
        {evidence}
        {judgedAt !== null && `, last judged at ${formatTimeOfDay(judgedAt, false)}`}
      </p>
      {isOld && <p class="failure">This verdict is old: the shoppers wait for answers from the market.</p>}
      {history !== undefined && (
        <details open>
          <summary>The smallest history that shows it</summary>
          <pre tabIndex={0}>{history}</pre>
        </details>
      )}
    </li>
  );
}

function PublishedPromises(props: ScreenProps): JSX.Element {
  const { cluster, ended, at } = props.state;
  if (cluster === undefined || ended) return <EmptyState>Waiting for the market …</EmptyState>;
  return (
    <div class="stack">
      <Section
        title="This system's promises"
        aside={<span class="muted">by what its tiers hold now, and what any client was told</span>}
      >
        <ul class="promises">
          {judgeTierPromises(cluster).map(({ title, text, ...verdict }) => (
            <VerdictView
              key={title}
              promise={{ ...verdict, judgedAt: null }}
              description={[title, text]}
              now={at}
              isShopping={false}
            />
          ))}
        </ul>
      </Section>
      <ShopperControl {...props} />
    </div>
  );
}

export function PromisesScreen(props: ScreenProps): JSX.Element {
  if (props.state.isPublished) return <PublishedPromises {...props} />;
  const { promises, shoppers, at } = props.state;
  const isShopping = shoppers?.running === true;
  const shown =
    promises.length > 0
      ? promises
      : promiseNames.map((name): PromiseVerdict => {
          return { name, verdict: "not-judged", evidence: "let shoppers run to judge it", judgedAt: null };
        });
  return (
    <div class="stack">
      <ShopperControl {...props} />
      <Section title="Seven promises">
        <ul class="promises">
          {shown.map((promise) => (
            <VerdictView
              key={promise.name}
              promise={promise}
              description={promiseDescriptions[promise.name]}
              now={at}
              isShopping={isShopping}
            />
          ))}
        </ul>
      </Section>
    </div>
  );
}
