import { type Parameters, withQuery } from "../../api/client";
import type { Stats } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import { Figures } from "../../components/Figures";
import { asRange, OperationFilter, RangeFilter } from "../../components/Filters";
import { Card, PageHeader } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Text } from "../../components/Text";
import { t } from "../../i18n";
import { count, percent } from "../../lib/format";
import { changedHref } from "../../lib/route";
import { AnswersChart, RateChart } from "./Charts";
import { Anomalies, Stores } from "./Health";
import { Observed } from "./Observed";
import { StoredErrors } from "./StoredErrors";
import { Tiles } from "./Tiles";
import { Unfinished } from "./Unfinished";

function ByOperation({ stats }: { stats: Stats }) {
  const answers = ["replays", "in_progress", "mismatches", "unknown"] as const;
  return (
    <Card title={t.pages.operations.title}>
      <Table
        rows={stats.operations}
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
          { title: t.fields.requests, kind: "number", cell: (row) => count(row.requests) },
          ...answers.map((answer) => ({
            title: t.answers[answer],
            kind: "number" as const,
            cell: (row: Stats["operations"][number]) => (
              <span class={row[answer] ? undefined : "muted"}>{count(row[answer])}</span>
            ),
          })),
          { title: t.fields.duplicateRate, kind: "number", cell: (row) => percent(row.duplicate_rate) },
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
      <Unfinished operation={operation} />
      <StoredErrors range={range} operation={operation} />
      <div class="columns wide-narrow">
        <div class="stack">
          <Figures query={figures}>
            {(stats) => (
              <>
                {stats.observed.length > 0 && <Observed rows={stats.observed} />}
                <AnswersChart stats={stats} />
                <ByOperation stats={stats} />
              </>
            )}
          </Figures>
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
