import { type Action, outcomes } from "../api/types";
import { Notice } from "../components/States";
import { t } from "../i18n";

export const takesResponse = (action: Action) => action === "happened" || action === "refused";

export const outcomeOptions = () => outcomes.map((outcome) => [outcome, t.actions.buttons[outcome]] as const);

interface ChoiceProps<Value> {
  name: string;
  legend: string;
  value?: Value;
  options: (readonly [Value, string])[];
  onChange: (value: Value) => void;
}

export function Choice<Value extends string>({ name, legend, value, options, onChange }: ChoiceProps<Value>) {
  return (
    <fieldset>
      <legend>{legend}</legend>
      <div class="choices">
        {options.map(([option, text]) => (
          <label>
            <input
              type="radio"
              name={name}
              value={option}
              required
              checked={option === value}
              onChange={() => onChange(option)}
            />
            {text}
          </label>
        ))}
      </div>
    </fieldset>
  );
}

export const emptyResponse = { status: "", contentType: "", exceptionType: "", body: "" };
export type ResponseDraft = typeof emptyResponse;

function isBrokenJson(body: string): boolean {
  try {
    if (/^\s*[[{]/.test(body)) JSON.parse(body);
    return false;
  } catch {
    return true;
  }
}

interface ResponseProps {
  value: ResponseDraft;
  /** The body of a refusal is its message. It has no content type of its own. */
  refusal: boolean;
  /** The status and the body may have placeholders such as {{order}}. */
  template?: boolean;
  /** A step needs its value, and its refusal can have a type that the request catches. */
  step?: boolean;
  onChange: (value: ResponseDraft) => void;
}

export function ResponseFields({ value, refusal, template, step, onChange }: ResponseProps) {
  const bind = (name: keyof ResponseDraft) => ({
    name,
    value: value[name],
    spellcheck: false,
    onInput: (event: { currentTarget: { value: string } }) => onChange({ ...value, [name]: event.currentTarget.value }),
  });
  const status = { ...bind("status"), placeholder: refusal ? "422" : "200" };
  return (
    <div class="response-fields">
      <label class="field">
        <span>{t.actions.status}</span>
        {template ? <input {...status} /> : <input {...status} type="number" min={200} max={599} autofocus />}
      </label>
      {refusal && step && (
        <label class="field">
          <span>{t.steps.exceptionType}</span>
          <input {...bind("exceptionType")} placeholder="com.shop.CardRefused" />
        </label>
      )}
      {!refusal && (
        <label class="field">
          <span>{t.actions.contentType}</span>
          <input {...bind("contentType")} placeholder={t.actions.guessed} />
        </label>
      )}
      <label class="field">
        <span>
          {refusal ? t.actions.message : t.actions.body}{" "}
          {(refusal || !step) && <span class="muted">{t.common.optional}</span>}
        </span>
        <textarea {...bind("body")} class="mono" rows={3} autocapitalize="off" />
        <small aria-live="polite">
          {!refusal && step && `${t.steps.valueHint} `}
          {!refusal && !step && !value.status && !value.body && t.actions.noResponse}
          {!refusal && !template && isBrokenJson(value.body) && t.actions.notJson}
        </small>
        {!refusal && !step && <small>{t.actions.methodValue}</small>}
      </label>
    </div>
  );
}

/** A success needs the operator's word for rows that a rollback may have undone. */
export function RowsField() {
  return (
    <Notice tone="warning" title={t.actions.rows.title}>
      {t.actions.rows.why}
      <label class="confirmation">
        <input type="checkbox" name="rowsRepaired" required />
        {t.actions.rows.confirm}
      </label>
    </Notice>
  );
}

interface ReasonProps {
  value: string;
  focused: boolean;
  onChange: (value: string) => void;
}

export function ReasonField({ value, focused, onChange }: ReasonProps) {
  return (
    <label class="field">
      <span>{t.actions.reason}</span>
      <input
        name="reason"
        value={value}
        required
        autofocus={focused}
        ref={(input) => input?.setCustomValidity(value.trim() ? "" : t.actions.reasonMissing)}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      <small>{t.actions.reasonHint}</small>
    </label>
  );
}
