// /embed/ is the simulator alone, for iframes in other sites. The URL fragment selects the scenario.

import { at } from "../ui/site";
import { showStartFailure, startPage } from "../simulator/page";

startPage().then(
  ({ stage, player, hash }) => {
    const whole = document.querySelector<HTMLAnchorElement>(".whole")!;
    whole.addEventListener(
      "pointerdown",
      () =>
        void stage.link().then((hash) => {
          whole.href = at("learn/") + hash;
        }),
    );
    const follow = () => {
      whole.href = at("learn/") + location.hash;
      void player.open(location.hash);
    };
    whole.href = at("learn/") + hash;
    addEventListener("hashchange", follow);
    if (location.hash !== hash) follow();
  },
  (error) => {
    if (origin === "null") document.querySelector(".locked")!.className = "notice";
    else showStartFailure(error);
  },
);
