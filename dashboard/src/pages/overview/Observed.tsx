import type { Stats } from "../../api/types";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Text } from "../../components/Text";
import { t } from "../../i18n";
import { count } from "../../lib/format";

export function Observed({ rows }: { rows: Stats["observed"] }) {
  const words: Record<string, string | undefined> = t.overview.would;
  return (
    <Card title={t.overview.observed}>
      <p class="card-body muted">{t.overview.observedHelp}</p>
      <Table
        rows={rows}
        rowKey={(row) => `${row.operation} ${row.would}`}
        columns={[
          { title: t.fields.operation, kind: "main", cell: (row) => <Text value={row.operation} /> },
          { title: t.overview.wouldTitle, cell: (row) => words[row.would] ?? row.would },
          { title: t.fields.requests, kind: "number", cell: (row) => count(row.requests) },
        ]}
      />
    </Card>
  );
}
