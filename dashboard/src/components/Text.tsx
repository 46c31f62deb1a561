import { t } from "../i18n";
import { localTime, relativeTime } from "../lib/format";
import { visibleParts } from "../lib/visible";

/** Shows text that the page did not write. Every such text goes through this component or through `visible`. */
export function Text({ value, mono, block }: { value: string; mono?: boolean; block?: boolean }) {
  return (
    <bdi class={mono ? "text mono" : "text"} dir="ltr" translate={false}>
      {visibleParts(value, block).map((part, index) => (index % 2 ? <mark class="escape">{part}</mark> : part))}
    </bdi>
  );
}

/** Shows a message of the page itself, with `backticks` as code. */
export function Prose({ text }: { text: string }) {
  return <>{text.split("`").map((part, index) => (index % 2 ? <code>{part}</code> : part))}</>;
}

export function Caller({ value }: { value: string | null }) {
  if (value === null) return <span class="muted">–</span>;
  if (value === "") return <span class="muted">{t.common.anonymous}</span>;
  if (value === "-") return <span class="muted">{t.common.credentialBound}</span>;
  return <Text value={value} />;
}

export function Ago({ time }: { time: string }) {
  return (
    <time dateTime={time} title={localTime(time)}>
      {relativeTime(time)}
    </time>
  );
}

export function Timestamp({ time }: { time: string }) {
  return (
    <time dateTime={time} title={time}>
      {localTime(time)}
    </time>
  );
}
