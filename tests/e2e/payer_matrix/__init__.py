"""The parts of ../payer_matrix.py.

What is tested:  cells (the declarations), rows (the generator and the pinned rows), scenarios, table (the manual).
Where it runs:   stage (a network in one epoch state), relay, case (a row's accounts and wallets).
The clients:     payer (their interface), cli_payer, shop_payer, js_payer with actor.mjs, and web_payer.mjs.
The verdict:     ledger (what the validators executed), oracle.
"""
