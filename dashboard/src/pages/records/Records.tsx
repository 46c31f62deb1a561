import { useLayoutEffect, useState } from "preact/hooks";
import { type Parameters, withQuery } from "../../api/client";
import type { RecordPage } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import { ExportButton } from "../../components/ExportButton";
import { Icon } from "../../components/Icon";
import { Card, PageHeader } from "../../components/Layout";
import { Empty, Loaded } from "../../components/States";
import { Pager } from "../../components/Table";
import { t } from "../../i18n";
import { downloadCsv } from "../../lib/csv";
import { href } from "../../lib/route";
import { RecordFilters } from "./RecordFilters";
import { RecordTable } from "./RecordTable";
import { SearchResults, SharedResults } from "./SearchResults";
import { foundParameter, useSearch } from "./useSearch";

const exported = ["id", "operation", "status", "key", "caller", "tenant", "attempts", "created", "updated"] as const;

function SearchBox({ searched, onSearch }: { searched: string; onSearch: (text: string) => void }) {
  const [text, setText] = useState(searched);
  useLayoutEffect(() => setText(searched), [searched]);
  return (
    <form
      class="search"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        if (text.trim()) onSearch(text);
        else location.hash = href("records");
      }}
    >
      <Icon name="search" />
      <input
        id="search"
        type="search"
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
        placeholder={t.records.searchHint}
        aria-label={t.records.searchHint}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
      />
      <button class="primary">{t.records.search}</button>
    </form>
  );
}

function RecordList({ filters, cursor }: { filters: Parameters; cursor?: string }) {
  const page = useQuery<RecordPage>(withQuery("records", { ...filters, cursor }));
  const filtered = Boolean(cursor) || Object.values(filters).some(Boolean);
  return (
    <>
      <RecordFilters query={filters} />
      <Loaded query={page}>
        {({ records, next }) => (
          <Card>
            {records.length > 0 ? (
              <RecordTable records={records} />
            ) : filtered ? (
              <Empty icon="search" title={t.records.noMatch}>
                <a class="button" href={href("records")}>
                  {t.common.clearFilters}
                </a>
              </Empty>
            ) : (
              <Empty icon="records" title={t.records.empty} help={t.records.emptyHelp} />
            )}
            <Pager cursor={cursor} next={next} />
          </Card>
        )}
      </Loaded>
    </>
  );
}

export function Records({ query }: { query: Parameters }) {
  const { status, operation, from, to, order, archive, cursor, found } = query;
  const filters = { status, operation, from, to, order, archive };
  const { search, start, scanRest, stop } = useSearch(Boolean(found));
  const own = search && foundParameter(search) === found ? search : undefined;
  return (
    <>
      <PageHeader {...t.pages.records}>
        {!found && (
          <ExportButton
            path="records"
            filters={filters}
            rowsOf={(page: RecordPage) => page.records}
            save={(rows) => downloadCsv("nebis-records.csv", exported, rows)}
          />
        )}
      </PageHeader>
      <SearchBox searched={own?.text ?? ""} onSearch={start} />
      {own ? (
        <SearchResults search={own} scanRest={scanRest} stop={stop} />
      ) : found ? (
        <SharedResults ids={found} />
      ) : (
        <RecordList filters={filters} cursor={cursor} />
      )}
    </>
  );
}
