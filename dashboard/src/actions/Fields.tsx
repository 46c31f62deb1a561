import { type Action, outcomes, type ReturnValue } from "../api/types";
import { Notice } from "../components/States";
import { Prose, Text } from "../components/Text";
import { t } from "../i18n";
import { visible } from "../lib/visible";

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
  /** Set if the record's program has declared its return value. */
  method?: ReturnValue | null;
  /** The status of the response that is being corrected. What is left empty then stays. */
  storedStatus?: number;
  onChange: (value: ResponseDraft) => void;
}

/** What a retry gets if the body is left empty. */
function emptyBodyHint({ value, refusal, step, method, storedStatus }: ResponseProps): string {
  if (storedStatus !== undefined) return t.actions.bodyStays;
  if (refusal) return "";
  if (step) return t.steps.valueHint;
  if (value.status) return "";
  return method ? t.actions.noValue : t.actions.noResponse;
}

export function ResponseFields(props: ResponseProps) {
  const { value, refusal, template, step, storedStatus, onChange } = props;
  const method = refusal ? null : props.method;
  if (method?.void) return null;
  const bind = (name: keyof ResponseDraft) => ({
    name,
    value: value[name],
    spellcheck: false,
    onInput: (event: { currentTarget: { value: string } }) => onChange({ ...value, [name]: event.currentTarget.value }),
  });
  const types = props.method?.refusal_types ?? [];
  const status = { ...bind("status"), placeholder: String(storedStatus ?? (refusal ? 422 : 200)) };
  return (
    <div class="response-fields">
      {(!method || method.has_status) && (
        <label class="field">
          <span>{t.actions.status}</span>
          {template ? <input {...status} /> : <input {...status} type="number" min={refusal ? 400 : 200} max={599} />}
        </label>
      )}
      {refusal && step && (
        <label class="field">
          <span>{t.steps.exceptionType}</span>
          {types.length === 0 ? (
            <input {...bind("exceptionType")} />
          ) : (
            <select {...bind("exceptionType")}>
              <option value="">{t.steps.noType}</option>
              {types.map((type) => (
                <option value={type} translate={false}>
                  {visible(type)}
                </option>
              ))}
            </select>
          )}
        </label>
      )}
      {!refusal && !method && (
        <label class="field">
          <span>{t.actions.contentType}</span>
          <input {...bind("contentType")} placeholder={t.actions.guessed} />
        </label>
      )}
      <label class="field">
        <span>
          {refusal ? t.actions.message : method ? t.actions.returnValue : t.actions.body}{" "}
          {(refusal || !step) && <span class="muted">{t.common.optional}</span>}
        </span>
        {method?.shape && (
          <small class="shape">
            <Text value={method.shape} mono />
          </small>
        )}
        <textarea {...bind("body")} class="mono" rows={3} autocapitalize="off" />
        <small aria-live="polite">
          {!value.body && <Prose text={emptyBodyHint(props)} />}
          {!refusal && !template && isBrokenJson(value.body) && (method ? t.actions.valueNotJson : t.actions.notJson)}
        </small>
        {!refusal && !step && !method && storedStatus === undefined && <small>{t.actions.methodValue}</small>}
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
  focused?: boolean;
  onChange: (value: string) => void;
}

export function ReasonField({ value, focused = true, onChange }: ReasonProps) {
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
