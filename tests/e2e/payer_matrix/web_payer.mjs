// Pays the invoice ZEF_LINK in the web wallet of ZEF_PHRASE, in Chromium. Called by scenarios.py.
import { restore, run, signAndSend, visit } from "../page_steps.mjs";

async function paysTheInvoice(newPage) {
  const page = await newPage();
  await restore(page, process.env.ZEF_PHRASE);
  await visit(page, process.env.ZEF_LINK);
  await signAndSend(page, `Pay ${new URLSearchParams(process.env.ZEF_LINK).get("amount")}`);
}

await run([paysTheInvoice], [process.env.ZEF_FIRST_GATEWAY]);
