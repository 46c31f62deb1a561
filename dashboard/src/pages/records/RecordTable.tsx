import type { StoredRecord } from "../../api/types";
import { StatusBadge } from "../../components/Badge";
import { RecordLink } from "../../components/RecordLink";
import { Table } from "../../components/Table";
import { Caller, Text, Timestamp } from "../../components/Text";
import { t } from "../../i18n";

export function RecordTable({ records }: { records: StoredRecord[] }) {
  return (
    <Table
      rows={records}
      rowKey={(record) => `${record.id} ${record.version}`}
      columns={[
        { title: t.fields.key, kind: "main", cell: (record) => <RecordLink id={record.id} recordKey={record.key} /> },
        {
          title: t.fields.status,
          kind: "fit",
          narrow: "bare",
          cell: (record) => <StatusBadge status={record.status} />,
        },
        { title: t.fields.operation, narrow: "bare", cell: (record) => <Text value={record.operation} /> },
        {
          title: t.fields.caller,
          narrow: "bare",
          cell: (record) => (
            <span class="clamp">
              <Caller value={record.caller} />
            </span>
          ),
        },
        { title: t.fields.attempts, kind: "number", narrow: "hidden", cell: (record) => record.attempts },
        { title: t.fields.created, kind: "fit", narrow: "bare", cell: (record) => <Timestamp time={record.created} /> },
      ]}
    />
  );
}
