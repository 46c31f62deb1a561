import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { ApiError } from "../api/client";
import { type Query, refreshAll } from "../api/useQuery";
import { t, translated } from "../i18n";
import type { Tone } from "./Badge";
import { Icon, type IconName } from "./Icon";
import { Prose, Text } from "./Text";

export function Notice({ tone, title, children }: { tone: Tone; title?: string; children?: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : undefined}>
      <Icon name={tone === "bad" || tone === "warning" ? "warning" : "info"} />
      <div>
        {title && <strong>{title}</strong>}
        {children}
      </div>
    </div>
  );
}

interface EmptyProps {
  icon: IconName;
  tone?: Tone;
  title: string;
  help?: string;
  children?: ComponentChildren;
}

export function Empty({ icon, tone = "neutral", title, help, children }: EmptyProps) {
  return (
    <div class={`empty ${tone}`} role={tone === "bad" ? "alert" : undefined}>
      <Icon name={icon} />
      <h2>{title}</h2>
      {help && (
        <p>
          <Prose text={help} />
        </p>
      )}
      {children}
    </div>
  );
}

export function explain({ status, problem }: ApiError): { title: string; help: string } {
  if (problem.code === "admin-tables-missing") return t.errors.migration;
  if (problem.code === "record-not-found") return t.errors.notFound;
  if (problem.code === "job-not-found") return t.errors.noJob;
  if (problem.code === "upload-not-found") return t.errors.noUpload;
  if (problem.code === "column-needed") return t.errors.columnNeeded;
  if (problem.code === "unavailable") return t.errors.unavailable;
  if (problem.code === "token-required") return t.errors.tokenRequired;
  if (status === 400 || status === 413) return t.errors.invalid;
  if (status === 401) return t.errors.unauthorized;
  if (status === 403) return t.errors.forbidden;
  if (status === 0 || (status >= 502 && !problem.code)) return t.errors.unreachable;
  return t.errors.other;
}

/** The server's own words. Only the common ones have a translation. */
function ServerMessage({ error: { status, problem } }: { error: ApiError }) {
  if (status === 0) return null;
  const text = [problem.detail ?? `HTTP ${status}`, problem.hint ?? ""].filter(Boolean).map(translated).join(" – ");
  return (
    <p class="server-message" lang="en">
      <Text value={text} />
    </p>
  );
}

/** Says whether an action that has failed may have been applied. */
export function ActionError({ error }: { error: ApiError }) {
  const { status, problem } = error;
  if (problem.code === "token-required") return <ErrorNotice error={error} help={t.actions.newToken} />;
  const isUncertain = (status === 0 || status >= 500) && problem.code !== "admin-tables-missing";
  return <ErrorNotice error={error} help={isUncertain ? t.actions.uncertain : undefined} />;
}

export function ErrorNotice({ error, help }: { error: ApiError; help?: string }) {
  const explanation = explain(error);
  const element = useRef<HTMLDivElement>(null);
  // Outside a dialog, an error comes from a refresh, which must not move the page.
  useLayoutEffect(() => {
    if (element.current?.closest("dialog")) element.current.scrollIntoView({ block: "center" });
  }, [error]);
  return (
    <div ref={element}>
      <Notice tone="bad" title={explanation.title}>
        <Prose text={help ?? explanation.help} />
        <ServerMessage error={error} />
      </Notice>
    </div>
  );
}

export function ErrorState({ error }: { error: ApiError }) {
  return (
    <Empty icon={error.status === 401 || error.status === 403 ? "lock" : "warning"} tone="bad" {...explain(error)}>
      <ServerMessage error={error} />
      <button onClick={refreshAll}>{t.common.retry}</button>
    </Empty>
  );
}

export function Loading() {
  return (
    <div class="loading" role="status" aria-label={t.common.loading}>
      <span />
      <span />
      <span />
    </div>
  );
}

/** Shows a query as loading, failed or loaded. */
export function Loaded<T>({ query, children }: { query: Query<T>; children: (data: T) => ComponentChildren }) {
  const { data, error } = query;
  if (data === undefined) return <div class="card">{error ? <ErrorState error={error} /> : <Loading />}</div>;
  return (
    <>
      {error && <ErrorNotice error={error} help={t.health.outdated} />}
      {children(data)}
    </>
  );
}
