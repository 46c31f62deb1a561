import { useState } from "preact/hooks";
import type { Job, Plan, Row } from "../api/bulk";
import { type ApiError, asApiError, get } from "../api/client";
import { Icon } from "../components/Icon";
import { ErrorNotice } from "../components/States";
import { Table } from "../components/Table";
import { Text } from "../components/Text";
import { t, translated } from "../i18n";
import { downloadCsv } from "../lib/csv";
import { count } from "../lib/format";

const maxReportRows = 100_000;

/** Shows the numbers that are not zero. */
export function Tally({ numbers }: { numbers: Partial<Record<keyof typeof t.bulk.numbers, number>> }) {
  const shown = (Object.entries(numbers) as [keyof typeof numbers, number][]).filter(([, number]) => number > 0);
  if (shown.length === 0) return null;
  return (
    <dl class="figures panel">
      {shown.map(([name, number]) => (
        <div>
          <dt>{t.bulk.numbers[name]}</dt>
          <dd>{count(number)}</dd>
        </div>
      ))}
    </dl>
  );
}

/** The doubtful records that no problem row shows, such as that of a skipped row. */
function otherDoubts({ rows, doubtful }: Plan): Row[] {
  const shown = new Set(rows.filter(({ state }) => state === "problem").map((row) => `${row.line} ${row.code}`));
  return doubtful.rows.filter((row) => !shown.has(`${row.line} ${row.code}`));
}

function problemsOf({ plan, summary }: Job): Row[] {
  const having = (wanted: Row["state"]) => plan?.rows.filter(({ state }) => state === wanted) ?? [];
  return [...(summary?.rows ?? []), ...having("problem"), ...(plan ? otherDoubts(plan) : []), ...having("unmatched")];
}

function wholePlan(plan: Plan): Row[] {
  return [...plan.rows, ...otherDoubts(plan).filter(({ state }) => state === "problem"), ...plan.unmentioned.rows];
}

/** The server's message has the details. Other languages have a text for its code, unless they know the sentence. */
function Message({ row: { code, message } }: { row: Row }) {
  const text = translated(message);
  return (
    <small title={message}>
      <Text value={text === message ? (t.bulk.codes[code] ?? message) : text} />
    </small>
  );
}

function problemCount({ plan, summary }: Job): number {
  return (
    (plan ? plan.problems + plan.unmatched : 0) + (summary ? summary.stale + summary.undecided + summary.failed : 0)
  );
}

/** The rows that need a look. The download has the whole plan before it is applied, and all problems afterwards. */
export function Problems({ job }: { job: Job }) {
  const [error, setError] = useState<ApiError>();
  const rows = problemsOf(job);
  if (rows.length === 0 && (job.summary || !job.plan?.rows.length)) return null;

  async function download() {
    try {
      const whole = await get<Job>(`bulk/jobs/${job.id}?rows=${maxReportRows}`);
      const [name, all] = whole.summary
        ? ["nebis-problems.csv", problemsOf(whole)]
        : ["nebis-plan.csv", whole.plan ? wholePlan(whole.plan) : []];
      downloadCsv(name, ["line", "value", "record_id", "state", "code", "message"], all);
    } catch (failure) {
      setError(asApiError(failure));
    }
  }

  return (
    <section>
      <div class="spread">
        <strong>
          {rows.length > 0 &&
            (rows.length < problemCount(job)
              ? t.bulk.someProblems(count(rows.length), count(problemCount(job)))
              : t.bulk.problems)}
        </strong>
        <button type="button" class="link" onClick={() => void download()}>
          <Icon name="download" />
          {job.summary ? t.bulk.downloadProblems : t.bulk.downloadPlan}
        </button>
      </div>
      {error && <ErrorNotice error={error} />}
      {rows.length > 0 && (
        <div class="card problem-rows" tabIndex={0}>
          <Table
            compact
            rows={rows}
            rowKey={(row) => `${row.line} ${row.record_id} ${row.code}`}
            columns={[
              Boolean(job.plan?.file) && { title: t.bulk.line, kind: "number", cell: (row) => row.line || "–" },
              {
                title: t.bulk.problem,
                cell: (row) => (
                  <>
                    <Text value={row.value || row.record_id} mono />
                    <Message row={row} />
                  </>
                ),
              },
            ]}
          />
        </div>
      )}
    </section>
  );
}
