"use server";

import { revalidatePath } from "next/cache";

/** After this Server Action, Next.js puts its own copy of the address back. */
export async function revalidate() {
  revalidatePath("/", "layout");
  return crypto.randomUUID();
}
