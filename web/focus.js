// @ts-check
// The keyboard focus survives changes of the page.

/** When the focused element is removed, focuses what contained it, so that the next Tab continues from there. */
export function keepFocus() {
  /** @type {HTMLElement[]} the focused element, and its ancestors below the body */
  let path = [];
  document.addEventListener("focusin", (event) => {
    path = event.composedPath().flatMap((it) => (it instanceof HTMLElement && !it.contains(document.body) ? [it] : []));
  });
  new MutationObserver(() => {
    if (path[0]?.isConnected !== false || document.activeElement !== document.body) return;
    const heir = path.find((it) => it.getClientRects().length > 0) ?? document.querySelector("main");
    if (heir && heir.tabIndex < 0) heir.tabIndex = -1;
    heir?.focus({ preventScroll: true });
  }).observe(document.body, { childList: true, subtree: true });
}

/** What tells a control from the others of a list, wherever its row has moved. @param {Element} control */
function nameOf(control) {
  const row = control.closest("li, tr, [data-id]");
  const own = ["href", "aria-label", "title"].map((it) => control.getAttribute(it)).find(Boolean);
  const rowName = row?.getAttribute("data-id") ?? row?.querySelector("a")?.getAttribute("href");
  return JSON.stringify([control.tagName, own ?? control.textContent, rowName]);
}

/** Runs a change of the content of `box`, and then focuses the counterpart of the control that had the focus. @param {Element} box @param {() => void} change */
export function withFocusKept(box, change) {
  const focused = document.activeElement;
  if (!focused || focused === box || !box.contains(focused)) return change();
  const name = nameOf(focused);
  const namesakes = () => [...box.querySelectorAll(focused.tagName)].filter((it) => nameOf(it) === name);
  const index = namesakes().indexOf(focused);
  change();
  /** @type {HTMLElement | undefined} */ (namesakes()[index])?.focus({ preventScroll: true });
}
