// Generates QR codes locally, without a network.

import { generate } from "../../vendor/lean-qr.mjs";
import { svg } from "./dom";

/** The light margin that scanners need around a code, in modules. */
const margin = 4;

/** The most bytes that a QR code holds. */
export const qrCapacity = 2953;

/** Returns the dark modules of a text's QR code as an SVG path, and the code's width including the
 * margin. */
export function qrPath(text: string): { path: string; size: number } {
  const code = generate(text);
  let path = "";
  for (let y = 0; y < code.size; y++) {
    for (let x = 0; x < code.size; x++) {
      let width = 0;
      while (code.get(x + width, y)) width++;
      if (width > 0) path += `M${x + margin} ${y + margin}h${width}v1h-${width}z`;
      x += width;
    }
  }
  return { path, size: code.size + 2 * margin };
}

/** Returns a text as a QR code, black on white in every theme. The label is for screen readers. The
 * style sheet sets the size. */
export function qrCode(text: string, label: string): SVGSVGElement {
  const { path, size } = qrPath(text);
  return svg(
    "svg",
    { class: "qr", viewBox: `0 0 ${size} ${size}`, role: "img", "aria-label": label, "shape-rendering": "crispEdges" },
    svg("rect", { width: size, height: size, fill: "#fff" }),
    svg("path", { d: path, fill: "#000" }),
  );
}
