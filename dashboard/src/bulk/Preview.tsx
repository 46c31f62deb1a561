import type { ComponentChildren } from "preact";
import { ReasonField } from "../actions/Fields";
import type { Example, Job, Plan } from "../api/bulk";
import { Notice } from "../components/States";
import { Text } from "../components/Text";
import { t, translated } from "../i18n";
import { count } from "../lib/format";
import { AmountAdvice, Coverage, Holds, type Replan, Sides } from "./Balance";
import type { DraftProps, PlanOptions } from "./draft";
import { Groups, TimeRange } from "./Groups";
import { Problems, Tally } from "./Report";

function ExampleResponse({ example: { row, status, headers, body, tombstone } }: { example: Example }) {
  if (tombstone) return null; // the plan has a warning about it
  const head = [status, ...(row.code === "happened" ? headers : []).map(({ name, value }) => `${name}: ${value}`)].join(
    " · ",
  );
  return (
    <section>
      <h3>
        {row.code === "refused" ? t.bulk.exampleRefusal : t.bulk.example} <Text value={row.value} mono />
      </h3>
      <pre>
        <Text value={`${head}\n${body}`} mono block />
      </pre>
    </section>
  );
}

interface CountProps extends DraftProps {
  name: "count" | "toFree";
  label: string;
  expected: number;
}

function CountField({ name, label, expected, draft, change }: CountProps) {
  const typed = draft[name];
  return (
    <label class="field">
      <span>{label}</span>
      <input
        name={name}
        inputMode="numeric"
        value={typed}
        ref={(input) =>
          input?.setCustomValidity(typed.normalize("NFKC").replace(/[\s,]/g, "") === String(expected) ? "" : label)
        }
        onInput={(event) => change({ [name]: event.currentTarget.value })}
      />
    </label>
  );
}

interface PreviewProps extends DraftProps {
  job: Job;
  plan: Plan;
  busy: boolean;
  onApply: (reason: string) => void;
  options: PlanOptions;
  onReplan?: Replan;
  onBack: () => void;
  /** Why the confirmation failed. */
  children: ComponentChildren;
}

/** The result of the dry run. An action that lets requests run again needs the count to be typed. */
export function Preview({ job, plan, busy, options, onApply, onReplan, onBack, children, ...form }: PreviewProps) {
  const { reason } = form.draft;
  const { verb, file, balance, happened, refused, did_not_happen, unchanged, unmatched, problems, to_free } = plan;
  const total = plan.count + to_free;
  const risky = verb === "purge" || did_not_happen + to_free > 0;
  return (
    <form
      class="preview"
      autocomplete="off"
      onSubmit={(event) => {
        event.preventDefault();
        onApply(reason.trim());
      }}
    >
      <div>
        <strong>{total > 0 ? t.bulk.dryRun : t.bulk.nothingToDo}</strong>
        {file && (
          <small>
            {t.bulk.readAs} <Text value={[file.encoding, file.sheet, ...file.match].filter(Boolean).join(" · ")} />
          </small>
        )}
        <TimeRange plan={plan} />
      </div>
      <Tally
        numbers={{
          ...(verb !== "settle" && { [verb]: plan.count }),
          happened,
          refused,
          did_not_happen,
          unchanged,
          unmatched,
          problems,
        }}
      />
      {balance && <Sides balance={balance} />}
      {balance && onReplan && <AmountAdvice balance={balance} onReplan={onReplan} />}
      <Groups
        plan={plan}
        freeing={options.free_unmentioned}
        onFree={onReplan && ((free_unmentioned) => onReplan({ free_unmentioned, complete: false }))}
      />
      {balance &&
        onReplan &&
        (options.free_unmentioned || plan.rows.some(({ code }) => code === "unexplained-row")) && (
          <>
            <Coverage {...form} plan={plan} options={options} onReplan={onReplan} />
            <Holds balance={balance} options={options} onReplan={onReplan} />
          </>
        )}
      {plan.warnings.map((warning) => (
        <Notice tone="warning">
          <Text value={translated(warning)} />
        </Notice>
      ))}
      {plan.examples.map((example) => (
        <ExampleResponse example={example} />
      ))}
      <Problems job={job} />
      {onReplan && plan.rows.some(({ code }) => code === "handled-before") && (
        <button type="button" disabled={busy} onClick={() => onReplan({ again: true })}>
          {t.bulk.again}
        </button>
      )}
      {onReplan && plan.rows.some(({ code }) => code === "rows-missing") && (
        <button type="button" disabled={busy} onClick={() => onReplan({ rows_repaired: true })}>
          {t.bulk.rowsRepaired}
        </button>
      )}
      {total > 0 && (
        <>
          {risky && <Notice tone="warning">{verb === "purge" ? t.bulk.purgeRisk : t.bulk.retryRisk}</Notice>}
          {to_free > 0 && balance?.succeeded_listed.count === 0 && <small>{t.bulk.untested}</small>}
          <div class="field-pairs">
            <ReasonField value={reason} focused={false} onChange={(reason) => form.change({ reason })} />
            {risky && plan.count > 0 && (
              <CountField {...form} name="count" label={t.bulk.typeCount(count(plan.count))} expected={plan.count} />
            )}
            {to_free > 0 && (
              <CountField {...form} name="toFree" label={t.bulk.typeFreed(count(to_free))} expected={to_free} />
            )}
          </div>
        </>
      )}
      {children}
      <footer class="controls">
        <button type="button" disabled={busy} onClick={onBack}>
          {t.bulk.back}
        </button>
        {total > 0 && (
          <button type="submit" class={risky ? "primary danger" : "primary"} aria-disabled={busy}>
            {t.bulk.confirm[verb](t.bulk.records(count(total)))}
          </button>
        )}
      </footer>
    </form>
  );
}
