import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError, post } from "../api/client";
import { type Action, type ActionResult, type Outcome, outcomes, type StoredRecord } from "../api/types";
import { refreshAll } from "../api/useQuery";
import { Dialog } from "../components/Dialog";
import { ActionError, explain, Notice } from "../components/States";
import { Text } from "../components/Text";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { duration } from "../lib/format";
import { isCorrectable } from "./ActionButtons";
import {
  Choice,
  emptyResponse,
  outcomeOptions,
  ReasonField,
  type ResponseDraft,
  ResponseFields,
  RowsField,
  takesResponse,
} from "./Fields";
import { EffectsThatStay, RecordSummary } from "./RecordSummary";
import { StaleReport, staleVerdict } from "./StaleReport";

const needsRows = (action: Action, record: StoredRecord) => action === "happened" && record.rows_missing;

/** True if the action changes parts of a stored response, and not the outcome. */
const correctsResponse = (action: Action, record: StoredRecord) =>
  isCorrectable(record) && { success: "happened", rejected: "refused" }[record.status as string] === action;

/** `draft` is null to remove the stored response. */
function send(
  action: Action,
  record: StoredRecord,
  reason: string,
  draft: ResponseDraft | null,
): Promise<ActionResult> {
  const path = `records/${record.id}`;
  const common = { version: record.version, reason };
  if (action === "acknowledge") return post(`${path}/acknowledge`, common);
  if (action === "ask") return post(`${path}/ask`, common);
  if (action === "accept-difference") return post(`${path}/accept`, common);
  if (action === "purge") return post(`${path}/purge`, { ...common, status: record.status });
  const response = !draft
    ? { body: "" }
    : takesResponse(action) && {
        status: draft.status ? Number(draft.status) : undefined,
        body: draft.body || undefined,
        content_type: (action === "happened" && draft.contentType.trim()) || undefined,
        exception_type: (action === "refused" && draft.exceptionType.trim()) || undefined,
      };
  const corrects = record.has_server_error || isCorrectable(record) ? record.status : undefined;
  // The form cannot be sent before the operator has confirmed the rows.
  const rows_repaired = needsRows(action, record) || undefined;
  return post(`${path}/settle`, { ...common, outcome: action, corrects, rows_repaired, ...response });
}

const isOutcome = (action: Action): action is Outcome => outcomes.some((outcome) => outcome === action);

function consequenceOfOutcome(outcome: Outcome, record: StoredRecord): string {
  const method = outcome === "happened" && record.return_value;
  const follows = !method ? t.actions.follows[outcome] : method.void ? t.actions.followsVoid : t.actions.followsValue;
  return [record.progress && t.steps.endsRequest, follows, t.actions.final].filter(Boolean).join(" ");
}

function consequence(action: Action, record: StoredRecord): string {
  const { parent, progress } = record;
  if (parent && action === "happened" && record.return_value?.void) return t.steps.followsVoid;
  if (parent && isOutcome(action)) return t.steps.follows[action];
  if (correctsResponse(action, record)) return t.actions.followsCorrection;
  if (isOutcome(action)) return consequenceOfOutcome(action, record);
  if (progress && action === "ask") return t.steps.follows.ask;
  if (progress?.purge_changes_keys && action === "purge") return `${t.actions.follows.purge} ${t.steps.newKeys}`;
  return t.actions.follows[action];
}

function describe(action: Action, record: StoredRecord, { result, cached_for_millis }: ActionResult): string {
  if (record.progress && action === "ask" && result !== "queued") return t.steps.asked[result];
  if (record.parent && isOutcome(action)) return t.steps.settled;
  if (result === "undecided" && record.rows_missing) return t.actions.rows.undecided;
  if (result !== "done") return t.actions[result];
  const cached = cached_for_millis > 0 ? ` ${t.actions.cached(duration(cached_for_millis))}` : "";
  return (correctsResponse(action, record) ? t.actions.corrected : t.actions.done[action]) + cached;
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
  const [responses, setResponses] = useState<Partial<Record<Action, ResponseDraft>>>({});
  const response = responses[action] ?? emptyResponse;
  const [removes, setRemoves] = useState(false);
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
      notify(describe(action, record, await send(action, record, reason.trim(), removes ? null : response)));
      onClose();
    } catch (failure) {
      const error = asApiError(failure);
      if (closed.current) notify(error.problem.code === "stale" ? staleVerdict(error.problem) : explain(error).title);
      setError(error);
    }
    setBusy(false);
    refreshAll();
  }

  if (error?.problem.code === "stale" || error?.problem.code === "record-not-found") {
    return (
      <Dialog title={error.problem.earlier_try === "applied" ? t.stale.appliedTitle : t.stale.title} onClose={onClose}>
        <StaleReport seen={record} problem={error.problem} onClose={onClose} />
      </Dialog>
    );
  }

  const settles = isOutcome(action);
  const keepsOutcome = settles && !record.parent && isCorrectable(record);
  const hasStoredBody = correctsResponse(action, record) && record.response?.tombstone === false;
  const title = keepsOutcome ? t.actions.correctTitle : t.actions.titles[settles ? "settle" : action];
  const risky = action === "purge" || action === "did-not-happen" || action === "accept-difference";
  return (
    <Dialog title={settles && record.parent?.correctable ? t.steps.correctTitle : title} onClose={onClose}>
      <form
        autocomplete="off"
        onSubmit={(event) => {
          event.preventDefault();
          void submit();
        }}
      >
        <RecordSummary record={record} />
        {settles && !keepsOutcome && (
          <Choice<Action>
            name="outcome"
            legend={t.actions.outcome}
            options={outcomeOptions().filter(([outcome]) => !record.progress || outcome !== "did-not-happen")}
            value={action}
            onChange={(outcome) => {
              setAction(outcome);
              setError(undefined);
            }}
          />
        )}
        {action === "accept-difference" && <Text value={record.progress?.stop_reason ?? ""} block />}
        <Notice tone={risky ? "warning" : "info"}>
          {consequence(action, record)}{" "}
          {record.status === "processing" &&
            !record.awaits_outcome &&
            !record.progress?.unfinished &&
            t.actions.stillRunning}
        </Notice>
        {(action === "refused" || action === "purge") && <EffectsThatStay record={record} />}
        {needsRows(action, record) && <RowsField />}
        {takesResponse(action) && !removes && (
          <ResponseFields
            value={response}
            refusal={action === "refused"}
            step={record.parent !== null}
            method={record.return_value}
            storedStatus={hasStoredBody ? record.response?.status : undefined}
            onChange={(draft) => setResponses({ ...responses, [action]: draft })}
          />
        )}
        {hasStoredBody && keepsOutcome && action === "happened" && !record.return_value?.void && (
          <label class="inline-field">
            <input type="checkbox" name="removesResponse" checked={removes} onChange={() => setRemoves(!removes)} />
            {t.actions.remove}
          </label>
        )}
        <ReasonField value={reason} onChange={setReason} />
        {error && <ActionError error={error} />}
        <footer class="controls">
          <button type="button" onClick={onClose}>
            {t.common.cancel}
          </button>
          <button type="submit" class={risky ? "primary danger" : "primary"} aria-disabled={busy}>
            {keepsOutcome ? t.steps.correct : t.actions.confirm[action]}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
