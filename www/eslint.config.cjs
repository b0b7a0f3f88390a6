// The linter of the pages: make lint-pages. It finds its packages by NODE_PATH.

const { configs } = require("typescript-eslint");

module.exports = [
  ...configs.recommended.map((config) => ({ ...config, files: ["src/**/*.ts"] })),
  { rules: { "@typescript-eslint/no-unused-vars": "off" } }, // the type check finds them
];
