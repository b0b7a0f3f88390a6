import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import globals from "globals";
import { configs } from "typescript-eslint";
import { separatePages } from "./eslint.imports.js";

export default defineConfig(
  globalIgnores(["dist", "e2e/traces", "**/vendor/*.mjs"]),
  {
    files: ["**/*.{ts,mts,tsx}"],
    extends: [configs.recommended],
    rules: { "@typescript-eslint/no-unused-vars": "off" }, // the type check finds them
  },
  {
    // Node's types are loaded for the tests, so the type check would accept its globals in pages.
    files: ["src/**/*.ts"],
    ignores: ["**/*.test.ts"],
    rules: { "no-restricted-globals": ["error", "Buffer", "global", "process", "setImmediate"] },
  },
  {
    files: ["src/**/*.ts"],
    plugins: { tabraft: { rules: { "separate-pages": separatePages } } },
    rules: { "tabraft/separate-pages": "error" },
  },
  {
    files: ["**/*.{js,mjs,jsx}"],
    extends: [js.configs.recommended],
    languageOptions: {
      globals: { ...globals.browser, ...globals.nodeBuiltin },
      parserOptions: { ecmaFeatures: { jsx: true } },
    },
    rules: { "no-unused-vars": ["error", { ignoreRestSiblings: true }] },
  },
  { files: ["e2e/*.js"], languageOptions: { sourceType: "script" } },
);
