// If one object occurs in several places of a state, JSON stores a copy for each place. But a reducer can tell an
// object from its copy, as in players.indexOf(turn). So a snapshot also lists these repetitions, and loading turns the
// copies back into one object.
//
// walk() numbers the places where objects occur, from 0. The list has two numbers for each repetition: the place of the
// repetition, and the place where the object first occurs. The list is stored, so its format must not change.

import { freeze, isObject, type Fields } from "./json";

/** Returns the list of the repetitions in a state. */
export function findReferences(state: unknown): number[] {
  const firstPlaces = new Map<unknown, number>(),
    references: number[] = [];
  walk({ state }, (parent, key, place) => {
    const first = firstPlaces.get(parent[key]);
    if (first === undefined) firstPlaces.set(parent[key], place);
    else references.push(place, first);
    return first === undefined;
  });
  return references;
}

/** Parses a stored state of any size and depth. `finish` is called for each object, children first. */
export function parseState(text: string, references: number[], finish = freeze): unknown {
  const root = { state: JSON.parse(text) as unknown },
    objects: unknown[] = [];
  let next = 0;
  const enter: Enter = (parent, key, place) => {
    const isFirst = references[next] !== place;
    if (!isFirst) parent[key] = objects[references[(next += 2) - 1]!];
    objects.push(parent[key]);
    return isFirst;
  };
  walk(root, enter, finish);
  return root.state;
}

/** Visits the object parent[key], and returns whether to visit its children. */
type Enter = (parent: Fields, key: string | number, place: number) => boolean;

/** Visits the objects and arrays in a state depth-first, last child first. It uses a stack instead of recursion. */
function walk(root: { state: unknown }, enter: Enter, leave?: (object: Fields) => void): void {
  const stack: [parent: Fields, key?: string | number][] = isObject(root.state) ? [[root, "state"]] : [];
  for (let place = 0; stack.length > 0;) {
    const [parent, key] = stack.pop()!;
    if (key === undefined) leave?.(parent);
    else if (enter(parent, key, place++)) {
      const object = parent[key] as Fields;
      stack.push([object]);
      for (const key of Array.isArray(object) ? object.keys() : Object.keys(object)) {
        if (isObject(object[key])) stack.push([object, key]);
      }
    }
  }
}
