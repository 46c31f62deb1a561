import { useLayoutEffect, useState } from "preact/hooks";
import type { Job, Summary } from "../api/bulk";
import type { RecordFilter } from "../api/types";
import { refreshAll } from "../api/useQuery";
import { Dialog } from "../components/Dialog";
import { ActionError, ErrorNotice, Notice } from "../components/States";
import { Text } from "../components/Text";
import { t } from "../i18n";
import { count, duration } from "../lib/format";
import { BulkForm } from "./BulkForm";
import { type BulkTask, type Draft, newDraft, type PlanOptions, requestOf } from "./draft";
import { Preview } from "./Preview";
import { Problems, Tally } from "./Report";
import { rememberedJob, useJob } from "./useJob";

function conditions({ fields = {}, ...filter }: RecordFilter): string {
  const pairs = [
    ...Object.entries(filter).filter(([name]) => !["order", "unsettled"].includes(name)),
    ...Object.entries(fields),
  ];
  return pairs.map((pair) => pair.join("=")).join(", ");
}

const hasOpenRecords = ({ filter }: BulkTask) => /unknown|processing/i.test(filter?.status ?? "");

function Target({ task: { file, records, filter } }: { task: BulkTask }) {
  return (
    <p class="dialog-subject">
      {file ? <Text value={file.name} /> : records ? t.bulk.selected(count(records.length)) : t.bulk.allSelected}
      {filter && conditions(filter) && (
        <>
          {" "}
          · {t.bulk.filter} <Text value={conditions(filter)} mono />
        </>
      )}
    </p>
  );
}

function Progress({ job, onStop }: { job?: Job; onStop: () => void }) {
  const [stopping, setStopping] = useState(false);
  const done = job?.progress ?? 0;
  const total = job?.plan ? job.plan.count + job.plan.to_free : 0;
  const text = job?.plan ? t.bulk.progress(count(done), count(total)) : t.records.scanned(count(done));
  return (
    <>
      <progress aria-label={text} {...(job?.plan && { value: done, max: total })} />
      <div class="spread">
        <span role="status">{text}</span>
        <button
          onClick={() => {
            setStopping(true);
            onStop();
          }}
        >
          {stopping ? t.bulk.stopping : t.records.stop}
        </button>
      </div>
    </>
  );
}

function Result({ job, summary, onClose }: { job: Job; summary: Summary; onClose: () => void }) {
  const { done, stale, undecided, failed, remaining, error, cached_for_millis } = summary;
  const { unchanged = 0, unmatched = 0, problems = 0, to_free = 0 } = job.plan ?? {};
  const doubtful = job.plan?.doubtful.count ?? 0;
  const complete = done === summary.count && problems + unmatched + doubtful === 0;
  return (
    <div class="dialog-body result">
      <Notice
        tone={error ? "bad" : complete ? "good" : "warning"}
        title={t.bulk.done(count(done), count(summary.count))}
      >
        {summary.stopped && t.bulk.stopped} {remaining + failed > 0 && t.bulk.repeat}{" "}
        {cached_for_millis > 0 && t.bulk.cached(duration(cached_for_millis))}
        {error && (
          <p class="server-message" lang="en">
            <Text value={error} />
          </p>
        )}
      </Notice>
      <Tally
        numbers={{
          stale,
          undecided,
          [job.plan?.verb === "ask" ? "unanswered" : "failed"]: failed,
          remaining,
          unchanged,
          unmatched,
          problems,
          doubtful,
          unmentioned: (job.plan?.unmentioned.count ?? 0) - to_free,
        }}
      />
      <Problems job={job} />
      <footer class="controls">
        <button class="primary" onClick={onClose}>
          {t.common.close}
        </button>
      </footer>
    </div>
  );
}

/** Leads through the form, the dry run, the progress and the summary. Without a task, it shows the remembered job. */
export function BulkDialog({ task, onClose }: { task?: BulkTask; onClose: () => void }) {
  const [draft, setDraft] = useState(newDraft(task?.verb ?? "settle"));
  const { job, error, sending = false, plan, apply, stop, reset } = useJob(task ? undefined : rememberedJob());
  const hasForm = task && (task.file !== undefined || task.verb === "settle");
  const applying = job?.state === "applying";
  const [options, setOptions] = useState<PlanOptions>({});
  const change = (changes: Partial<Draft>) => setDraft({ ...draft, ...changes });
  function preview(chosen: PlanOptions, changes: Partial<Draft> = {}) {
    const changed = { ...draft, ...changes };
    setOptions(chosen);
    setDraft(changed);
    if (task) plan(requestOf(task, changed, chosen));
  }
  useLayoutEffect(() => {
    if (!hasForm) preview({});
    // eslint-disable-next-line react-hooks/exhaustive-deps -- only when the dialog opens
  }, []);

  function close() {
    reset();
    onClose();
    refreshAll();
  }

  function step() {
    const back = hasForm ? reset : close;
    const failure = error && (job?.plan ? <ActionError error={error} /> : <ErrorNotice error={error} />);
    if (job?.summary) return <Result job={job} summary={job.summary} onClose={close} />;
    if (job?.plan && !applying) {
      const confirm = (reason: string) => {
        task?.onApply?.();
        apply(reason);
      };
      return (
        <Preview
          job={job}
          plan={job.plan}
          draft={draft}
          change={change}
          busy={sending}
          onApply={confirm}
          options={options}
          onReplan={task && ((chosen, changes) => preview({ ...options, ...chosen }, changes))}
          onBack={back}
        >
          {job.plan.verb === "purge" && task && hasOpenRecords(task) && <Notice tone="bad">{t.bulk.openRisk}</Notice>}
          {failure}
        </Preview>
      );
    }
    if (task && !job && !sending)
      return (
        <BulkForm task={task} draft={draft} change={change} onPreview={() => preview({})} onClose={close}>
          {failure}
        </BulkForm>
      );
    return (
      <div class="dialog-body">
        {failure}
        {(job ?? sending) && error?.status !== 404 && <Progress job={job} onStop={applying ? stop : back} />}
      </div>
    );
  }

  return (
    <Dialog
      wide
      title={t.bulk.titles[job?.plan?.verb ?? draft.verb]}
      locked={!error && (applying || (sending && job !== undefined))}
      onClose={close}
    >
      {task && <Target task={task} />}
      {step()}
    </Dialog>
  );
}
