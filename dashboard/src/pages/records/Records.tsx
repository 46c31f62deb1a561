import { useLayoutEffect, useState } from "preact/hooks";
import type { Parameters } from "../../api/client";
import { FileButton } from "../../bulk/FileButton";
import { Icon } from "../../components/Icon";
import { PageHeader } from "../../components/Layout";
import { Empty, Notice } from "../../components/States";
import { t } from "../../i18n";
import { useShell } from "../../lib/context";
import { href } from "../../lib/route";
import { recordColumns } from "./columns";
import { ExportRecords } from "./ExportRecords";
import { RecordFilters } from "./RecordFilters";
import { RecordList } from "./RecordList";
import { SearchResults, SharedResults } from "./SearchResults";
import { useFilters } from "./useRecordList";
import { foundParameter, useSearch } from "./useSearch";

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

export function Records({ query }: { query: Parameters }) {
  const { status, operation, from, to, order, archive, unfinished, standing, response_status, cursor, found } = query;
  const filters = useFilters("records", {
    status,
    operation,
    from,
    to,
    order,
    archive,
    unfinished,
    standing,
    response_status,
  });
  const { search, start, scanRest, stop } = useSearch(Boolean(found));
  const own = search && foundParameter(search) === found ? search : undefined;
  return (
    <>
      <PageHeader {...t.pages.records}>
        {!found && (
          <>
            {response_status && <FileButton verb="settle" label={t.bulk.settleFromFile} filter={filters.chosen} />}
            <FileButton verb="purge" label={t.bulk.purgeFromFile} filter={filters.chosen} />
            <ExportRecords name="nebis-records.csv" filter={filters.filter} />
          </>
        )}
      </PageHeader>
      {useShell().session.role !== "operator" && <Notice tone="neutral">{t.actions.viewer}</Notice>}
      <SearchBox searched={own?.text ?? ""} onSearch={start} />
      {own ? (
        <SearchResults search={own} scanRest={scanRest} stop={stop} />
      ) : found ? (
        <SharedResults ids={found} />
      ) : (
        <>
          <RecordFilters query={query} filters={filters} />
          <RecordList
            filters={filters}
            cursor={cursor}
            columns={recordColumns()}
            empty={<Empty icon="records" title={t.records.empty} help={t.records.emptyHelp} />}
          />
        </>
      )}
    </>
  );
}
