import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { asApiError } from "../api/client";
import { t } from "../i18n";
import { useShell } from "../lib/context";
import { count } from "../lib/format";
import { applyTypedFilters } from "./Filters";
import { Icon } from "./Icon";
import { explain } from "./States";

const mostRows = 10_000;

interface ExportProps<Page, Row> {
  load: (cursor: string | undefined, limit: number) => Promise<Page>;
  rowsOf: (page: Page) => Row[];
  save: (rows: Row[]) => void;
}

/** Reads all pages of a list, up to a limit, and passes their rows to `save`. */
export function ExportButton<Page extends { next: string | null }, Row>(props: ExportProps<Page, Row>) {
  const { notify } = useShell();
  const [progress, setProgress] = useState<number>();
  // A rare match can make an export read the whole table. Leaving the page ends it.
  const left = useRef(false);
  useLayoutEffect(() => () => void (left.current = true), []);

  const latest = useRef(props);
  useLayoutEffect(() => void (latest.current = props));

  async function run() {
    if (!(await applyTypedFilters())) return;
    const { load, rowsOf, save } = latest.current;
    const rows: Row[] = [];
    let cursor: string | undefined;
    try {
      do {
        setProgress(rows.length);
        const page = await load(cursor, Math.min(500, mostRows - rows.length));
        if (left.current) return;
        rows.push(...rowsOf(page));
        cursor = page.next ?? undefined;
      } while (cursor && rows.length < mostRows);
      save(rows);
      notify((cursor ? t.common.exportCut : t.common.exported)(count(rows.length)));
    } catch (error) {
      notify(explain(asApiError(error)).title);
    }
    setProgress(undefined);
  }

  return (
    <button disabled={progress !== undefined} onClick={() => void run()}>
      <Icon name="download" />
      {progress === undefined ? t.common.export : t.common.exporting(count(progress))}
    </button>
  );
}
