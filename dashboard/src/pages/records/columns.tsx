import type { StoredRecord } from "../../api/types";
import { StatusBadge } from "../../components/Badge";
import { RecordLink } from "../../components/RecordLink";
import { RequestSummary, shownKey } from "../../components/RequestSummary";
import type { Column } from "../../components/Table";
import { Caller, Text, Timestamp } from "../../components/Text";
import { t } from "../../i18n";

/** The first columns of every list: whose request it was, and what it was about. */
export const requestColumns = (): Column<StoredRecord>[] => [
  {
    title: t.fields.key,
    kind: "main",
    cell: (record) => (
      <>
        <RecordLink id={record.id} recordKey={shownKey(record)} />
        <small class="clamp">
          <Text value={record.operation} /> ·{" "}
          {record.key === null ? t.common.digestOnly : <Caller value={record.caller} />}
        </small>
      </>
    ),
  },
  { title: t.fields.request, narrow: "bare", cell: (record) => <RequestSummary record={record} /> },
];

export const recordColumns = (): Column<StoredRecord>[] => [
  ...requestColumns(),
  { title: t.fields.status, kind: "fit", narrow: "bare", cell: (record) => <StatusBadge record={record} /> },
  { title: t.fields.attempts, kind: "number", narrow: "hidden", cell: (record) => record.attempts },
  { title: t.fields.created, kind: "fit", narrow: "bare", cell: (record) => <Timestamp time={record.created} /> },
];
