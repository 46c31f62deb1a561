import { preferences } from "../lib/preferences";
import { en, type Messages } from "./en";
import { zh } from "./zh";
import { zhPhrases } from "./zhPhrases";

const languages = { en, zh };

/** The texts in the chosen language. Read them while rendering, because the language can change. */
export const t = new Proxy(en, { get: (_, name: keyof Messages) => languages[preferences.language][name] });

/** The server writes and stores its sentences in English. Those without a translation stay as they are. */
export function translated(sentence: string): string {
  const phrases = preferences.language === "zh" ? zhPhrases : [];
  return phrases.reduce((text, [english, own]) => text.replace(english, own), sentence);
}
