// @ts-check
// Line icons on a grid of 24 by 24. They are decoration: the text next to an icon carries its meaning.

const ring = "M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0";
const padlock = "M5 11h14v10H5zM12 15v2";
const paths = {
  activity: "M2 13h5l3-8 4 14 3-6h5",
  alert: "M12 3 2 20h20zM12 10v4M12 17v.1",
  arrow: "M4 12h16M14 6l6 6-6 6",
  back: "M20 12H4M10 6l-6 6 6 6",
  bolt: "M14 2 5 14h6l-1 8 9-12h-6z",
  check: "m5 13 4.5 4.5L19 7",
  clock: `${ring}M12 7v5l3 2`,
  close: "M6 6l12 12M18 6 6 18",
  coins: "M4 7c0-4 16-4 16 0s-16 4-16 0v10c0 4 16 4 16 0V7M4 12c0 4 16 4 16 0",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  gauge: "M5 19a9.5 9.5 0 1 1 14 0zM12 14l4-5",
  info: `${ring}M12 11v5M12 8v.1`,
  key: "M3 16a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0M11 13l9-9M17 7l3 3",
  layers: "m12 3 9 5-9 5-9-5zM3 12.5l9 5 9-5M3 17l9 5 9-5",
  lock: `${padlock}M8 11V7a4 4 0 0 1 8 0v4`,
  plus: "M12 5v14M5 12h14",
  receipt: "M6 3h12v18l-3-2-3 2-3-2-3 2zM10 8h4M10 12h4",
  receive: "M18 6 6 18M6 9v9h9",
  search: "M4 10.5a6.5 6.5 0 1 0 13 0a6.5 6.5 0 1 0-13 0M15.5 15.5 21 21",
  send: "M6 18 18 6M9 6h9v9",
  server: "M3 4h18v7H3zM3 13h18v7H3zM7 7.5h.1M7 16.5h.1",
  settings: "M4 7h16M4 17h16M9 4v6M15 14v6",
  shield: "M12 3l8 3v6c0 4-3 7-8 9c-5-2-8-5-8-9V6zM9 12l2 2 4-4",
  swap: "M4 8h15M15 4l4 4-4 4M20 16H5M9 12l-4 4 4 4",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  unlock: `${padlock}M8 11V7a4 4 0 0 1 7.5-2`,
  user: "M8 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0M4 21c1-8 15-8 16 0",
  users: "M5.5 8a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0M2 20c1-7 13-7 14 0M16 5c3 1 3 5 0 6M19 15c2 1 3 3 3 5",
  wallet: "M3 7h18v13H3zM3 7l14-4v4M16.5 13.5h.1",
};

/** @typedef {keyof typeof paths} IconName */

/** @param {string} name @param {Record<string, string>} attributes @param {...Node} children */
export function svg(name, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}

/** @param {IconName} name */
export const icon = (name) =>
  svg("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true" }, svg("path", { d: paths[name] }));
