import type { ComponentChildren } from "preact";
import { type Parameters, withQuery } from "../api/client";
import type { Stats } from "../api/types";
import { useQuery } from "../api/useQuery";
import { Figures } from "../components/Figures";
import { asRange, OperationFilter, RangeFilter } from "../components/Filters";
import { Card, Meter, PageHeader } from "../components/Layout";
import { RecordLink } from "../components/RecordLink";
import { Empty } from "../components/States";
import { Caller, Text } from "../components/Text";
import { t } from "../i18n";
import { count, percent } from "../lib/format";
import { changedHref } from "../lib/route";
import { callerLink } from "./records/useRecordList";

interface Rank {
  id: string;
  name: ComponentChildren;
  note: ComponentChildren;
  duplicates: number;
}

function Ranking({ title, ranks }: { title: string; ranks: Rank[] }) {
  const sorted = ranks.filter(({ duplicates }) => duplicates > 0).sort((a, b) => b.duplicates - a.duplicates);
  const most = sorted[0]?.duplicates ?? 1;
  return (
    <Card title={title} about={t.fields.duplicates}>
      <ol class="ranking">
        {sorted.map(({ id, name, note, duplicates }) => (
          <li key={id}>
            <div>
              <span class="clamp">{name}</span>
              <small class="clamp">{note}</small>
            </div>
            <Meter share={duplicates / most} />
            <strong>{count(duplicates)}</strong>
          </li>
        ))}
      </ol>
    </Card>
  );
}

function Rankings({ stats }: { stats: Stats }) {
  const operations = stats.operations.map(({ operation, duplicates, duplicate_rate }) => ({
    id: operation,
    name: (
      <a class="row-link" href={changedHref({ operation })}>
        <Text value={operation} />
      </a>
    ),
    note: `${t.fields.duplicateRate} ${percent(duplicate_rate)}`,
    duplicates,
  }));
  const callers = stats.callers.map(({ operation, caller, duplicates }) => ({
    id: `${operation} ${caller}`,
    name: caller ? (
      <a class="row-link" {...callerLink(caller, operation)}>
        <Caller value={caller} />
      </a>
    ) : (
      <Caller value={caller} />
    ),
    note: operation ? <Text value={operation} /> : t.duplicates.severalOperations,
    duplicates,
  }));
  const keys = stats.keys.map(({ operation, caller, record_id, key, duplicates }) => ({
    id: record_id,
    name: <RecordLink id={record_id} recordKey={key} />,
    note: (
      <>
        <Text value={operation} /> · <Caller value={caller} /> {key === null && ` · ${t.duplicates.noKey}`}
      </>
    ),
    duplicates,
  }));
  return (
    <>
      <div class="columns">
        <div class="stack">
          <Ranking title={t.pages.operations.title} ranks={operations} />
          <Ranking title={t.duplicates.callers} ranks={callers} />
        </div>
        <Ranking title={t.duplicates.keys} ranks={keys} />
      </div>
      <small>{t.duplicates.estimates}</small>
    </>
  );
}

export function Duplicates({ query }: { query: Parameters }) {
  const range = asRange(query.range) ?? "1h";
  const figures = useQuery<Stats>(withQuery("stats", { range, operation: query.operation }));
  return (
    <>
      <PageHeader {...t.pages.duplicates}>
        <OperationFilter value={query.operation} />
        <RangeFilter value={range} />
      </PageHeader>
      <Figures query={figures}>
        {(stats) =>
          stats.totals.duplicates > 0 ? (
            <Rankings stats={stats} />
          ) : (
            <Card>
              <Empty icon="duplicates" title={t.duplicates.empty} help={t.duplicates.emptyHelp} />
            </Card>
          )
        }
      </Figures>
    </>
  );
}
