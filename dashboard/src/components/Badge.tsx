import type { ComponentChildren } from "preact";
import type { RecordStatus, StoredRecord } from "../api/types";
import { t } from "../i18n";

export type Tone = "good" | "warning" | "bad" | "info" | "neutral";

export function Badge({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export const statusTones: Record<RecordStatus, Tone> = {
  unknown: "warning",
  processing: "info",
  success: "good",
  rejected: "neutral",
  fail: "bad",
  marked: "neutral",
};

/** The status "success" says only that a response is stored. That response can be an error. */
export const storesError = ({ status, response_status }: StoredRecord) =>
  status === "success" && (response_status ?? 0) >= 400;

export const isAbandoned = (record: StoredRecord) => record.status === "processing" && record.awaits_outcome;

export function StatusBadge({ record }: { record: StoredRecord }) {
  const { status, response_status: code } = record;
  if (record.standing?.open) return <Badge tone="bad">{t.standing.open}</Badge>;
  if (record.standing) return <Badge tone="neutral">{t.standing.closed}</Badge>;
  if (record.progress?.stopped) return <Badge tone="warning">{t.steps.stopped}</Badge>;
  if (record.progress?.undoing) return <Badge tone="info">{t.steps.undoing}</Badge>;
  if (record.progress?.unfinished) return <Badge tone="info">{t.steps.unfinished}</Badge>;
  if (isAbandoned(record)) return <Badge tone="warning">{t.records.abandoned}</Badge>;
  if (code && storesError(record))
    return <Badge tone={code >= 500 ? "bad" : "neutral"}>{`${t.records.storedError} · ${code}`}</Badge>;
  return <Badge tone={statusTones[status]}>{[t.statuses[status], code].filter(Boolean).join(" · ")}</Badge>;
}

/** Says what a record's state means, and what to do about it. */
export function meaningOf(record: StoredRecord) {
  if (record.standing) return record.standing.open ? t.standing.help : t.standing.closedHelp;
  if (record.progress?.refused_undos.length) return t.standing.refusedUndo;
  if (record.parent && record.status === "success") return t.steps.done;
  if (record.progress?.undoing) return record.progress.stopped ? t.steps.endByHand : t.steps.undoingHelp;
  if (record.progress?.stopped) return record.progress.has_difference ? t.steps.differsHelp : t.steps.valueHelp;
  if (record.progress?.unfinished) return record.progress.resumable ? t.steps.resumable : t.steps.notResumable;
  if (record.has_server_error) return t.record.serverError;
  if (storesError(record)) return t.record.storedError;
  return t.statusMeanings[record.awaits_outcome ? "unknown" : record.status];
}
