import type { RecordFilter, StoredRecord } from "../../api/types";
import { storesError } from "../../components/Badge";
import { ExportButton } from "../../components/ExportButton";
import { downloadCsv } from "../../lib/csv";
import { listRecords } from "./useRecordList";

const members = [
  "id",
  "operation",
  "status",
  "key",
  "caller",
  "tenant",
  "attempts",
  "created",
  "updated",
  "version",
  "response_status",
  "method",
  "path",
  "request_id",
] as const;

const cell = (record: StoredRecord, member: (typeof members)[number]) =>
  member === "status" && storesError(record) ? "stored-error" : record[member];

/** Each business field gets a column. The prefix keeps a field such as `id` apart from the record's own member. */
function save(name: string, records: StoredRecord[]) {
  const fieldsOf = ({ fields, parent }: StoredRecord) => [
    ...(parent ? [["request_key", parent.key] as const] : []),
    ...Object.entries(fields).map(([field, value]) => [`fields.${field}`, value] as const),
  ];
  const fieldColumns = new Set(records.flatMap(fieldsOf).map(([column]) => column));
  const rows = records.map((record) =>
    Object.fromEntries([...members.map((member) => [member, cell(record, member)] as const), ...fieldsOf(record)]),
  );
  downloadCsv<string>(name, [...members, ...fieldColumns], rows);
}

export function ExportRecords({ name, filter }: { name: string; filter: RecordFilter }) {
  return (
    <ExportButton
      load={(cursor: string | undefined, limit: number) => listRecords(filter, cursor, limit)}
      rowsOf={(page) => page.records}
      save={(records) => save(name, records)}
    />
  );
}
