// Imports modules of web/ that use the SDK. A gateway serves sdk/js/src as sdk/, so Node needs the same mapping.
import { register } from "node:module";

register(
  `data:text/javascript,export const resolve = (name, context, next) =>
     next(name.replace(/^((?:[.][.][/])+sdk)[/](?!js[/])/, "$1/js/src/"), context);`.replaceAll("?", "%3F"),
);

/** @param {string} path below web/ */
export const fromWeb = (path) => import(`../../web/${path}`);
