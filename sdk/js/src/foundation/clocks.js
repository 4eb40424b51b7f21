// Ages by two clocks, because the monotonic one may stop while a device sleeps, and the wall clock may be set back.

/** @typedef {{ monotonicMs: number, wallMs: number }} Clocks */

/** @returns {Clocks} */
export const clocksNow = () => ({ monotonicMs: performance.now(), wallMs: Date.now() });

/** In milliseconds. @param {Clocks} then */
export const ageOf = (then) => Math.max(performance.now() - then.monotonicMs, Date.now() - then.wallMs);
