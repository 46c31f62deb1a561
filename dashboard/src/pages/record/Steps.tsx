import type { Progress, Step } from "../../api/types";
import { Badge, statusTones } from "../../components/Badge";
import { Card } from "../../components/Layout";
import { RecordLink } from "../../components/RecordLink";
import { stepLabel } from "../../components/RequestSummary";
import { type Column, Table } from "../../components/Table";
import { Text, Timestamp } from "../../components/Text";
import { t } from "../../i18n";

function StepStatus({ step }: { step: Step }) {
  const status = step.awaits_outcome ? "unknown" : step.status;
  if (!status) return <span class="muted">{t.steps.noRecord}</span>;
  return <Badge tone={statusTones[status]}>{t.statuses[status]}</Badge>;
}

function remark(step: Step) {
  if (step.difference) return t.steps.differences[step.difference];
  if (step.failure_is_final) return t.steps.failureIsFinal;
  return step.started && !step.id ? t.steps.recordLost : "";
}

export function Steps({ progress }: { progress: Progress }) {
  const columns: Column<Step>[] = [
    {
      title: t.steps.step,
      kind: "main",
      cell: (step) =>
        step.id ? <RecordLink id={step.id} recordKey={stepLabel(step)} /> : <Text value={stepLabel(step)} mono />,
    },
    { title: t.fields.status, kind: "fit", narrow: "bare", cell: (step) => <StepStatus step={step} /> },
    { title: t.fields.attempts, kind: "number", cell: (step) => step.id && step.attempts },
    { title: t.fields.created, cell: ({ created }) => created && <Timestamp time={created} /> },
    { title: t.fields.updated, cell: ({ updated }) => updated && <Timestamp time={updated} /> },
  ];
  if (progress.steps.some(remark)) columns.splice(2, 0, { title: t.steps.note, cell: remark });
  const until = progress.resumable && progress.has_time_limit && (
    <>
      {t.steps.resumeUntil} <Timestamp time={progress.resume_until} />
    </>
  );
  return (
    <Card title={t.steps.title} about={progress.truncated ? t.steps.truncated : until}>
      <Table columns={columns} rows={progress.steps} rowKey={stepLabel} />
    </Card>
  );
}
