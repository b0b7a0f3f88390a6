// The console's syntax: one command per line. Spaces separate words, and a word with spaces needs quotes.

/** A word of a line. `quoted` is true if the word was in quotes. */
export interface Word {
  text: string;
  quoted: boolean;
}

/** A valid command, either for the server or for the console itself. */
export type Command = ServerCommand | { name: "clear" } | { name: "help" };

/** A command that the server executes. */
export type ServerCommand =
  | { name: "put"; key: string; value: string }
  | { name: "get"; key: string }
  | { name: "cas"; key: string; old: string | null; value: string }
  | { name: "delete"; key: string }
  | { name: "remove" | "cut" | "transfer"; server: string }
  | { name: "removal"; ms: number }
  | { name: "snapshot" | "crash" | "restart" | "heal" };

/** The syntax and meaning of each command, as `help` lists them. */
export const manual: readonly [form: string, meaning: string][] = [
  ["put KEY VALUE", "set a key"],
  ["get KEY", "read a key (linearizable, without a log entry)"],
  ["cas KEY OLD NEW", "compare and swap; OLD is nothing for an absent key"],
  ["delete KEY", "remove a key"],
  ["crash", "crash this server; its storage is kept"],
  ["restart", "restart this server"],
  ["cut NAME", "partition a server from all others"],
  ["heal", "heal all partitions"],
  ["transfer NAME", "make a server the leader"],
  ["snapshot", "compact the log into a snapshot"],
  ["remove NAME", "remove a server from the cluster"],
  ["removal SECONDS", "remove servers that are away for this time, or off"],
  ["clear", "empty the console"],
];

const secondsPerYear = 365 * 24 * 3600;

const forms = new Map(manual.map(([form]) => [form.split(" ", 1)[0]!, form]));

/**
 * The typographic quotes that phones, word processors and slides insert. A quoted word ends at a quote of the same
 * kind, single or double. An apostrophe inside a word, as in “it’s”, does not end it.
 */
const doubleQuotes = '"“”„‟«»＂',
  singleQuotes = "'‘’‚‛‹›＇";

/** Splits a line into words. Single and double quotes both work, and either can contain the other. Inside double
 * quotes, a backslash escapes the next character. An apostrophe inside a word is not a quote. */
export function splitWords(line: string): Word[] {
  const found: Word[] = [];
  let current: Word | undefined;
  let quote = "";
  for (let i = 0; i < line.length; i++) {
    const c = line[i]!;
    if (quote) {
      if (closesQuote(line, i, quote)) {
        if (quote === "«") current!.text = current!.text.replace(/^\s|\s$/g, ""); // French pads « » with spaces
        quote = "";
      } else if (c === "\\" && doubleQuotes.includes(quote) && i + 1 < line.length) current!.text += line[++i]!;
      else current!.text += c;
    } else if (c === '"' || (!current && opensQuote(line, i))) {
      current ??= { text: "", quoted: true };
      current.quoted = true;
      quote = c;
    } else if (/\s/.test(c)) {
      if (current) found.push(current);
      current = undefined;
    } else {
      current ??= { text: "", quoted: false };
      current.text += c;
    }
  }
  if (quote) throw new Error(`a quote ${quote} is not closed`);
  if (current) found.push(current);
  return found;
}

/** Reports whether a quote opens a quoted word. An unmatched single quote is an apostrophe, as in ’90s. */
function opensQuote(line: string, at: number): boolean {
  const c = line[at]!;
  let end = at + 1;
  while (end < line.length && !closesQuote(line, end, c)) end++;
  return doubleQuotes.includes(c) || (singleQuotes.includes(c) && end < line.length);
}

/**
 * Reports whether the character at an index closes a quoted word. A straight double quote always does; other quotes
 * only at the end of a word, because they may also occur inside a word.
 */
function closesQuote(line: string, at: number, quote: string): boolean {
  const c = line[at]!,
    straight = quote === '"';
  if (straight && c === quote) return true;
  if (!(doubleQuotes.includes(quote) ? doubleQuotes : singleQuotes).includes(c)) return false;
  return !(straight && line.includes(quote, at)) && /^(?:\s|$)/.test(line.slice(at + 1));
}

/** Parses a line, and returns undefined if it is empty. For an invalid line, the Error gives the correct syntax. A
 * leading "/" is ignored, because that key focuses the console and is often pressed twice. */
export function parse(line: string): Command | undefined {
  const [first, ...rest] = splitWords(line.replace(/^\s*\//, ""));
  if (!first) return undefined;
  const name = first.text.normalize("NFKC").toLowerCase(); // Japanese input methods produce full-width letters
  const args = rest.map((word) => word.text);
  const want = (n: number) => {
    if (args.length === n) return;
    const hint = args.length > n && n > 0 ? " (put quotes around text with spaces)" : "";
    throw new Error(`write: ${forms.get(name) ?? name}${hint}`);
  };
  switch (name) {
    case "put":
      want(2);
      return { name, key: args[0]!, value: args[1]! };
    case "get":
    case "delete":
      want(1);
      return { name, key: args[0]! };
    case "cas": {
      want(3);
      const absent = rest[1]!.text === "nothing" && !rest[1]!.quoted;
      return { name, key: args[0]!, old: absent ? null : args[1]!, value: args[2]! };
    }
    case "remove":
    case "cut":
    case "transfer":
      // A server's name has two words, and needs no quotes here.
      if (args.length === 0) want(1);
      return { name, server: args.join(" ") };
    case "removal": {
      want(1);
      const seconds = args[0]!.toLowerCase() === "off" ? 0 : Number(args[0]);
      if (!(seconds === 0 || seconds >= 1)) throw new Error("write: removal SECONDS, at least 1, or removal off");
      if (seconds > secondsPerYear) throw new Error("that is more than a year; write: removal off");
      return { name, ms: Math.round(seconds * 1000) };
    }
    case "snapshot":
    case "crash":
    case "restart":
    case "heal":
      want(0);
      return { name };
    case "clear":
    case "help":
      want(0);
      return { name };
  }
  throw new Error(`there is no command "${first.text}"; help lists them`);
}

/** Returns the server with this name, or else the one whose id begins with this text. */
export function findServer<S extends { id: string; name: string }>(servers: readonly S[], text: string): S {
  const named = servers.filter((server) => server.name.toLowerCase() === text.toLowerCase());
  const matching = named.length > 0 ? named : servers.filter((server) => text !== "" && server.id.startsWith(text));
  if (matching.length === 1) return matching[0]!;
  const names = servers.map((server) => server.name).join(", ");
  throw new Error(
    matching.length === 0
      ? `no server is called "${text}"; there are ${names}`
      : `"${text}" fits several servers; write more of the id: ${matching.map((server) => server.id).join(", ")}`,
  );
}

/** Returns the string in `known` that equals `typed` after Unicode normalization, or else `typed`. Keyboards and
 * systems differ in how they encode accented letters. */
export function matchNormalized(typed: string, known: Iterable<string>): string {
  const composed = typed.normalize("NFC");
  let found: string | undefined;
  for (const text of known) {
    if (text === typed) return typed;
    if (text.normalize("NFC") === composed) found ??= text;
  }
  return found ?? composed;
}
