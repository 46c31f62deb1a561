import type { StoredRecord } from "../api/types";
import { StatusBadge } from "../components/Badge";
import { Caller, Key, Text } from "../components/Text";

/** Says which record a dialog is about. */
export function RecordSummary({ record }: { record: StoredRecord }) {
  return (
    <div class="record-summary">
      <div>
        <strong class="clamp">
          <Key value={record.key} />
        </strong>
        <small>
          <Text value={record.operation} /> · <Caller value={record.caller} /> · <Text value={record.id} mono />
        </small>
      </div>
      <StatusBadge status={record.status} />
    </div>
  );
}
