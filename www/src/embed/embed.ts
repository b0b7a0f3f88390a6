// /embed/ is the simulator alone, for iframes in other sites. The URL fragment selects the scenario.

import { at } from "../ui/site";
import { showStartFailure, startPage } from "../simulator/page";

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
    else showStartFailure(error);
  },
);
