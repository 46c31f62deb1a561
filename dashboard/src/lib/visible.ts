// Keys, bodies and reasons come from strangers. Control, bidirectional and zero-width characters could hide or reorder
// text, so they are shown as escapes.

const hidden = String.raw`[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]`;
const inLine = new RegExp(`(${hidden}+)`, "u");
const inBlock = new RegExp(String.raw`((?:(?![\n\t])${hidden})+)`, "u");
const named: Record<string, string> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escape(character: string): string {
  const digits = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return named[character] ?? (digits.length > 4 ? `\\u{${digits}}` : `\\u${digits}`);
}

/** Returns plain text at the even indexes and escapes at the odd ones. A `block` keeps its line breaks and tabs. */
export function visibleParts(text: string, block = false): string[] {
  return text
    .split(block ? inBlock : inLine)
    .map((part, index) => (index % 2 ? Array.from(part, escape).join("") : part));
}

export const visible = (text: string) => visibleParts(text).join("");
