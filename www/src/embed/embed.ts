// /embed/ is the stage alone, for other people's pages. The part of the address after # says what
// it shows.

import { at } from "../ui/site";
import { failed, startPage } from "../learn/page";

startPage().then(
  ({ stage }) => {
    const whole = document.querySelector<HTMLAnchorElement>(".whole")!;
    whole.addEventListener(
      "pointerdown",
      () =>
        void stage.link().then((hash) => {
          whole.href = at("learn/") + hash;
        }),
    );
    whole.href = at("learn/") + location.hash;
  },
  (error) => {
    if (origin === "null") document.querySelector(".locked")!.className = "notice";
    else failed(error);
  },
);
