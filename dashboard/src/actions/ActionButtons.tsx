import type { Action, StoredRecord } from "../api/types";
import { t } from "../i18n";
import { useShell } from "../lib/context";

export function settleActions(record: StoredRecord): Action[] {
  // Its steps are settled instead, as long as a retry can continue it.
  if (record.progress?.unfinished && !record.progress.resumable) return ["happened"];
  if (!record.awaits_outcome) return [];
  return record.has_resolver ? ["happened", "did-not-happen", "ask"] : ["happened", "did-not-happen"];
}

/** Viewers get no buttons. The server checks the role too. */
export function ActionButtons({ record, actions }: { record: StoredRecord; actions: Action[] }) {
  const { session, startAction } = useShell();
  if (session.role !== "operator" || record.archived) return null;
  return (
    <div class="controls">
      {actions.map((action) => (
        <button
          key={action}
          class={action === "purge" ? "danger" : undefined}
          onClick={() => startAction(action, record)}
        >
          {t.actions.buttons[action]}
        </button>
      ))}
    </div>
  );
}
