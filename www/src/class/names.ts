// Names of people in a class. At first everybody has a made-up one.

const qualities = [
  "Brave",
  "Bright",
  "Calm",
  "Clever",
  "Curious",
  "Gentle",
  "Happy",
  "Honest",
  "Jolly",
  "Kind",
  "Lively",
  "Lucky",
  "Merry",
  "Patient",
  "Polite",
  "Quick",
  "Quiet",
  "Sunny",
  "Swift",
  "Tidy",
  "Warm",
  "Wise",
  "Witty",
  "Young",
];
const animals = [
  "Badger",
  "Beaver",
  "Crane",
  "Dolphin",
  "Eagle",
  "Falcon",
  "Ferret",
  "Fox",
  "Gecko",
  "Hare",
  "Hedgehog",
  "Heron",
  "Koala",
  "Lark",
  "Lemur",
  "Lynx",
  "Marten",
  "Moose",
  "Newt",
  "Otter",
  "Owl",
  "Panda",
  "Parrot",
  "Penguin",
  "Puffin",
  "Rabbit",
  "Raven",
  "Robin",
  "Salmon",
  "Seal",
  "Sparrow",
  "Squirrel",
  "Swan",
  "Tiger",
  "Turtle",
  "Walrus",
  "Whale",
  "Wolf",
  "Wren",
  "Zebra",
];

const nameLongest = 30;

/** Returns a made-up name. The same person's id always gives the same first name; further tries give
 * others. */
export function madeUpName(id: string, tries = 0): string {
  const number = Number.parseInt(id.slice(0, 8), 16) + tries * 1009;
  return `${qualities[number % qualities.length]} ${animals[Math.floor(number / qualities.length) % animals.length]}`;
}

/** Rude in any word that has them. */
const rudeParts =
  /fuck|arsehole|asshole|bitch|nigg(?:er|a)|faggot|wichser|fotze|hurensohn|arschloch|schlampe|missgeburt|hitler|enculer?|connard|salope|mierda|pendejo/;
/** Rude as whole words. Many people have names with these letters in them. */
const rudeWords =
  /^(?:shit(?:ty|head|face)?|bullshit|cunts?|cock|dickhead|penis|vagina|sluts?|whores?|wank(?:er)?|porno?|sex|rape[dr]?|nazis?|kkk|ficken?|hure|nutte|schwanz|scheisse|scheiße|puta|putain|merde|cabron|cazzo|stronzo|kurwa|blyat)$/;

/** Letters that people replace to get past a filter. */
const disguises: Record<string, string> = {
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
    .replace(/[013457@$!]/g, (sign) => disguises[sign]!)
    .replace(/(.)\1{2,}/gu, "$1");
  const words = plain.split(/[^\p{L}]+/u),
    whole = words.join("");
  return rudeParts.test(whole) || [...words, whole].some((word) => rudeWords.test(word));
}

/** Returns a name as it is shown: in one line, not too long, without invisible characters. */
export function tidyName(name: string): string {
  return [
    ...name
      .slice(0, 10 * nameLongest)
      .normalize("NFC")
      .replace(/[\p{C}\p{Z}]+/gu, " ")
      .trim(),
  ]
    .slice(0, nameLongest)
    .join("")
    .trim();
}
