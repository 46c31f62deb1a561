import { type Parameters, withQuery } from "../../api/client";
import type { Counts, Stats } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import { Figures } from "../../components/Figures";
import { asRange, OperationFilter, RangeFilter } from "../../components/Filters";
import { Card, PageHeader } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Text } from "../../components/Text";
import { t } from "../../i18n";
import { useShell } from "../../lib/context";
import { count, limitedCount, percent } from "../../lib/format";
import { changedHref, href } from "../../lib/route";
import { AnswersChart, RateChart } from "./Charts";
import { Anomalies, Stores } from "./Health";
import { Observed } from "./Observed";
import { StoredErrors } from "./StoredErrors";
import { Tiles } from "./Tiles";

type OperationRow = Partial<Counts> & { operation: string };

/** A killed instance has not reported its last requests, so an operation can have records to settle but no figures. */
function ByOperation({ stats, operation }: { stats: Stats; operation?: string }) {
  const status = useShell().status.data;
  const answers = ["replays", "in_progress", "mismatches", "unknown"] as const;
  const problems = status?.problems.filter((row) => !operation || row.operation === operation);
  const toSettle = new Map(problems?.map((row) => [row.operation, row.records]));
  const rows: OperationRow[] = [
    ...stats.operations,
    ...[...toSettle.keys()]
      .filter((name) => !stats.operations.some((row) => row.operation === name))
      .map((name) => ({ operation: name })),
  ];
  if (stats.totals.requests === 0 && toSettle.size === 0) return null;
  return (
    <Card title={t.pages.operations.title}>
      <Table
        rows={rows}
        rowKey={(row) => row.operation}
        columns={[
          {
            title: t.fields.operation,
            kind: "main",
            cell: ({ operation }) => (
              <a class="row-link" href={changedHref({ operation })}>
                <Text value={operation} />
              </a>
            ),
          },
          toSettle.size > 0 && {
            title: t.overview.toSettle,
            kind: "number",
            cell: ({ operation }) =>
              toSettle.has(operation) ? (
                <a class="to-settle" href={href("unknown", { operation })}>
                  <strong>{limitedCount(toSettle.get(operation) ?? 0, status?.count_limit ?? Infinity)}</strong>
                </a>
              ) : (
                <span class="muted">0</span>
              ),
          },
          { title: t.fields.requests, kind: "number", cell: (row) => count(row.requests ?? 0) },
          ...answers.map((answer) => ({
            title: t.answers[answer],
            kind: "number" as const,
            cell: (row: OperationRow) => (
              <span class={row[answer] ? undefined : "muted"}>{count(row[answer] ?? 0)}</span>
            ),
          })),
          { title: t.fields.duplicateRate, kind: "number", cell: (row) => percent(row.duplicate_rate ?? 0) },
        ]}
      />
    </Card>
  );
}

export function Overview({ query }: { query: Parameters }) {
  const { operation } = query;
  const range = asRange(query.range) ?? "1h";
  const figures = useQuery<Stats>(withQuery("stats", { range, operation }));
  const stats = figures.data;
  return (
    <>
      <PageHeader {...t.pages.overview}>
        <OperationFilter value={operation} />
        <RangeFilter value={range} />
      </PageHeader>
      <Tiles totals={stats?.totals} range={range} operation={operation} />
      <StoredErrors range={range} operation={operation} />
      <div class="columns wide-narrow">
        <div class="stack">
          <Figures query={figures}>
            {(stats) => (
              <>
                {stats.observed.length > 0 && <Observed rows={stats.observed} />}
                <AnswersChart stats={stats} />
              </>
            )}
          </Figures>
          {stats && <ByOperation stats={stats} operation={operation} />}
        </div>
        <div class="stack">
          {stats && stats.totals.requests > 0 && (
            <>
              <RateChart stats={stats} />
              <Anomalies anomalies={stats.anomalies} />
            </>
          )}
          <Stores />
        </div>
      </div>
    </>
  );
}
