import { useEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError, post } from "../../api/client";
import type { SearchPage } from "../../api/types";
import { onRefresh } from "../../api/useQuery";
import { href } from "../../lib/route";

// The text of a search may be a key, so it stays in memory. The address gets the ids of the results instead, as
// "found=ID,ID", which survives a reload and can be shared.

export const mostIdsInAddress = 50;
const mostResults = 500;

export interface Search extends SearchPage {
  text: string;
  running: boolean;
  /** It has read all that could match. */
  complete: boolean;
  error?: ApiError;
}

export const foundParameter = ({ records }: Search) =>
  [...new Set(records.map(({ id }) => id))].slice(0, mostIdsInAddress).join() || "none";

/** Outlives the page, for the way back from a record. */
let remembered: Search | undefined;

/** `active` is false while the page shows the list; a search that is still running then stops. */
export function useSearch(active: boolean) {
  const [search, setSearch] = useState(remembered);
  const latestRun = useRef(0);

  function show(state: Search) {
    remembered = { ...state, running: false };
    setSearch(state);
    const address = href("records", { found: foundParameter(state) });
    if (location.hash.includes("found=")) location.replace(address);
    else location.hash = address;
  }

  /**
   * Reads part after part. Unless `toTheEnd`, it stops once it has a match and has read the newest records, which the
   * index may not have yet.
   */
  async function run(from: Search, toTheEnd: boolean) {
    const thisRun = ++latestRun.current;
    let state: Search = { ...from, running: true, error: undefined };
    show(state);
    while (state.running) {
      try {
        const page = await post<SearchPage>("records/search", { text: state.text, cursor: state.next ?? undefined });
        const records = [
          ...state.records,
          ...page.records.filter(
            (record) => !state.records.some(({ id, version }) => id === record.id && version === record.version),
          ),
        ];
        const isEnough = page.truncated || (records.length > 0 && state.next !== null && !toTheEnd);
        const running = page.next !== null && !isEnough && records.length <= mostResults;
        state = {
          ...state,
          records,
          next: page.next,
          scanned: state.scanned + page.scanned,
          truncated: state.truncated || page.truncated,
          running,
          complete: page.next === null,
        };
      } catch (error) {
        state = { ...state, running: false, error: asApiError(error) };
      }
      if (thisRun !== latestRun.current) return;
      show(state);
    }
  }

  useEffect(() => {
    const runs = latestRun;
    return () => {
      if (active) runs.current++;
    };
  }, [active]);

  const start = (text: string) =>
    void run({ text, records: [], next: null, scanned: 0, truncated: false, running: true, complete: false }, false);
  // After an action on the results, they are out of date.
  useEffect(() =>
    onRefresh(() => {
      if (search && location.hash === href("records", { found: foundParameter(search) })) start(search.text);
    }),
  );

  return {
    search,
    start,
    scanRest: () => search && void run(search, true),
    stop: () => {
      latestRun.current++;
      setSearch(remembered);
    },
  };
}
