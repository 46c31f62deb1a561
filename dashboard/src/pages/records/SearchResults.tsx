import { asApiError, get } from "../../api/client";
import type { StoredRecord } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import { SelectableRecords } from "../../bulk/SelectableRecords";
import { Card } from "../../components/Layout";
import { Empty, ErrorNotice, Loaded, Loading, Notice } from "../../components/States";
import { t } from "../../i18n";
import { count } from "../../lib/format";
import { href } from "../../lib/route";
import { recordColumns } from "./columns";
import { mostIdsInAddress, type Search } from "./useSearch";

const BackLink = () => <a href={href("records")}>{t.records.clearSearch}</a>;

export function SearchResults({ search, scanRest, stop }: { search: Search; scanRest: () => void; stop: () => void }) {
  const { records, scanned, truncated, running, complete, error } = search;
  return (
    <>
      {error && <ErrorNotice error={error} />}
      {truncated && (
        <Notice tone="warning" title={t.records.truncated(count(records.length))}>
          {t.records.truncatedHelp}
        </Notice>
      )}
      <Card title={running ? t.records.searching : t.records.results} about={<BackLink />}>
        {records.length > 0 ? (
          <SelectableRecords records={records} columns={recordColumns()} />
        ) : running ? (
          <Loading />
        ) : complete ? (
          <Empty icon="search" title={t.records.notFound} help={t.records.notFoundHelp} />
        ) : (
          <Empty icon="search" tone="warning" title={t.records.noMatchYet} help={t.records.unfinishedSearch} />
        )}
        {!complete && (
          <footer class="controls">
            <span class="muted" role="status">
              {!running && t.records.notIndexed} {t.records.scanned(count(scanned))}
            </span>
            <button onClick={running ? stop : scanRest}>{running ? t.records.stop : t.records.scanRest}</button>
          </footer>
        )}
      </Card>
    </>
  );
}

async function loadRecords(list: string): Promise<StoredRecord[]> {
  const records = [];
  for (const id of list.match(/\b[0-9a-f]{16}\b/g)?.slice(0, mostIdsInAddress) ?? []) {
    try {
      records.push(await get<StoredRecord>(`records/${id}`));
    } catch (error) {
      if (asApiError(error).status !== 404) throw error;
    }
  }
  return records;
}

/** The results of an earlier search, from the ids in the address. That does not say what else may match. */
export function SharedResults({ ids }: { ids: string }) {
  return (
    <Loaded query={useQuery(ids, false, loadRecords)}>
      {(records) => (
        <Card title={t.records.results} about={<BackLink />}>
          {records.length > 0 ? (
            <SelectableRecords records={records} columns={recordColumns()} />
          ) : (
            <Empty icon="search" title={t.records.searchAgain} help={t.records.sharedSearch} />
          )}
          {records.length > 0 && (
            <footer class="controls">
              <span class="muted">{t.records.sharedSearch}</span>
            </footer>
          )}
        </Card>
      )}
    </Loaded>
  );
}
