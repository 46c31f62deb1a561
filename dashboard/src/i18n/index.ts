import { preferences } from "../lib/preferences";
import { en, type Messages } from "./en";
import { zh } from "./zh";

const languages = { en, zh };

/** The texts in the chosen language. Read them while rendering, because the language can change. */
export const t = new Proxy(en, { get: (_, name: keyof Messages) => languages[preferences.language][name] });
