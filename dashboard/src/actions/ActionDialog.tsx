import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError, post } from "../api/client";
import type { Action, ActionResult, StoredRecord } from "../api/types";
import { refreshAll } from "../api/useQuery";
import { Dialog } from "../components/Dialog";
import { ErrorNotice, explain, Notice } from "../components/States";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { duration } from "../lib/format";
import {
  Choice,
  emptyResponse,
  outcomeOptions,
  ReasonField,
  type ResponseDraft,
  ResponseFields,
  takesResponse,
} from "./Fields";
import { RecordSummary } from "./RecordSummary";
import { StaleReport } from "./StaleReport";

function send(action: Action, record: StoredRecord, reason: string, draft: ResponseDraft): Promise<ActionResult> {
  const path = `records/${record.id}`;
  const common = { version: record.version, reason };
  if (action === "ask") return post(`${path}/ask`, common);
  if (action === "purge") return post(`${path}/purge`, { ...common, status: record.status });
  const response = takesResponse(action) && {
    status: draft.status ? Number(draft.status) : undefined,
    body: draft.body || undefined,
    content_type: (action === "happened" && draft.contentType.trim()) || undefined,
  };
  return post(`${path}/settle`, { ...common, outcome: action, ...response });
}

function describe(action: Action, { result, cached_for_millis }: ActionResult): string {
  if (result !== "done") return t.actions[result];
  const cached = action === "purge" && cached_for_millis > 0 ? ` ${t.actions.cached(duration(cached_for_millis))}` : "";
  return t.actions.done[action] + cached;
}

interface ActionDialogProps {
  initial: Action;
  /** As the operator saw it. The server refuses the action if the record has changed since. */
  record: StoredRecord;
  onClose: () => void;
}

export function ActionDialog({ initial, record, onClose }: ActionDialogProps) {
  const { notify } = useShell();
  const [action, setAction] = useState(initial);
  const [response, setResponse] = useState(emptyResponse);
  const [reason, setReason] = useState("");
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<ApiError>();
  const closed = useRef(false);
  useLayoutEffect(() => () => void (closed.current = true), []);

  async function submit() {
    if (busy) return;
    setBusy(true);
    setError(undefined);
    try {
      notify(describe(action, await send(action, record, reason.trim(), response)));
      onClose();
    } catch (failure) {
      const error = asApiError(failure);
      if (closed.current) notify(error.problem.code === "stale" ? t.stale.notApplied : explain(error).title);
      setError(error);
    }
    setBusy(false);
    refreshAll();
  }

  if (error?.problem.code === "stale" || error?.problem.code === "record-not-found") {
    return (
      <Dialog title={t.stale.title} onClose={onClose}>
        <StaleReport seen={record} problem={error.problem} onClose={onClose} />
      </Dialog>
    );
  }

  const settles = action !== "ask" && action !== "purge";
  const risky = action === "purge" || action === "did-not-happen";
  const uncertain =
    error && (error.status === 0 || error.status >= 500) && error.problem.code !== "admin-tables-missing";
  return (
    <Dialog title={t.actions.titles[settles ? "settle" : action]} onClose={onClose}>
      <form
        autocomplete="off"
        onSubmit={(event) => {
          event.preventDefault();
          void submit();
        }}
      >
        <RecordSummary record={record} />
        {settles && (
          <Choice<Action>
            name="outcome"
            legend={t.actions.outcome}
            options={outcomeOptions()}
            value={action}
            onChange={setAction}
          />
        )}
        <Notice tone={risky ? "warning" : "info"}>
          {t.actions.follows[action]}{" "}
          {record.status === "processing" && !record.awaits_outcome && t.actions.stillRunning}
        </Notice>
        {takesResponse(action) && (
          <ResponseFields value={response} refusal={action === "refused"} onChange={setResponse} />
        )}
        <ReasonField value={reason} focused={!takesResponse(initial)} onChange={setReason} />
        {error && <ErrorNotice error={error} help={uncertain ? t.actions.uncertain : undefined} />}
        <footer class="controls">
          <button type="button" onClick={onClose}>
            {t.common.cancel}
          </button>
          <button type="submit" class={risky ? "primary danger" : "primary"} aria-disabled={busy}>
            {t.actions.confirm[action]}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
