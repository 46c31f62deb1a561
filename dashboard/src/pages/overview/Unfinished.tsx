import { Notice } from "../../components/States";
import { t } from "../../i18n";
import { useShell } from "../../lib/context";
import { count } from "../../lib/format";
import { href } from "../../lib/route";

export function Unfinished({ operation }: { operation?: string }) {
  const rows = useShell().status.data?.unfinished.filter((row) => !operation || row.operation === operation) ?? [];
  const records = rows.reduce((sum, row) => sum + row.records, 0);
  if (records === 0) return null;
  return (
    <Notice tone="neutral" title={t.steps.count(count(records))}>
      {t.steps.countHelp} <a href={href("records", { operation, unfinished: "true" })}>{t.overview.showThem}</a>
    </Notice>
  );
}
