import { useLayoutEffect, useRef } from "preact/hooks";
import type { Operation } from "../api/types";
import { useQuery } from "../api/useQuery";
import { t } from "../i18n";
import { setFilters } from "../lib/route";
import { visible } from "../lib/visible";

interface SelectProps<Value> {
  label: string;
  value: Value;
  options: (readonly [Value, string])[];
  onChange: (value: Value) => void;
  name: string;
}

export function Select<Value extends string>({ label, value, options, onChange, name }: SelectProps<Value>) {
  return (
    <select
      name={name}
      aria-label={label}
      value={value}
      onChange={(event) => onChange(event.currentTarget.value as Value)}
    >
      {options.map(([value, text]) => (
        <option key={value} value={value}>
          {text}
        </option>
      ))}
    </select>
  );
}

interface TextFilterProps {
  name: string;
  label: string;
  value?: string;
  onChange: (value: string) => void;
}

export const fieldPattern = "[^=]+=.+";

/** Applies what is still being typed, and waits for the page to show it. Returns false if a filter is invalid. */
export async function applyTypedFilters(): Promise<boolean> {
  // On a touch screen, a tap on a button may leave the focus in the field.
  if (document.activeElement instanceof HTMLInputElement) document.activeElement.blur();
  await new Promise((resolve) => setTimeout(resolve));
  return document.querySelector<HTMLInputElement>("main input:invalid")?.reportValidity() ?? true;
}

/** Applies on Enter, on leaving the field, and as soon as it is emptied. */
export function TextFilter({ name, label, value = "", onChange }: TextFilterProps) {
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (field.current) field.current.value = value;
  }, [value]);
  return (
    <input
      ref={field}
      class="text-filter"
      type="search"
      name={name}
      placeholder={label}
      aria-label={label}
      autocomplete="off"
      autocapitalize="off"
      spellcheck={false}
      onInput={({ currentTarget: input }) => {
        if (!input.value) onChange("");
      }}
      {...(name === "field" && { pattern: fieldPattern, title: label })}
      onChange={({ currentTarget: input }) => onChange(input.value.trim())}
    />
  );
}

export function OperationFilter({ value = "" }: { value?: string }) {
  const known = useQuery<{ operations: Operation[] }>("operations", false).data?.operations ?? [];
  const names = new Set(["", ...known.map(({ name }) => name), value]);
  return (
    <Select
      name="operation"
      label={t.fields.operation}
      value={value}
      options={[...names].map((name) => [name, visible(name) || t.common.allOperations])}
      onChange={(operation) => setFilters({ operation })}
    />
  );
}

export const ranges = ["15m", "1h", "6h", "24h", "7d", "30d"] as const;
export type Range = (typeof ranges)[number];

export const asRange = (text?: string) => ranges.find((range) => range === text);

export function RangeFilter({ value }: { value: Range }) {
  return (
    <div class="segments" role="group" aria-label={t.common.range}>
      {ranges.map((range) => (
        <button aria-pressed={range === value} onClick={() => setFilters({ range })}>
          {t.ranges[range]}
        </button>
      ))}
    </div>
  );
}
