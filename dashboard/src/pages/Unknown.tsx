import { ActionButtons, settleActions } from "../actions/ActionButtons";
import type { Parameters } from "../api/client";
import type { StoredRecord } from "../api/types";
import { FileButton } from "../bulk/FileButton";
import { OperationFilter } from "../components/Filters";
import { PageHeader } from "../components/Layout";
import { Empty, Notice } from "../components/States";
import { Ago, Text } from "../components/Text";
import { t, translated } from "../i18n";
import { useShell } from "../lib/context";
import { OpenRequestList, useOpenRequests } from "./OpenRequests";
import { requestColumns } from "./records/columns";
import { ExportRecords } from "./records/ExportRecords";
import { TextFilters, TimeFilter } from "./records/RecordFilters";
import { RecordList } from "./records/RecordList";
import { useFilters } from "./records/useRecordList";

function Why({ record: { cause, created } }: { record: StoredRecord }) {
  const clues = [cause?.kind === "exception" && cause.exception_type, translated(cause?.detail ?? "")].filter(Boolean);
  return (
    <>
      {t.causes[cause?.kind ?? "unrecorded"]}
      <small class="clamp">
        <Ago time={created} />
        <Text value={["", ...clues].join(" · ")} />
      </small>
    </>
  );
}

export function Unknown({ query: { operation, from, to, cursor } }: { query: Parameters }) {
  const mayAct = useShell().session.role === "operator";
  const filters = useFilters(
    "unknown",
    { operation, from, to },
    { status: "unknown,processing", unsettled: "true", order: "oldest" },
  );
  const open = [...useOpenRequests("standing", filters.chosen), ...useOpenRequests("unfinished", filters.chosen)];
  return (
    <>
      <PageHeader {...t.pages.unknown}>
        <FileButton verb="settle" label={t.bulk.settleFromFile} filter={filters.chosen} />
        <ExportRecords name="nebis-unknown.csv" filter={filters.filter} />
      </PageHeader>
      {!mayAct && <Notice tone="neutral">{t.actions.viewer}</Notice>}
      <div class="controls">
        <TextFilters filters={filters} />
        <OperationFilter value={operation} />
        <TimeFilter from={from} to={to} />
      </div>
      <RecordList
        filters={filters}
        cursor={cursor}
        columns={[
          ...requestColumns(),
          { title: t.unknown.why, narrow: "bare", cell: (record) => <Why record={record} /> },
          mayAct && {
            title: t.unknown.decision,
            kind: "actions",
            cell: (record) => <ActionButtons record={record} actions={settleActions(record)} />,
          },
        ]}
        empty={
          open.length === 0 && <Empty icon="check" tone="good" title={t.unknown.empty} help={t.unknown.emptyHelp} />
        }
      />
      {open.map((list) => (
        <OpenRequestList key={list.kind} {...list} />
      ))}
    </>
  );
}
