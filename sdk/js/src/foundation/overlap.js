// Concurrent steps whose errors keep the order that they would have in sequence.

/**
 * Lets a promise be awaited later, or never, without an unhandled rejection.
 * @template T @param {Promise<T>} promise
 */
export function handled(promise) {
  promise.catch(() => {});
  return promise;
}

/**
 * The results of `work` for all items, `width` at a time. Throws the error of the earliest item that fails.
 * @template T, R @param {Iterable<T>} items @param {(item: T) => Promise<R>} work @returns {Promise<R[]>}
 */
export async function mapConcurrently(items, work, width = 16) {
  const all = [...items];
  const results = [];
  for (let at = 0; at < all.length; at += width)
    for (const result of all.slice(at, at + width).map((it) => handled(work(it)))) results.push(await result);
  return results;
}

/** Runs `work` after all pending promise reactions. A timer would wait a second in a hidden tab. @param {() => void} work */
export function afterTask(work) {
  const { setImmediate } = /** @type {any} */ (globalThis);
  if (setImmediate) return void setImmediate(work);
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {
    port1.close();
    work();
  };
  port2.postMessage(null);
}
