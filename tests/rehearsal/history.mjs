// Appends to the rehearsal's history (history.py), which $HISTORY names.
import { openSync, writeSync } from "node:fs";
import process from "node:process";

const file = openSync(process.env.HISTORY, "a");

export function record(kind, fields) {
  writeSync(file, JSON.stringify({ kind, at: Date.now() / 1000, ...fields }) + "\n");
}
