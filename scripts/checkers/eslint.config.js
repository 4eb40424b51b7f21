// ESLint's recommended rules. Paths are relative to the root of the checkout.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["sdk/js/src/**"], languageOptions: { globals: globals["shared-node-browser"] } },
  { files: ["web/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["sdk/js/src/**", "web/**"], languageOptions: { globals: globals.nodeBuiltin } },
];
