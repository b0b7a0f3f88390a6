// Generates the declarations of tabraft/react or, with --check, checks that they are current. They are committed,
// because building the package needs only Go.

import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { format, resolveConfig } from "prettier";
import ts from "typescript";

const [source, filepath] = ["hooks.ts", "generated.d.ts"].map((name) =>
  fileURLToPath(new URL(`../../src/client/react/${name}`, import.meta.url)),
);
const { outputText, diagnostics } = ts.transpileDeclaration(readFileSync(source, "utf8"), { reportDiagnostics: true });
if (diagnostics.length > 0) throw new Error(`${source}: ${diagnostics[0].messageText}`);
const header = "// Code generated from hooks.ts. DO NOT EDIT.\n\n";
const text = await format(header + outputText, { ...(await resolveConfig(filepath)), filepath });
if (!process.argv.includes("--check")) writeFileSync(filepath, text);
else if (text !== readFileSync(filepath, "utf8")) throw new Error(`${filepath} is out of date: run make format`);
