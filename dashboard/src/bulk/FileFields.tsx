import { t } from "../i18n";
import { visible } from "../lib/visible";
import { type DraftProps, meanings, valueMeanings } from "./draft";

interface ColumnProps {
  name: string;
  label: string;
  columns: string[];
  value: string;
  /** The text of the empty choice. Without it, a column is required. */
  none?: string;
  onChange: (column: string) => void;
}

export function ColumnField({ name, label, columns, value, none, onChange }: ColumnProps) {
  return (
    <label class="field">
      <span>{label}</span>
      <select name={name} value={value} required={!none} onChange={(event) => onChange(event.currentTarget.value)}>
        <option value="">{none}</option>
        {columns.map((column) => (
          <option value={column} translate={false}>
            {visible(column)}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Which columns name a record. The server finds a single one by itself. */
export function MatchFields({ draft: { match, encoding }, change, columns }: DraftProps & { columns: string[] }) {
  function edit(index: number, changes: Partial<(typeof match)[number]>) {
    const edited = match.map((pair, at) => (at === index ? { ...pair, ...changes } : pair));
    change({ match: [...edited.filter(({ column }) => column), { column: "", what: "" }] });
  }
  return (
    <div class="field-pairs">
      {match.map(({ column, what }, index) => (
        <>
          <ColumnField
            name="matchColumn"
            label={index === 0 ? t.bulk.matchColumn : t.bulk.furtherColumn}
            none={index === 0 ? t.bulk.detect : "–"}
            columns={columns}
            value={column}
            onChange={(column) => edit(index, { column })}
          />
          {column && (
            <label class="field">
              <span>{t.bulk.matchWhat}</span>
              <input
                name="matchWhat"
                value={what}
                required
                list="record-members"
                placeholder={t.bulk.matchWhatHint}
                onInput={(event) => edit(index, { what: event.currentTarget.value })}
              />
            </label>
          )}
        </>
      ))}
      <label class="field">
        <span>{t.bulk.encoding}</span>
        <input
          name="encoding"
          defaultValue={encoding}
          placeholder={t.bulk.detect}
          onChange={(event) => change({ encoding: event.currentTarget.value.trim() })}
        />
      </label>
      <datalist id="record-members">
        {["key", "id", "caller", "tenant", "operation", "path", "request-id"].map((member) => (
          <option value={member} />
        ))}
      </datalist>
    </div>
  );
}

export function AmountFields({ draft, change }: DraftProps) {
  const fields = [
    ["amountUnit", t.bulk.amountUnits],
    ["amountSign", t.bulk.amountSigns],
  ] as const;
  if (draft.match.filter(({ column }) => column).length < 2) return null;
  return (
    <div class="field-pairs">
      {fields.map(([name, options]) => (
        <label class="field">
          <span>{t.bulk[name]}</span>
          <select name={name} value={draft[name]} onChange={(event) => change({ [name]: event.currentTarget.value })}>
            {options.map(([value, text]) => (
              <option value={value}>{text}</option>
            ))}
          </select>
        </label>
      ))}
    </div>
  );
}

export function OutcomeColumnFields({ draft, change, columns }: DraftProps & { columns: string[] }) {
  const pairs = valueMeanings(draft);
  const conflicts = (meaning: string) =>
    pairs.some(([value, own]) => own === meaning && pairs.some((other) => other[0] === value && other[1] !== own));
  return (
    <div class="outcome-values">
      <ColumnField
        name="outcomeColumn"
        label={t.bulk.outcomeColumn}
        columns={columns}
        value={draft.outcomeColumn}
        onChange={(outcomeColumn) => change({ outcomeColumn })}
      />
      {meanings.map((meaning) => (
        <label class="field">
          <span>{meaning === "skip" ? t.bulk.skip : t.actions.buttons[meaning]}</span>
          <input
            name={meaning}
            value={draft.values[meaning] ?? ""}
            spellcheck={false}
            ref={(input) => input?.setCustomValidity(conflicts(meaning) ? t.bulk.valueTwice : "")}
            onInput={(event) => change({ values: { ...draft.values, [meaning]: event.currentTarget.value } })}
          />
        </label>
      ))}
      <small>{t.bulk.valuesHint}</small>
    </div>
  );
}
