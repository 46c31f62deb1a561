import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Verb } from "../api/bulk";
import type { RecordFilter, StoredRecord } from "../api/types";
import { RefreshState } from "../components/RefreshState";
import { type Column, Table } from "../components/Table";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { count } from "../lib/format";

/** A record that changes gets another row key, and so leaves the selection. */
const rowKey = ({ id, version, status }: StoredRecord) => `${id} ${version} ${status}`;

interface SelectableProps {
  records: StoredRecord[];
  columns: (Column<StoredRecord> | false)[];
  /** The filter of the list, if it may match more than `records`. */
  filter?: RecordFilter;
  /** Whether the list would refresh by itself. Search results have no such state. */
  live?: boolean;
}

/** The list pauses under the mouse, so that a click never meets a row that has just moved there. */
function PausingTable({
  live,
  selecting,
  children,
}: {
  live?: boolean;
  selecting: boolean;
  children: ComponentChildren;
}) {
  const [pointed, setPointed] = useState(false);
  if (live === undefined) return <>{children}</>;
  return (
    <>
      <RefreshState pause={!live ? "filter" : selecting ? "selection" : pointed ? "pointer" : undefined} />
      <div
        onPointerMove={({ pointerType }) => setPointed(pointerType === "mouse")}
        onPointerLeave={() => setPointed(false)}
      >
        {children}
      </div>
    </>
  );
}

/** A table in which an operator can select rows, or all matches, and act on them. */
export function SelectableRecords({ records, columns, filter, live }: SelectableProps) {
  const { session, startBulk } = useShell();
  const [selection, setSelection] = useState<string[] | "all-matches">([]);
  if (session.role !== "operator" || records.some(({ archived }) => archived))
    return (
      <PausingTable live={live} selecting={false}>
        <Table rows={records} rowKey={rowKey} columns={columns} />
      </PausingTable>
    );

  const selected = records.filter((record) => selection === "all-matches" || selection.includes(rowKey(record)));
  const matches = selection === "all-matches" && filter;
  const wholePage = selected.length === records.length;
  // A filter takes stored errors only if it names their status.
  const takesErrors = !matches || Boolean(matches.response_status);
  const canSettle = selected.some((record) => record.awaits_outcome || (takesErrors && record.has_server_error));
  const select = (rows: StoredRecord[]) => setSelection(rows.map(rowKey));
  const start = (verb: Verb) =>
    startBulk({ verb, ...(matches ? { filter: matches } : { records: selected }), onApply: () => select([]) });

  const checkboxes: Column<StoredRecord> = {
    title: t.bulk.select,
    kind: "select",
    heading: (
      <label>
        <input
          type="checkbox"
          aria-label={t.bulk.selectPage}
          checked={wholePage}
          indeterminate={selected.length > 0 && !wholePage}
          onChange={() => select(wholePage ? [] : records)}
        />
      </label>
    ),
    cell: (record) => (
      <label>
        <input
          type="checkbox"
          aria-label={t.bulk.select}
          checked={selected.includes(record)}
          onChange={() => select(records.filter((row) => selected.includes(row) !== (row === record)))}
        />
      </label>
    ),
  };
  return (
    <>
      <PausingTable live={live} selecting={selected.length > 0}>
        <Table rows={records} rowKey={rowKey} columns={[checkboxes, ...columns]} />
      </PausingTable>
      {selected.length > 0 && (
        <div class="selection controls">
          <strong role="status">{matches ? t.bulk.allSelected : t.bulk.selected(count(selected.length))}</strong>
          {!matches && (filter || !wholePage) && (
            <button class="link" onClick={() => (filter ? setSelection("all-matches") : select(records))}>
              {filter ? t.bulk.selectAll : t.bulk.selectPage}
            </button>
          )}
          <button class="link" onClick={() => select([])}>
            {t.bulk.clear}
          </button>
          {canSettle && <button onClick={() => start("settle")}>{t.bulk.verbs.settle}</button>}
          {selected.some((record) => record.has_resolver && (record.awaits_outcome || record.progress?.unfinished)) && (
            <button onClick={() => start("ask")}>{t.actions.buttons.ask}</button>
          )}
          <button class="danger" onClick={() => start("purge")}>
            {t.actions.buttons.purge}
          </button>
        </div>
      )}
    </>
  );
}
