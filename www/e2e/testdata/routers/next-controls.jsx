// Lets a walk drive the router of Next.js as window.router.

"use client";

import Link from "next/link";
import { usePathname, useRouter } from "next/navigation";
import { useActionState, useEffect, useRef, useState } from "react";
import { revalidate } from "./action.js";

export function Controls() {
  const [target, setTarget] = useState("/"),
    [version, action] = useActionState(revalidate, ""),
    form = useRef(),
    path = usePathname(),
    { push } = useRouter();
  useEffect(() => {
    window.router = { target, setTarget, path, push, refresh: () => form.current.requestSubmit(), version };
  });
  return (
    <form ref={form} action={action}>
      <Link id="target" href={target}>
        target
      </Link>
    </form>
  );
}
