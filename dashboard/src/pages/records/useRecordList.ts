import { type Parameters, post } from "../../api/client";
import type { RecordFilter, RecordPage } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import { fieldPattern } from "../../components/Filters";
import { isListPaused } from "../../components/RefreshState";
import { href, setFilters, useRoute } from "../../lib/route";

/** The filters that may hold a key or personal data. The address has only their names, and their values stay here. */
export const privateNames = ["contains", "field", "caller"] as const;
type PrivateFilters = Partial<Record<(typeof privateNames)[number], string>>;

const pageSize = 50;
const maxRequestsPerPage = 3;

/** By page, for the way back from a record. */
const remembered = new Map<string, PrivateFilters>();

function fieldFilter(text?: string) {
  if (!text) return undefined;
  const [name = "", ...value] = text.split("=");
  return { [name.trim()]: value.join("=").trim() };
}

export const listRecords = (filter: RecordFilter, cursor: string | undefined, limit: number) =>
  post<RecordPage>("records/list", { ...filter, cursor, limit });

/** A filter without an index returns short pages, so this joins several. */
async function loadPage(request: string): Promise<RecordPage> {
  const { filter, cursor } = JSON.parse(request) as { filter: RecordFilter; cursor?: string };
  let page = await listRecords(filter, cursor, pageSize);
  for (let sent = 1; page.next && page.records.length < pageSize && sent < maxRequestsPerPage; sent++) {
    const more = await listRecords(filter, page.next, pageSize - page.records.length);
    page = { records: [...page.records, ...more.records], next: more.next };
  }
  return page;
}

/** The filters of the page at `path`: those in its address, the private ones, and those that it always has. */
export function useFilters(path: string, address: Parameters, fixed: RecordFilter = {}) {
  const inAddress = useRoute().query.private?.split(",");
  const named = privateNames.filter((name) => inAddress?.includes(name));
  const typed: PrivateFilters = Object.fromEntries(named.map((name) => [name, remembered.get(path)?.[name]]));
  const all = { ...address, contains: typed.contains, caller: typed.caller, fields: fieldFilter(typed.field) };
  const given = Object.entries(all).filter(([, value]) => value);
  const chosen: RecordFilter | undefined = given.length > 0 ? Object.fromEntries(given) : undefined;
  return {
    filter: { ...chosen, ...fixed },
    chosen,
    typed,
    isInvalid: Boolean(typed.field) && !new RegExp(`^${fieldPattern}$`).test(typed.field ?? ""),
    missing: named.filter((name) => !typed[name]),
    change: (changes: PrivateFilters) => {
      const filters = { ...typed, ...changes };
      remembered.set(path, filters);
      setFilters({ private: privateNames.filter((name) => filters[name]).join() });
    },
    clear: () => void (location.hash = href(path)),
  };
}

/** The attributes of a link to a caller's records. */
export const callerLink = (caller: string, operation: string) => ({
  href: href("records", { operation, private: "caller" }),
  onClick: () => void remembered.set("records", { caller }),
});

export type Filters = ReturnType<typeof useFilters>;

export const readsEachRecord = (filter: RecordFilter) =>
  Boolean(filter.contains ?? filter.caller ?? filter.fields ?? filter.response_status);

/** A filter without an index reads many records, so its list does not refresh by itself. */
export function useRecordPage(filter: RecordFilter, cursor?: string) {
  return useQuery(JSON.stringify({ filter, cursor }), !readsEachRecord(filter), loadPage, isListPaused);
}
