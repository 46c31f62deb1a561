import { ActionButtons, settleActions } from "../actions/ActionButtons";
import type { RecordFilter, StoredRecord } from "../api/types";
import { meaningOf, StatusBadge } from "../components/Badge";
import { Card } from "../components/Layout";
import { effectsOf } from "../components/RequestSummary";
import { Table } from "../components/Table";
import { Ago, Text } from "../components/Text";
import { t } from "../i18n";
import { href } from "../lib/route";
import { requestColumns } from "./records/columns";
import { useRecordPage } from "./records/useRecordList";

export interface OpenRequests {
  kind: "standing" | "unfinished";
  operation?: string;
  records: StoredRecord[];
  hasMore: boolean;
}

/** Leaves out a request with an unknown step, because that step is listed for it. */
export function useOpenRequests(kind: OpenRequests["kind"], filter?: RecordFilter): OpenRequests[] {
  const { data } = useRecordPage({ ...filter, [kind]: "true", order: "oldest" });
  const records = data?.records.filter(({ progress }) => !progress?.steps.some((step) => step.awaits_outcome)) ?? [];
  const hasMore = Boolean(data?.next);
  return records.length > 0 || hasMore ? [{ kind, operation: filter?.operation, records, hasMore }] : [];
}

function State({ record }: { record: StoredRecord }) {
  return (
    <>
      <StatusBadge record={record} /> <Text value={effectsOf(record)} mono />
      <small>
        <Ago time={record.created} /> · {meaningOf(record)}
      </small>
    </>
  );
}

/** The requests with steps that have done only a part of their work. */
export function OpenRequestList({ kind, operation, records, hasMore }: OpenRequests) {
  return (
    <Card
      title={(kind === "standing" ? t.standing : t.steps).list}
      about={hasMore && <a href={href("records", { operation, [kind]: "true" })}>{t.overview.showThem}</a>}
    >
      <Table
        rows={records}
        rowKey={({ id }) => id}
        columns={[
          ...requestColumns(),
          { title: t.steps.effects, narrow: "bare", cell: (record) => <State record={record} /> },
          { title: "", kind: "actions", cell: (row) => <ActionButtons record={row} actions={settleActions(row)} /> },
        ]}
      />
    </Card>
  );
}
