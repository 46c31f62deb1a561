import { useEffect, useState } from "preact/hooks";

/** The first choice is the default. */
export const choices = {
  language: navigator.language.startsWith("zh") ? (["zh", "en"] as const) : (["en", "zh"] as const),
  theme: ["system", "light", "dark"],
  refresh: ["5", "1", "15", "60", "0"], // seconds; 0 is off
} as const;

type Name = keyof typeof choices;
type Preferences = { [N in Name]: (typeof choices)[N][number] };

function stored<N extends Name>(name: N): Preferences[N] {
  let value: string | null = null;
  try {
    value = localStorage.getItem(`nebis.${name}`);
  } catch {
    // The browser blocks storage.
  }
  const allowed: readonly string[] = choices[name];
  return (allowed.find((choice) => choice === value) ?? allowed[0]) as Preferences[N];
}

export const preferences: Preferences = {
  language: stored("language"),
  theme: stored("theme"),
  refresh: stored("refresh"),
};

const systemIsDark = matchMedia("(prefers-color-scheme: dark)");
const changes = new EventTarget();

export const isDark = () => (preferences.theme === "system" ? systemIsDark.matches : preferences.theme === "dark");

function apply() {
  document.documentElement.lang = preferences.language === "zh" ? "zh-CN" : "en";
  document.documentElement.dataset.theme = isDark() ? "dark" : "light";
  changes.dispatchEvent(new Event("change"));
}
apply();
systemIsDark.addEventListener("change", apply);

export function setPreference<N extends Name>(name: N, value: Preferences[N]) {
  preferences[name] = value;
  try {
    localStorage.setItem(`nebis.${name}`, value);
  } catch {
    // The choice then lasts until the page is closed.
  }
  apply();
}

/** Renders again after each change. Only the root calls it, so other components read `preferences` directly. */
export function usePreferences() {
  const [, setCount] = useState(0);
  useEffect(() => {
    const changed = () => setCount((count) => count + 1);
    changes.addEventListener("change", changed);
    return () => changes.removeEventListener("change", changed);
  }, []);
}
