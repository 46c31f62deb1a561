import { ActionButtons, settleActions } from "../actions/ActionButtons";
import { type Parameters, withQuery } from "../api/client";
import type { Cause, RecordPage, StoredRecord } from "../api/types";
import { useQuery } from "../api/useQuery";
import { OperationFilter } from "../components/Filters";
import { Card, PageHeader } from "../components/Layout";
import { RecordLink } from "../components/RecordLink";
import { Empty, Loaded, Notice } from "../components/States";
import { Pager, Table } from "../components/Table";
import { Ago, Caller, Text } from "../components/Text";
import { t } from "../i18n";
import { useShell } from "../lib/context";

function Why({ cause }: { cause: Cause | null }) {
  const clues = cause
    ? [`${cause.method} ${cause.path}`.trim(), cause.kind === "exception" && cause.exception_type, cause.detail]
    : [];
  return (
    <>
      {t.causes[cause?.kind ?? "unrecorded"]}
      <small class="clamp">
        <Text value={clues.filter(Boolean).join(" · ")} />
      </small>
    </>
  );
}

function UnknownTable({ records, mayAct }: { records: StoredRecord[]; mayAct: boolean }) {
  return (
    <Table
      rows={records}
      rowKey={(record) => record.id}
      columns={[
        {
          title: t.fields.key,
          kind: "main",
          cell: (record) => (
            <>
              <RecordLink id={record.id} recordKey={record.key} />
              <small class="clamp">
                <Text value={record.operation} /> ·{" "}
                {record.key === null ? t.common.digestOnly : <Caller value={record.caller} />}
              </small>
            </>
          ),
        },
        { title: t.unknown.why, narrow: "bare", cell: (record) => <Why cause={record.cause} /> },
        { title: t.fields.created, kind: "fit", narrow: "bare", cell: (record) => <Ago time={record.created} /> },
        mayAct && {
          title: t.unknown.decision,
          kind: "actions",
          cell: (record) => <ActionButtons record={record} actions={settleActions(record)} />,
        },
      ]}
    />
  );
}

export function Unknown({ query: { operation, cursor } }: { query: Parameters }) {
  const mayAct = useShell().session.role === "operator";
  const page = useQuery<RecordPage>(withQuery("records", { status: "unknown", order: "oldest", operation, cursor }));
  return (
    <>
      <PageHeader {...t.pages.unknown}>
        <OperationFilter value={operation} />
      </PageHeader>
      {!mayAct && <Notice tone="neutral">{t.actions.viewer}</Notice>}
      <Loaded query={page}>
        {({ records, next }) => (
          <Card>
            {records.length > 0 ? (
              <UnknownTable records={records} mayAct={mayAct} />
            ) : operation || cursor ? (
              <Empty icon="search" title={t.records.noMatch} />
            ) : (
              <Empty icon="check" tone="good" title={t.unknown.empty} help={t.unknown.emptyHelp} />
            )}
            <Pager cursor={cursor} next={next} />
          </Card>
        )}
      </Loaded>
    </>
  );
}
