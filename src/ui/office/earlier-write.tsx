/** Tells staff what became of a write that got no answer, on every screen, until they dismiss it. */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import {
  type EarlierWrite,
  earlierWriteText,
  isToRepeat,
  type Order,
  useOffice,
  useReloadedOnChange,
} from "./office.ts";
import { Link } from "./pieces.tsx";

const retryMs = 2_000;

export function EarlierWriteNotice(props: {
  readonly earlier: EarlierWrite;
  readonly isInDialog?: boolean;
  dismissed(): void;
}): JSX.Element {
  const { dismiss, may } = useOffice();
  const { earlier, isInDialog, dismissed } = props;
  const number = (earlier.reply?.data as Partial<Order> | undefined)?.number;
  const onClick = (): void => {
    dismiss();
    dismissed();
  };
  return (
    <div class="card unsettled earlier row" role="alert">
      <p>
        {earlierWriteText(earlier)} {isInDialog && "What you have entered now was not sent. "}
        {number !== undefined && may("read", "checkout") && (
          <Link to={`/orders/${number}`}>See order #{number}</Link>
        )}
      </p>
      {earlier.outcome !== "unknown" && (
        <button type="button" onClick={onClick}>
          {isInDialog && !isToRepeat(earlier) ? "This is a further entry" : "OK"}
        </button>
      )}
    </div>
  );
}

export function EarlierWriteWatch(): JSX.Element | null {
  const { findOut, done } = useOffice();
  const { data: earlier, reload } = useReloadedOnChange("earlier write", findOut, retryMs);
  useEffect(() => {
    if (earlier?.outcome === "saved") done("");
  }, [earlier?.outcome]);
  return earlier ? <EarlierWriteNotice earlier={earlier} dismissed={reload} /> : null;
}
