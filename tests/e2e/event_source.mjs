// Prints each event of a stream as one line of JSON, as the npm package eventsource delivers it.
//
//   node event_source.mjs URL [TOKEN]
import { createRequire } from "node:module";

const { EventSource } = createRequire(new URL("../stores/package.json", import.meta.url))("eventsource");
const [url, token] = process.argv.slice(2);
const authorization = token ? { Authorization: `Bearer ${token}` } : {};
const source = new EventSource(url, {
  fetch: (input, init) => fetch(input, { ...init, headers: { ...init.headers, ...authorization } }),
});
for (const type of ["open", "error", "message", "state", "credit"]) {
  source.addEventListener(type, (event) => {
    const data = event.data ? JSON.parse(event.data) : null;
    console.log(JSON.stringify({ type, data, closed: source.readyState === EventSource.CLOSED }));
  });
}
