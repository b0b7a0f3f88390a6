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

const maxNameLength = 30;

/** Generates a name from a student's id. Each value of `tries` gives a different name. */
export function generatedName(id: string, tries = 0): string {
  const number = Number.parseInt(id.slice(0, 8), 16) + tries * 1009;
  return (
    `${adjectives[number % adjectives.length]} ` + `${animals[Math.floor(number / adjectives.length) % animals.length]}`
  );
}

/** Strings that are offensive even inside a longer word. */
const rudeParts =
  /fuck|arsehole|asshole|bitch|nigg(?:er|a)|faggot|wichser|fotze|hurensohn|arschloch|schlampe|missgeburt|hitler|enculer?|connard|salope|mierda|pendejo/;
/** Strings that are offensive only as whole words. Many real names contain them. */
const rudeWords =
  /^(?:shit(?:ty|head|face)?|bullshit|cunts?|cock|dickhead|penis|vagina|sluts?|whores?|wank(?:er)?|porno?|sex|rape[dr]?|nazis?|kkk|ficken?|hure|nutte|schwanz|scheisse|scheiße|puta|putain|merde|cabron|cazzo|stronzo|kurwa|blyat)$/;

/** Substitutions that are used to evade a filter. */
const letterSubstitutions: Record<string, string> = {
  "0": "o",
  "1": "i",
  "3": "e",
  "4": "a",
  "5": "s",
  "7": "t",
  "@": "a",
  $: "s",
  "!": "i",
};

export function isRude(name: string): boolean {
  const plain = name
    .normalize("NFKD")
    .toLowerCase()
    .replace(/\p{M}/gu, "")
    .replace(/[013457@$!]/g, (sign) => letterSubstitutions[sign]!)
    .replace(/(.)\1{2,}/gu, "$1");
  const words = plain.split(/[^\p{L}]+/u),
    whole = words.join("");
  return rudeParts.test(whole) || [...words, whole].some((word) => rudeWords.test(word));
}

/** Normalizes a name for display: one line, of limited length, without invisible characters. */
export function normalizeName(name: string): string {
  return [
    ...name
      .slice(0, 10 * maxNameLength)
      .normalize("NFC")
      .replace(/[\p{C}\p{Z}]+/gu, " ")
      .trim(),
  ]
    .slice(0, maxNameLength)
    .join("")
    .trim();
}
