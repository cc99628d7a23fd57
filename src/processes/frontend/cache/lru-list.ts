/**
 * A doubly linked list that orders nodes by their last use (LRU). The pointers are fields of the nodes themselves, so
 * marking a node as used costs only a few writes.
 */

/** The fields that every node of an `LruList` must have. Only the list writes them. Initialise them from `unlinkedLruNode`. */
export interface LruNode<T> {
  newer: T | undefined;
  older: T | undefined;
}

export const unlinkedLruNode = { newer: undefined, older: undefined } as const;

export class LruList<T extends LruNode<T>> {
  #newest: T | undefined;
  #oldest: T | undefined;

  /** The least recently used node. */
  get oldest(): T | undefined {
    return this.#oldest;
  }

  /** Marks the node as just used, and adds it if it is new. */
  touch(node: T): void {
    if (node === this.#newest) return;
    this.remove(node);
    node.older = this.#newest;
    if (this.#newest !== undefined) this.#newest.newer = node;
    this.#newest = node;
    this.#oldest ??= node;
  }

  remove(node: T): void {
    const { newer, older } = node;
    if (newer !== undefined) newer.older = older;
    else if (this.#newest === node) this.#newest = older;
    if (older !== undefined) older.newer = newer;
    else if (this.#oldest === node) this.#oldest = newer;
    node.newer = undefined;
    node.older = undefined;
  }

  clear(): void {
    this.#newest = undefined;
    this.#oldest = undefined;
  }
}
