// ESLint's recommended rules. The console runs in a browser. The tests run in Node.js and pass functions to a browser.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser } },
  { ignores: ["web/**"], languageOptions: { globals: globals.node } },
];
