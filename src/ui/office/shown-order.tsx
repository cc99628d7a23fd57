/** Makes every action on an order apply to the order as the page showed it. The market refuses it otherwise. */
import type { ComponentChildren, JSX } from "preact";
import { useRef } from "preact/hooks";
import {
  type Office,
  OfficeContext,
  type Order,
  type SendRequest,
  useOffice,
  useReloadedOnChange,
} from "./office.ts";

type Shown = Pick<Order, "number" | "revision">;

/** Adds the precondition to each change of this order, and to its dry run, unless it has its own. */
export function requestAsShown({ request }: Office, { number, revision = 0 }: Shown): SendRequest {
  const ownPath = new RegExp(`^(orders|to-ship)/${number}\\b`);
  return (method, path, body) =>
    request(method, path, body && ownPath.test(path) ? { ifRevision: revision, ...body } : body);
}

/** The requests of all `children` carry the precondition, so that no dialog can forget it. */
export function ShownOrder(props: {
  readonly order: Shown;
  readonly isReloading?: boolean;
  readonly children: ComponentChildren;
}): JSX.Element {
  const office = useOffice();
  const { isReloading = office.isReloading ?? false } = props;
  return (
    <OfficeContext.Provider value={{ ...office, isReloading, request: requestAsShown(office, props.order) }}>
      {props.children}
    </OfficeContext.Provider>
  );
}

/**
 * Loads an order's page. It holds back refreshes while a dialog is open, because one that removed the dialog's button
 * would close the dialog without a word.
 */
export function useShownOrder<Data extends object>(key: string, load: () => Promise<Data>, everyMs?: number) {
  const { changes } = useOffice();
  const loaded = useReloadedOnChange(key, async () => ({ ...(await load()), changes }), everyMs);
  const shown = useRef(loaded);
  if (!document.querySelector("dialog[open]")) shown.current = loaded;
  const { data, failure } = shown.current;
  return { ...shown.current, isReloading: data?.changes !== changes && failure === "" };
}
