/**
 * Passes stored orders from a reader thread to the main thread. An order with many refunds consists of tens of thousands
 * of objects. Receiving their clones would block the main thread several times as long as decoding them does.
 */
import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import { list, optionalWithMarker } from "../../lib/codec.ts";
import { type OrderState, orderStateRow } from "../../market/tables/rows.ts";

type FoundOrders = readonly (OrderState | undefined)[];
/** The encoded orders, or the orders themselves if the codec rejects one. */
export type OrdersMessage = Uint8Array | FoundOrders;

const foundOrders = list(optionalWithMarker(orderStateRow));

export function toOrdersMessage(orders: FoundOrders): OrdersMessage {
  try {
    const writer = new ByteWriter();
    foundOrders.write(writer, orders);
    const bytes = writer.copy();
    // Make sure that the main thread can decode the bytes. A damaged value may still pass, possibly as another number.
    fromOrdersMessage(bytes);
    return bytes;
  } catch {
    // Finding damage is the scrub's job. Throwing would stop every replica that stores this order.
    return orders;
  }
}

export function fromOrdersMessage(message: OrdersMessage): FoundOrders {
  if (!(message instanceof Uint8Array)) return message;
  const reader = new ByteReader(message);
  const orders = foundOrders.read(reader);
  reader.end();
  return orders;
}
