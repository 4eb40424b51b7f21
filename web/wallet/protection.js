// @ts-check
// Where a wallet must be protected. On this machine's own addresses, a wallet serves to try out a local network. On any
// other site, keys are stored only under a password, and no money is received before the phrase is saved.

/** @param {string} host as in `location.hostname` */
export const isLoopback = (host) => /^(127(\.\d+){3}|\[::1\]|(.+\.)?localhost)$/.test(host);

export const requiresProtection = () => !isLoopback(location.hostname);

/** Whether the wallet is from a release that stored keys without a password. @param {import("./keyring.js").Keyring} keyring */
export const lacksPassword = (keyring) => requiresProtection() && !keyring.hasPassword;

/** Browsers erase a site's data, some after a week without a visit. @param {import("./keyring.js").Keyring} keyring */
export const mayReceive = (keyring) => !requiresProtection() || !keyring.unsavedPhrase;
