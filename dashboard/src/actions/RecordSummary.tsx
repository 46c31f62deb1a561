import type { StoredRecord } from "../api/types";
import { StatusBadge } from "../components/Badge";
import { effectsOf, RequestSummary, shownKey } from "../components/RequestSummary";
import { Notice } from "../components/States";
import { Caller, Text } from "../components/Text";
import { t } from "../i18n";

/** Says which record a dialog is about. */
export function RecordSummary({ record }: { record: StoredRecord }) {
  return (
    <div class="record-summary">
      <div>
        <strong class="clamp">
          <Text value={shownKey(record) ?? record.id} mono />
        </strong>
        <small>
          <Text value={record.operation} /> ·{" "}
          {record.key === null ? (
            t.common.digestOnly
          ) : (
            <>
              <Caller value={record.caller} /> · <Text value={record.id} mono />
            </>
          )}
        </small>
        <RequestSummary record={record} />
      </div>
      <StatusBadge record={record} />
    </div>
  );
}

/** Names the steps whose effects remain if this request ends now. */
export function EffectsThatStay({ record }: { record: StoredRecord }) {
  if (!record.progress?.unfinished || !effectsOf(record)) return null;
  return (
    <Notice tone="warning" title={t.steps.effects}>
      <Text value={effectsOf(record)} mono />
      <p>{t.steps.effectsStay}</p>
    </Notice>
  );
}
