// Android freezes a hidden tab after about a minute, and iOS at once. So the tabs of one phone make a poor cluster.

/** Reports whether this device is used by touch, and not with a mouse. */
export function isPhone(): boolean {
  return matchMedia("(pointer: coarse)").matches;
}

/** A page cannot tell a paused tab from a closed one, so this sentence must fit both. */
export const pausedTabsText = "Phones and tablets pause hidden tabs, which then count as closed.";
