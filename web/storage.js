// @ts-check
// Web storage that never fails. What the browser blocks or has no space for is kept in memory, until the next reload.

/** @param {() => Storage} storage even getting it can throw */
function withFallback(storage) {
  /** @type {Map<string, string | null>} null: removed */
  const unsaved = new Map();
  /** @param {string} key @param {string | null} value */
  const write = (key, value) => {
    try {
      if (value === null) storage().removeItem(key);
      else storage().setItem(key, value);
      unsaved.delete(key);
    } catch {
      unsaved.set(key, value);
    }
  };
  return {
    /** @param {string} key */
    getItem(key) {
      try {
        return unsaved.has(key) ? (unsaved.get(key) ?? null) : storage().getItem(key);
      } catch {
        return null;
      }
    },
    setItem: write,
    removeItem: (/** @type {string} */ key) => write(key, null),
  };
}

export const siteStorage = withFallback(() => localStorage);
export const tabStorage = withFallback(() => sessionStorage);
