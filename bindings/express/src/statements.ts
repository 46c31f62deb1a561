// SPDX-License-Identifier: Apache-2.0
// Tells from its text what a statement can do. A statement in doubt counts as a write.

/** A `write` can run inside a transaction. An `other` may write too, but can commit by itself or refuse to run in one. */
export type Kind = "read" | "write" | "other" | "begin" | "commit" | "rollback";

const ESCAPED = String.raw`'(?:[^'\\]|\\.|'')*'`;
const DOLLARS = String.raw`(\$(?:[\p{L}_][\p{L}\p{N}_]*)?\$).*?\1`;
/** Matches a quote that is never closed, too. */
const quotedWith = (plain: string) =>
  String.raw`--[^\n\r]*|/\*|(?<![\p{L}\p{N}_$])(?:[eE]${ESCAPED}|${DOLLARS})|${plain}|"[^"]*"|['"]`;
/** The second is for a session with `standard_conforming_strings = off`. */
const [STANDARD, WITH_ESCAPES] = ["'[^']*'", ESCAPED].map((plain) => new RegExp(quotedWith(plain), "gsu")) as [
  RegExp,
  RegExp,
];
const QUERY = /^(select|with|values|table|declare|explain)\b/;
const CHANGE = /(?<!\.|\bfor\s+(no\s+key\s+)?)\b(insert|update|delete|merge|into|execute|create)\b/;
const CALL = /(?<![\p{L}\p{N}_$])([\p{L}_][\p{L}\p{N}_$]*)\s*\(/gu;
const KINDS: [RegExp, Kind[]][] = [
  [/^(set|reset|show|savepoint|release|rollback(\s+\w+)?\s+to|lock|fetch|move|close|deallocate)\b/, ["read"]],
  [/^(insert|update|delete|merge|truncate|execute|notify|copy)\b/, ["write"]],
  [/^(commit|rollback)\s+prepared\b/, ["other"]],
  [/^prepare\s+transaction\b/, ["read", "commit"]], // the commit follows on another connection
  [/^(begin|start\s+transaction)\b/, ["begin"]],
  [/^(commit|end)\b/, ["commit"]],
  [/^(rollback|abort)\b/, ["rollback"]],
];

/** Returns the position after a comment, which may contain others. */
function endOfComment(text: string, start: number): number {
  const marks = /\/\*|\*\//g;
  marks.lastIndex = start;
  for (let depth = 0, mark; (mark = marks.exec(text));) {
    depth += mark[0] === "/*" ? 1 : -1;
    if (depth === 0) return marks.lastIndex;
  }
  return text.length;
}

/** Removes comments and literals. Returns nothing if a quote is not closed. */
function wordsOf(text: string, quoted: RegExp): string | undefined {
  let words = "";
  let end = (quoted.lastIndex = 0);
  for (let match; (match = quoted.exec(text)); end = quoted.lastIndex) {
    if (match[0].length === 1) return undefined;
    if (match[0] === "/*") quoted.lastIndex = endOfComment(text, match.index);
    words += text.slice(end, match.index) + (match[0].startsWith('"') ? " _quoted " : " ");
  }
  return (words + text.slice(end)).toLowerCase();
}

/** Returns the kinds of a text's statements. `harmless` has the keywords, and the functions that cannot write. */
export function kindsOf(text: string, harmless: ReadonlySet<string> = new Set()): Kind[] {
  const [first, second] = (text.includes("\\") ? [STANDARD, WITH_ESCAPES] : [STANDARD])
    .flatMap((quoted) => wordsOf(text, quoted) ?? [])
    .map((words) => kindsOfWords(words, harmless));
  if (!first) return ["write"]; // the server refuses it
  return second?.some(mayWrite) && !first.some(mayWrite) ? [...first, "write"] : first;
}

function kindsOfWords(words: string, harmless: ReadonlySet<string>): Kind[] {
  return words.split(";").flatMap((part): Kind[] => {
    const statement = part.replace(/^[\s(]+/, "");
    if (!statement) return [];
    if (!QUERY.test(statement)) return KINDS.find(([pattern]) => pattern.test(statement))?.[1] ?? ["other"];
    const callsUnknown = [...statement.matchAll(CALL)].some(([, name = ""]) => !harmless.has(name));
    return [callsUnknown || CHANGE.test(statement) ? "write" : "read"];
  });
}

export const mayWrite = (kind: Kind): boolean => kind === "write" || kind === "other";
export const endsTransaction = (kind: Kind): boolean => kind === "commit" || kind === "rollback";
