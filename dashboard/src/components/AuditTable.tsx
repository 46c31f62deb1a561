import type { AuditEntry } from "../api/types";
import { t } from "../i18n";
import { Badge, type Tone } from "./Badge";
import { RecordLink } from "./RecordLink";
import { Table } from "./Table";
import { Text, Timestamp } from "./Text";

const tones: Record<AuditEntry["result"], Tone> = {
  started: "info",
  done: "good",
  stale: "neutral",
  failed: "bad",
  uncertain: "warning",
};

export function AuditTable({ entries, withRecord }: { entries: AuditEntry[]; withRecord: boolean }) {
  return (
    <Table
      rows={entries}
      rowKey={(entry) => entry.id}
      columns={[
        {
          title: t.audit.action,
          kind: "main",
          cell: (entry) => (
            <>
              <strong>{t.audit.actions[entry.action]}</strong>
              <small>
                <Timestamp time={entry.time} />
              </small>
            </>
          ),
        },
        withRecord && {
          title: t.fields.id,
          kind: "fit",
          cell: (entry) => (
            <>
              {entry.record_id && <RecordLink id={entry.record_id} />}
              <small>
                <Text value={entry.operation} />
              </small>
            </>
          ),
        },
        {
          title: t.audit.actor,
          cell: (entry) => (
            <>
              <Text value={entry.actor} />
              <small>
                <Text value={entry.source} />
              </small>
            </>
          ),
        },
        {
          title: t.audit.reason,
          cell: (entry) => (
            <>
              <Text value={entry.reason} block />
              <small>
                <Text value={entry.detail} />
              </small>
            </>
          ),
        },
        {
          title: t.audit.result,
          narrow: "bare",
          kind: "fit",
          cell: (entry) => <Badge tone={tones[entry.result]}>{t.audit.results[entry.result]}</Badge>,
        },
      ]}
    />
  );
}
