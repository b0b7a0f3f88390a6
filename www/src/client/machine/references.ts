// JSON repeats an object that occurs in several places of a state, but a reducer can tell an object from its copy, as
// in players.indexOf(turn). So a snapshot also lists the repetitions, and loading turns them into one object again.
//
// walk() numbers the places of objects from 0. The list has two numbers for each repetition: its own place, and the
// first place of its object. This is a stored format.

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

/** Parses a stored state, whatever its size and depth. `finish` gets each object after the objects in it. */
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

/** Visits the object parent[key], and returns whether to visit the objects in it. */
type Enter = (parent: Fields, key: string | number, place: number) => boolean;

/** Visits the objects and arrays in a state depth-first, the last item first. It does not recurse. */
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
