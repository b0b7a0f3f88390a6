// Lets a walk drive react-router as window.router.

import { useEffect, useState } from "react";
import { Link, useLocation, useNavigate } from "react-router";

export function Controls() {
  const [target, setTarget] = useState("/"),
    navigate = useNavigate(),
    here = useLocation();
  useEffect(() => {
    // refresh() puts the router's own copy of the address back.
    const refresh = () => navigate(here, { replace: true });
    window.router = { target, setTarget, path: here.pathname, push: navigate, refresh, version: here.key };
  });
  return (
    <Link id="target" to={target}>
      target
    </Link>
  );
}
