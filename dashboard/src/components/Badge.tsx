import type { ComponentChildren } from "preact";
import type { RecordStatus } from "../api/types";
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

export function StatusBadge({ status }: { status: RecordStatus }) {
  return <Badge tone={statusTones[status]}>{t.statuses[status]}</Badge>;
}
