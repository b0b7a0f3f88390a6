import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import globals from "globals";
import { configs } from "typescript-eslint";

export default defineConfig(
  globalIgnores(["dist", "e2e/traces", "vendor/*.mjs"]),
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
    // The quiz's page imports the class, so the class must not import that page.
    files: ["src/class/**/*.ts"],
    rules: { "no-restricted-imports": ["error", { patterns: ["**/lab/exam/*"] }] },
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
