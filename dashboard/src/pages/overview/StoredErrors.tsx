import { withQuery } from "../../api/client";
import type { RecordCount } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import type { Range } from "../../components/Filters";
import { Notice } from "../../components/States";
import { t } from "../../i18n";
import { partialCount } from "../../lib/format";
import { href } from "../../lib/route";

/** Counting reads records one by one, so it is repeated only once a minute. */
export function StoredErrors({ range, operation }: { range: Range; operation?: string }) {
  const filter = { operation, from: range, response_status: "5xx" };
  const { data } = useQuery<RecordCount>(withQuery("record-count", filter), 60);
  if (!data?.records) return null;
  return (
    <Notice tone="warning" title={t.overview.storedErrors(partialCount(data))}>
      {t.overview.storedErrorsHelp} <a href={href("records", filter)}>{t.overview.showThem}</a>
    </Notice>
  );
}
