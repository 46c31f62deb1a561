import type { Step, StoredRecord } from "../api/types";
import { Text } from "./Text";

/** People know a step by the key of its request. */
export const shownKey = ({ parent, key }: StoredRecord) => parent?.key ?? key;

export const stepLabel = ({ name, item }: Pick<Step, "name" | "item">) => (item ? `${name}[${item}]` : name);

/** Lists the steps of a request that have or may have happened. */
export function effectsOf({ progress, standing }: StoredRecord): string {
  const steps =
    standing?.effects.map(({ step, item }) => ({ name: step, item })) ??
    progress?.steps.filter((step) => step.may_have_effect);
  return steps?.map(stepLabel).join(", ") ?? "";
}

/** "POST /payments", or nothing. */
export const requestLine = ({ method, path }: StoredRecord) => [method, path].filter(Boolean).join(" ");

export function BusinessFields({ record }: { record: StoredRecord }) {
  return (
    <div class="business-fields">
      {Object.entries(record.fields).map(([name, value]) => (
        <span key={name}>
          <span class="muted">
            <Text value={name} />
          </span>{" "}
          <Text value={value} />
        </span>
      ))}
    </div>
  );
}

/** Says what a record is about: its business fields, method and path. */
export function RequestSummary({ record }: { record: StoredRecord }) {
  return (
    <>
      <BusinessFields record={record} />
      <small class="clamp">
        <Text value={requestLine(record)} />
      </small>
    </>
  );
}
