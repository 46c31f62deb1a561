import type { ComponentChildren } from "preact";
import type { StoredRecord } from "../../api/types";
import { SelectableRecords } from "../../bulk/SelectableRecords";
import { Card } from "../../components/Layout";
import { RefreshState } from "../../components/RefreshState";
import { Empty, Loaded, Notice } from "../../components/States";
import { type Column, Pager } from "../../components/Table";
import { t } from "../../i18n";
import { count } from "../../lib/format";
import { type Filters, readsEachRecord, useRecordPage } from "./useRecordList";

interface RecordListProps {
  filters: Filters;
  cursor?: string;
  columns: (Column<StoredRecord> | false)[];
  /** Shown if there are no records and no filters. If it is false, an empty list is left out. */
  empty: ComponentChildren;
}

export function RecordList(props: RecordListProps) {
  const { isInvalid, missing } = props.filters;
  if (isInvalid)
    return (
      <Card>
        <Empty icon="warning" tone="warning" title={t.records.invalidField} help={t.records.invalidFieldHelp} />
      </Card>
    );
  return (
    <>
      {missing.map((name) => (
        <Notice tone="warning" title={t.records.notShared(t.records.filters[name])}>
          {t.records.notSharedHelp}
        </Notice>
      ))}
      <Matches {...props} />
    </>
  );
}

function Matches({ filters: { filter, chosen, clear }, cursor, columns, empty }: RecordListProps) {
  const live = !readsEachRecord(filter);
  return (
    <Loaded query={useRecordPage(filter, cursor)}>
      {({ records, next }) =>
        (empty !== false || records.length > 0 || next) && (
          <Card>
            {records.length === 0 && !live && <RefreshState pause="filter" />}
            {records.length > 0 ? (
              <SelectableRecords
                records={records}
                columns={columns}
                filter={next || cursor ? filter : undefined}
                live={live}
              />
            ) : next ? (
              <Empty icon="search" title={t.records.noMatchYet} help={t.records.noMatchYetHelp} />
            ) : chosen || cursor ? (
              <Empty icon="search" title={cursor ? t.records.noMoreMatches : t.records.noMatch}>
                <button onClick={clear}>{t.common.clearFilters}</button>
              </Empty>
            ) : (
              empty
            )}
            <Pager cursor={cursor} next={next}>
              {next && records.length > 0 && t.records.more(count(records.length))}
            </Pager>
          </Card>
        )
      }
    </Loaded>
  );
}
