import { type Action, outcomes, type Progress, type StoredRecord } from "../api/types";
import { t } from "../i18n";
import { useShell } from "../lib/context";

function requestActions({ has_difference }: Progress, hasCallback: boolean): Action[] {
  // "Did not happen" would run its finished steps again.
  const actions: Action[] = ["happened", "refused"];
  if (hasCallback) actions.push("ask");
  if (has_difference) actions.push("accept-difference");
  return actions;
}

/** An earlier decision gave the record a value or a response, which can be replaced. */
export const isCorrectable = (record: StoredRecord) =>
  (record.correctable && !record.has_server_error) || Boolean(record.parent?.correctable);

export function settleActions(record: StoredRecord): Action[] {
  if (record.standing?.open) return ["acknowledge"];
  if (record.progress?.unfinished) return requestActions(record.progress, record.has_resolver);
  if (isCorrectable(record)) return [record.status === "rejected" ? "refused" : "happened"];
  if (record.has_server_error) return ["happened", record.progress ? "refused" : "did-not-happen"];
  if (!record.awaits_outcome) return [];
  return record.has_resolver ? [...outcomes, "ask"] : [...outcomes];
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
          class={action === "purge" || action === "accept-difference" ? "danger" : undefined}
          onClick={() => startAction(action, record)}
        >
          {isCorrectable(record) && action !== "purge" ? t.steps.correct : t.actions.buttons[action]}
        </button>
      ))}
    </div>
  );
}
