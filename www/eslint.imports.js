// An ESLint rule that keeps the pages apart. It resolves each import, because a pattern cannot tell from "../room/"
// whether the first page is meant, or the lab's room.

import path from "node:path";
import { fileURLToPath } from "node:url";

const www = path.dirname(fileURLToPath(import.meta.url));

/** The folders of src that all pages may import. Every other folder there belongs to one page. */
const shared = ["client", "coursework", "membership", "pictures", "platform", "simulator", "style", "ui"];

/** Returns the folder that keeps a file to itself, such as "src/lab" or "test", or undefined for a shared file. */
function ownerOf(file) {
  const [top, folder, ...rest] = path.relative(www, file).split(path.sep);
  if (top === "test") return top;
  const isInPage = top === "src" && rest.length > 0 && !shared.includes(folder);
  return isInPage ? `src/${folder}` : undefined;
}

export const separatePages = {
  meta: {
    type: "problem",
    messages: { foreign: "Do not import from {{owner}} here. Move what is shared to one of: {{shared}}." },
  },
  create({ filename, report }) {
    function check(source) {
      const specifier = source?.value;
      if (typeof specifier !== "string" || !specifier.startsWith(".")) return;
      const owner = ownerOf(path.resolve(path.dirname(filename), specifier));
      if (owner === undefined || owner === ownerOf(filename)) return;
      report({ node: source, messageId: "foreign", data: { owner, shared: shared.join(", ") } });
    }
    return {
      "ImportDeclaration, ImportExpression, TSImportType": (node) => check(node.source),
      "ExportNamedDeclaration, ExportAllDeclaration": (node) => check(node.source),
    };
  },
};
