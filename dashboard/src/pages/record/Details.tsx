import type { Cause, StoredRecord } from "../../api/types";
import { Icon } from "../../components/Icon";
import { Card, Fact, Facts } from "../../components/Layout";
import { RecordLink } from "../../components/RecordLink";
import { BusinessFields, requestLine } from "../../components/RequestSummary";
import { Ago, Caller, Text, Timestamp } from "../../components/Text";
import { t, translated } from "../../i18n";
import { useShell } from "../../lib/context";
import { visible } from "../../lib/visible";

const mono = (value: string | null) => value && <Text value={value} mono />;

function Copyable({ value }: { value: string }) {
  const { notify } = useShell();
  // What is copied is what is shown, so that no control character reaches a terminal.
  const copy = () => navigator.clipboard.writeText(visible(value)).then(() => notify(t.common.copied));
  return (
    <span class="copyable">
      <Text value={value} mono />
      {isSecureContext && (
        <button class="quiet" aria-label={t.common.copy} title={t.common.copy} onClick={() => void copy()}>
          <Icon name="duplicates" />
        </button>
      )}
    </span>
  );
}

export function CauseCard({ cause, title }: { cause: Cause; title: string }) {
  return (
    <Card title={title}>
      <div class="card-body">
        <p>{t.causes[cause.kind]}</p>
        <Facts>
          <Fact name={t.fields.exception}>{cause.kind === "exception" && mono(cause.exception_type)}</Fact>
          <Fact name={t.fields.detail}>{cause.detail && <Text value={translated(cause.detail)} block />}</Fact>
        </Facts>
      </div>
    </Card>
  );
}

function receiptVerdict({ outcome_ref, receipt, status }: StoredRecord): string | null {
  if (outcome_ref === "nebis:outside-receipt") return t.receipts.outside;
  if (outcome_ref === "nebis:receipt") return status === "fail" ? t.receipts.freed : t.receipts.committed;
  return receipt && status === "unknown" ? t.receipts.undecided : null;
}

export function Details({ record }: { record: StoredRecord }) {
  const verdict = receiptVerdict(record);
  return (
    <Card title={t.record.details}>
      <div class="card-body">
        <Facts>
          <Fact name={t.fields.id}>
            <Copyable value={record.id} />
          </Fact>
          <Fact name={t.fields.key}>
            {record.key ? <Copyable value={record.key} /> : <span class="muted">{t.common.digestOnly}</span>}
          </Fact>
          <Fact name={t.steps.parent}>
            {record.parent && <RecordLink id={record.parent.id} recordKey={record.parent.key} />}
          </Fact>
          <Fact name={t.steps.item}>{record.parent && mono(record.parent.item)}</Fact>
          <Fact name={t.fields.businessFields}>
            {Object.keys(record.fields).length > 0 && <BusinessFields record={record} />}
          </Fact>
          <Fact name={t.fields.request}>{mono(requestLine(record))}</Fact>
          <Fact name={t.fields.requestId}>{record.request_id && <Copyable value={record.request_id} />}</Fact>
          <Fact name={t.fields.providerKey}>
            {!record.parent && record.provider_key && <Copyable value={record.provider_key} />}
          </Fact>
          <Fact name={t.fields.operation}>
            <Text value={record.operation} />
          </Fact>
          <Fact name={t.fields.caller}>{record.caller !== null && <Caller value={record.caller} />}</Fact>
          <Fact name={t.fields.tenant}>{record.tenant && <Text value={record.tenant} />}</Fact>
          <Fact name={t.fields.attempts}>{record.attempts}</Fact>
          <Fact name={t.fields.version}>{mono(String(record.version))}</Fact>
          <Fact name={t.fields.instance}>{mono(record.instance)}</Fact>
          <Fact name={t.fields.table}>{mono(`${record.data_source}/${record.table}`)}</Fact>
          <Fact name={t.fields.outcomeRef}>{!verdict && mono(record.outcome_ref)}</Fact>
          <Fact name={t.receipts.id}>{mono(record.receipt)}</Fact>
          <Fact name={t.receipts.verdict}>{verdict}</Fact>
          <Fact name={t.fields.requestHash}>{mono(record.request_hash)}</Fact>
        </Facts>
      </div>
    </Card>
  );
}

function Moment({ name, time }: { name: string; time: string }) {
  return (
    <li>
      <strong>{name}</strong>
      <small>
        <Timestamp time={time} /> · <Ago time={time} />
      </small>
    </li>
  );
}

export function Timeline({ record }: { record: StoredRecord }) {
  const open = record.status === "unknown" || record.status === "processing";
  return (
    <Card title={t.record.timeline}>
      <ol class="card-body timeline">
        <Moment name={t.fields.created} time={record.created} />
        <Moment name={t.fields.updated} time={record.updated} />
        {record.lease_expires && <Moment name={t.fields.leaseExpires} time={record.lease_expires} />}
        {/* An open record outlives its retention. */}
        {!open && <Moment name={t.fields.expires} time={record.expires} />}
      </ol>
    </Card>
  );
}
