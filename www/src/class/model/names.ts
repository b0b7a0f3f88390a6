// Students' names. Each student starts with a generated one.

const adjectives = (
  "Brave Bright Calm Clever Curious Gentle Happy Honest Jolly Kind Lively Lucky Merry Patient Polite Quick " +
  "Quiet Sunny Swift Tidy Warm Wise Witty Young"
).split(" ");
const animals = (
  "Badger Beaver Crane Dolphin Eagle Falcon Ferret Fox Gecko Hare Hedgehog Heron Koala Lark Lemur Lynx " +
  "Marten Moose Newt Otter Owl Panda Parrot Penguin Puffin Rabbit Raven Robin Salmon Seal Sparrow Squirrel " +
  "Swan Tiger Turtle Walrus Whale Wolf Wren Zebra"
).split(" ");

/** In characters. A longer name is refused where it is typed, and cut if it arrives in a message. */
const maxNameLength = 100;

/** Generates a name from a student's id. Each value of `tries` gives a different name. */
export function generatedName(id: string, tries = 0): string {
  const number = Number.parseInt(id.slice(0, 8), 16) + tries * 1009;
  return (
    `${adjectives[number % adjectives.length]} ` + `${animals[Math.floor(number / adjectives.length) % animals.length]}`
  );
}

/** Matches invisible characters, or a letter with a joiner inside a word, which Persian and Indic names need. */
const invisibleOrJoined = /([\p{L}\p{M}]\p{Join_Control}(?=\p{L}))|[\p{C}\p{Z}]+/gu;

/** Returns why a typed name cannot be used, or "". */
export function refusalOfName(typed: string): string {
  if ([...typed.trim().normalize("NFC")].length > maxNameLength)
    return `Shorten the name to ${maxNameLength} characters.`;
  return normalizeName(typed) === "" ? "Type a name first." : "";
}

/** Normalizes a name for display: one line, of limited length, without invisible characters. */
export function normalizeName(name: string): string {
  return [
    ...name
      .slice(0, 10 * maxNameLength)
      .normalize("NFC")
      .replace(invisibleOrJoined, (_, joined?: string) => joined ?? " ")
      .trim(),
  ]
    .slice(0, maxNameLength)
    .join("")
    .trim();
}
