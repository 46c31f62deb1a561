import { type Balance, type BalanceItem, fileTotals, type Plan, recordTotals, type TotalName } from "../api/bulk";
import { Notice } from "../components/States";
import { Text } from "../components/Text";
import { t, translated } from "../i18n";
import { count, localTime } from "../lib/format";
import type { Draft, DraftProps, PlanOptions } from "./draft";

export type Replan = (options: PlanOptions, changes?: Partial<Draft>) => void;

function Side({ title, names, balance }: { title: string; names: readonly TotalName[]; balance: Balance }) {
  return (
    <table>
      <thead>
        <tr>
          {[title, t.bulk.count, t.bulk.sum].map((heading) => (
            <th scope="col">{heading}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {names
          .filter((name) => balance[name].count > 0)
          .map((name) => (
            <tr class={name === "unexplained" || name === "succeeded_missing" ? "unbalanced" : undefined}>
              <th scope="row">{t.bulk.totals[name]}</th>
              <td>{count(balance[name].count)}</td>
              <td>{balance[name].sum || "–"}</td>
            </tr>
          ))}
      </tbody>
    </table>
  );
}

/** The file and the records, each with counts and sums. */
export function Sides({ balance }: { balance: Balance }) {
  return (
    <div class="sides">
      <Side title={t.bulk.fileSide} names={fileTotals} balance={balance} />
      <Side title={t.bulk.recordSide} names={recordTotals} balance={balance} />
    </div>
  );
}

export function AmountAdvice({ balance, onReplan }: { balance: Balance; onReplan: Replan }) {
  const { suggested_unit: unit, suggested_negative: negative } = balance;
  if (!unit) return null;
  const changes = { amountUnit: unit === "1" ? "" : unit, amountSign: negative ? "negative" : "" };
  return (
    <Notice tone="warning" title={t.bulk.otherUnit((negative ? "-" : "") + unit)}>
      <button type="button" class="link" onClick={() => onReplan({}, changes)}>
        {t.bulk.useUnit}
      </button>
    </Notice>
  );
}

const fieldTime = (time: string | null) => (time ? localTime(time).replace(" ", "T") : "");
const isoTime = (time: string) => (time ? new Date(time).toISOString() : undefined);

interface OptionsProps {
  options: PlanOptions;
  onReplan: Replan;
}

/** What only the operator knows about the file. */
export function Coverage({ plan, options, onReplan, draft, change }: OptionsProps & DraftProps & { plan: Plan }) {
  const typed = {
    from: fieldTime(plan.from),
    to: fieldTime(plan.to),
    bookingDelay: options.booking_delay ?? "",
    explained: options.explained ?? "",
    ...draft.coverage,
  };
  const check = () =>
    onReplan(
      {
        range: { from: isoTime(typed.from), to: isoTime(typed.to) },
        booking_delay: typed.bookingDelay.trim() || undefined,
        explained: typed.explained.trim() || undefined,
      },
      { coverage: undefined },
    );
  const field = (name: keyof typeof typed, placeholder?: string) => (
    <label class="field">
      <span>{t.bulk.coverage[name]}</span>
      <input
        name={name}
        {...(placeholder ? { placeholder } : { type: "datetime-local", step: 1, max: "9999-12-31T23:59:59" })}
        defaultValue={typed[name]}
        // The plan must not be confirmed while it is about other values than these.
        ref={(input) => input?.setCustomValidity(draft.coverage ? t.bulk.checkFirst : "")}
        onInput={(event) => change({ coverage: { ...draft.coverage, [name]: event.currentTarget.value } })}
        onKeyDown={(event) => {
          if (event.key !== "Enter") return;
          event.preventDefault();
          check();
        }}
      />
    </label>
  );
  return (
    <div class="coverage">
      {field("from")}
      {field("to")}
      {field("bookingDelay", "1m")}
      {field("explained", "12, 40-45")}
      <button type="button" onClick={check}>
        {t.bulk.checkAgain}
      </button>
    </div>
  );
}

/** A list belongs to the sheet that it starts with, so a line of another sheet begins a new one. */
function withName(lists: string | undefined, name: string): string {
  if (!lists) return name;
  return lists + (name.includes("!") || /![^;]*$/.test(lists) ? "; " : ", ") + name;
}

function Items({ items, label, options, onReplan }: OptionsProps & { items: BalanceItem[]; label: string }) {
  return (
    <ul class="balance-items" tabIndex={0}>
      {items.map(({ name, value, amount }) => (
        <li>
          <span>
            {label} <Text value={[name, value, amount].filter(Boolean).join(" · ")} mono />
          </span>
          <button type="button" class="link" onClick={() => onReplan({ explained: withName(options.explained, name) })}>
            {t.bulk.markExplained}
          </button>
        </li>
      ))}
    </ul>
  );
}

/** Why records that the file does not mention stay unknown, and how to go on. */
export function Holds({ balance, ...props }: OptionsProps & { balance: Balance }) {
  return (
    <>
      {balance.holds.map(({ code, records, message }) => (
        <Notice tone="warning" title={t.bulk.notFreed(t.bulk.records(count(records)), translated(message))}>
          <p>{t.bulk.remedies[code]}</p>
          {code === "unexplained-row" && <Items items={balance.unexplained_rows} label={t.bulk.line} {...props} />}
          {code === "missing-payments" && <Items items={balance.missing_records} label={t.bulk.record} {...props} />}
          {["not-checked", "no-late-row", "no-early-row"].includes(code) && (
            <button type="button" class="link" onClick={() => props.onReplan({ complete: true })}>
              {t.bulk.vouch}
            </button>
          )}
        </Notice>
      ))}
    </>
  );
}
