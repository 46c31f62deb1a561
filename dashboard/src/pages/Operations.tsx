import type { Parameters } from "../api/client";
import type { Lease, Operation } from "../api/types";
import { useQuery } from "../api/useQuery";
import { Badge } from "../components/Badge";
import { OperationFilter } from "../components/Filters";
import { Card, Fact, Facts, Meter, PageHeader } from "../components/Layout";
import { Empty, Loaded, Notice } from "../components/States";
import { Text } from "../components/Text";
import { t, translated } from "../i18n";
import { count, duration, percent } from "../lib/format";
import { href } from "../lib/route";

const verdictTones = { fits: "good", "too-short": "warning", "too-few": "neutral" } as const;
const highestBucketMillis = 10_000;

function LeaseCheck({ lease }: { lease: Lease }) {
  const p99 = lease.p99_above_10s ? highestBucketMillis : lease.p99_millis;
  const longest = Math.max(lease.millis, p99 ?? 0, 1);
  return (
    <div class="lease">
      <span class="muted">{t.operations.lease}</span>
      <Meter share={lease.millis / longest} />
      <span>{duration(lease.millis)}</span>
      <span class="muted">{t.operations.p99}</span>
      <Meter share={(p99 ?? 0) / longest} />
      <span>{p99 === null ? "–" : (lease.p99_above_10s ? "> " : "") + duration(p99)}</span>
      <p>
        <Badge tone={verdictTones[lease.verdict]}>{t.operations.verdicts[lease.verdict]}</Badge>{" "}
        <span class="muted">{t.operations.advice[lease.verdict](duration(lease.advised_millis ?? 0))}</span>
      </p>
    </div>
  );
}

function Policy({ operation }: { operation: Operation }) {
  return (
    <Facts>
      <Fact name={t.operations.keyRule}>
        <Text value={translated(operation.key_rule)} />
      </Fact>
      <Fact name={t.operations.mode}>
        <Text value={operation.mode} mono />
      </Fact>
      <Fact name={t.operations.enforcement}>
        <Text value={operation.enforcement} mono />
      </Fact>
      <Fact name={t.operations.onUnknown}>
        <Text value={operation.on_unknown} mono />{" "}
        {operation.has_resolver && <span class="muted">{t.operations.withResolver}</span>}
      </Fact>
      <Fact name={t.operations.retention}>{duration(operation.retention_millis)}</Fact>
      <Fact name={t.fields.table}>
        {operation.tables.length > 0 && <Text value={operation.tables.join(", ")} mono />}
      </Fact>
    </Facts>
  );
}

function OperationCard({ operation }: { operation: Operation }) {
  const { name, counts, warnings } = operation;
  const figures = [
    [t.fields.requests, count(counts.requests)],
    [t.fields.duplicateRate, percent(counts.duplicate_rate)],
    [t.answers.mismatches, count(counts.mismatches)],
    [t.answers.unknown, count(counts.unknown)],
  ];
  return (
    <Card
      title={
        <a class="row-link" href={href("", { operation: name })}>
          <Text value={name} />
        </a>
      }
      about={<a href={href("records", { operation: name })}>{t.pages.records.title}</a>}
    >
      <div class="card-body">
        {warnings.map((warning) => (
          <Notice tone="warning">
            <Text value={warning} />
          </Notice>
        ))}
        <div class="columns">
          <Policy operation={operation} />
          <div class="stack panel">
            <h3>{t.operations.lastDay}</h3>
            <dl class="figures">
              {figures.map(([title, value]) => (
                <div>
                  <dt>{title}</dt>
                  <dd>{value}</dd>
                </div>
              ))}
            </dl>
            <LeaseCheck lease={operation.lease} />
          </div>
        </div>
      </div>
    </Card>
  );
}

export function Operations({ query }: { query: Parameters }) {
  const list = useQuery<{ operations: Operation[] }>("operations");
  return (
    <>
      <PageHeader {...t.pages.operations}>
        <OperationFilter value={query.operation} />
      </PageHeader>
      <Loaded query={list}>
        {({ operations }) => {
          const shown = operations.filter(({ name }) => !query.operation || name === query.operation);
          if (shown.length > 0)
            return shown.map((operation) => <OperationCard key={operation.name} operation={operation} />);
          return (
            <Card>
              <Empty icon="operations" title={t.operations.empty} help={t.operations.emptyHelp} />
            </Card>
          );
        }}
      </Loaded>
    </>
  );
}
