import { ActionButtons, settleActions } from "../../actions/ActionButtons";
import { withQuery } from "../../api/client";
import type { AuditPage, StoredRecord } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import { asAction, AuditTable } from "../../components/AuditTable";
import { Badge, meaningOf, StatusBadge } from "../../components/Badge";
import { Card, PageHeader } from "../../components/Layout";
import { shownKey } from "../../components/RequestSummary";
import { Empty, Loaded, Notice } from "../../components/States";
import { Text } from "../../components/Text";
import { t } from "../../i18n";
import { useShell } from "../../lib/context";
import { href } from "../../lib/route";
import { Bodies } from "./Bodies";
import { CauseCard, Details, Timeline } from "./Details";
import { StandingEffects } from "./StandingEffects";
import { Steps } from "./Steps";

function causeTitle(record: StoredRecord) {
  if (record.progress) return t.steps.why;
  return record.awaits_outcome ? t.unknown.why : t.record.whyItWas;
}

function History({ id }: { id: string }) {
  const { data } = useQuery<AuditPage>(withQuery("audit", { record: id }));
  if (!data) return null;
  return (
    <Card
      title={t.record.history}
      about={data.next && <a href={href("audit", { record: id })}>{t.pages.audit.title}</a>}
    >
      {data.entries.length > 0 ? (
        <AuditTable actions={data.entries.map(asAction)} withRecord={false} />
      ) : (
        <p class="card-body muted">{t.record.noHistory}</p>
      )}
    </Card>
  );
}

function Heading({ id, record }: { id: string; record?: StoredRecord }) {
  const key = record && shownKey(record);
  const title = (
    <>
      <span class="clamp">
        <Text value={key?.trim() ? key : id} mono />
      </span>
      {record && <StatusBadge record={record} />}
      {record?.archived && <Badge tone="neutral">{t.record.archived}</Badge>}
    </>
  );
  return (
    <div>
      <p class="breadcrumb">
        <a href={href("records")}>{t.pages.records.title}</a>
        {record && (
          <a href={href("records", { operation: record.operation })}>
            <Text value={record.operation} />
          </a>
        )}
      </p>
      <PageHeader title={title} about={record && !record.archived && meaningOf(record)}>
        {record && (
          <ActionButtons
            record={record}
            actions={
              record.standing?.open || record.parent?.open ? settleActions(record) : [...settleActions(record), "purge"]
            }
          />
        )}
      </PageHeader>
    </div>
  );
}

export function RecordPage({ id }: { id: string }) {
  const { session } = useShell();
  const query = useQuery<StoredRecord>(`records/${id}`);
  return (
    <>
      <Heading id={id} record={query.data} />
      {query.data?.progress?.stop_reason && (
        <Notice tone="warning">
          <Text value={query.data.progress.stop_reason} block />
        </Notice>
      )}
      {query.data?.standing && <StandingEffects standing={query.data.standing} />}
      {query.data?.progress && <Steps progress={query.data.progress} />}
      {session.role !== "operator" && query.data?.awaits_outcome && <Notice tone="neutral">{t.actions.viewer}</Notice>}
      {query.error?.problem.code === "record-not-found" ? (
        <Card>
          <Empty icon="search" {...t.errors.notFound} />
        </Card>
      ) : (
        <Loaded query={query}>
          {(record) => (
            <div class="columns">
              <div class="stack">
                {record.cause && !record.progress?.stopped && (
                  <CauseCard cause={record.cause} title={causeTitle(record)} />
                )}
                {!record.standing && <Bodies key={`${record.version} ${record.status}`} record={record} />}
                <Timeline record={record} />
              </div>
              <Details record={record} />
            </div>
          )}
        </Loaded>
      )}
      <History id={id} />
    </>
  );
}
