import { Select } from "../components/Filters";
import { Icon } from "../components/Icon";
import { Text } from "../components/Text";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { compactCount, duration } from "../lib/format";
import { choices, preferences, setPreference } from "../lib/preferences";
import { href, type Route } from "../lib/route";
import { pages, sectionOf } from "./pages";

export function Sidebar({ route }: { route: Route }) {
  const { session, status } = useShell();
  const unknown = status.data?.problems.reduce((sum, { records }) => sum + records, 0) ?? 0;
  return (
    <header class="sidebar">
      <a class="brand" href={href("")} translate={false}>
        <img src="icon.svg" alt="" width={26} height={26} />
        Nebis
      </a>
      <nav aria-label={t.shell.navigation}>
        {pages.map(({ name, path }) => (
          <a href={href(path)} aria-current={sectionOf(route)?.name === name ? "page" : undefined}>
            <Icon name={name} />
            <span class="wide-only">{t.pages[name].title}</span>
            <span class="narrow-only">{t.pages[name].short}</span>
            {name === "unknown" && unknown > 0 && <span class="counter">{compactCount(unknown)}</span>}
          </a>
        ))}
      </nav>
      <p class="user">
        <strong class="clamp">{session.user === null ? t.shell.noLogin : <Text value={session.user} />}</strong>
        <small>{t.shell.roles[session.role]}</small>
      </p>
    </header>
  );
}

export function Settings() {
  const intervals = [...choices.refresh].sort((a, b) => Number(a) - Number(b));
  return (
    <aside class="settings" aria-label={t.shell.settings}>
      <label>
        {t.shell.refresh}
        <Select
          name="refresh"
          label={t.shell.refresh}
          value={preferences.refresh}
          options={intervals.map((seconds) => [
            seconds,
            seconds === "0" ? t.shell.refreshOff : t.shell.every(duration(Number(seconds) * 1000)),
          ])}
          onChange={(value) => setPreference("refresh", value)}
        />
      </label>
      <label>
        {t.shell.theme}
        <Select
          name="theme"
          label={t.shell.theme}
          value={preferences.theme}
          options={choices.theme.map((theme) => [theme, t.shell.themes[theme]])}
          onChange={(value) => setPreference("theme", value)}
        />
      </label>
      <label>
        {t.shell.language}
        <Select
          name="language"
          label={t.shell.language}
          value={preferences.language}
          options={[
            ["en", "English"],
            ["zh", "中文"],
          ]}
          onChange={(value) => setPreference("language", value)}
        />
      </label>
    </aside>
  );
}
