import { useLayoutEffect, useRef } from "preact/hooks";
import { type Parameters, withQuery } from "../../api/client";
import { type RecordCount, type RecordStatus, statuses } from "../../api/types";
import { useQuery } from "../../api/useQuery";
import { statusTones } from "../../components/Badge";
import { asRange, OperationFilter, ranges, Select, TextFilter } from "../../components/Filters";
import { t } from "../../i18n";
import { localTime, partialCount } from "../../lib/format";
import { setFilters } from "../../lib/route";
import { type Filters, privateNames, readsEachRecord } from "./useRecordList";

function StatusCount({ status, query: { operation, from, to, archive } }: { status: RecordStatus; query: Parameters }) {
  const { data } = useQuery<RecordCount>(withQuery("record-count", { status, operation, from, to, archive }), 60);
  return data ? <span class="count">{partialCount(data)}</span> : null;
}

function StatusFilter({ query, counted }: { query: Parameters; counted: boolean }) {
  const chosen = (query.status ?? "").toLowerCase().split(",");
  const toggle = (toggled: string) =>
    statuses.filter((status) => chosen.includes(status) !== (status === toggled)).join();
  return (
    <div class="chips" role="group" aria-label={t.fields.status}>
      {statuses.map((status) => (
        <button
          class={statusTones[status]}
          aria-pressed={chosen.includes(status)}
          onClick={() => setFilters({ status: toggle(status) })}
        >
          {t.statuses[status]}
          {counted && <StatusCount status={status} query={query} />}
        </button>
      ))}
    </div>
  );
}

/** The field shows local time. The address has UTC, so that it means the same to a colleague elsewhere. */
function TimeField({ name, value = "" }: { name: "from" | "to"; value?: string }) {
  const field = useRef<HTMLInputElement>(null);
  // A `value` property would erase a half-typed time at each refresh.
  useLayoutEffect(() => {
    const shown = localTime(value).slice(0, 16).replace(" ", "T");
    if (field.current && field.current.value !== shown) field.current.value = shown;
  }, [value]);
  return (
    <label class="inline-field">
      {t.records[name]}
      <input
        type="datetime-local"
        name={name}
        max="9999-12-31T23:59"
        ref={field}
        onChange={({ currentTarget: input }) => {
          if (input.value && input.validity.valid) setFilters({ [name]: new Date(input.value).toISOString() });
          else if (name === "to" && !input.validity.badInput) setFilters({ to: undefined });
        }}
      />
    </label>
  );
}

export function TimeFilter({ from, to }: Parameters) {
  const choice = to || (from && !asRange(from)) ? "between" : (from ?? "");
  const anHourAgo = () => new Date(Math.floor(Date.now() / 60_000 - 60) * 60_000).toISOString();
  return (
    <>
      <Select
        name="time"
        label={t.common.range}
        value={choice}
        options={[
          ["", t.records.anyTime],
          ...ranges.map((range) => [range, t.records.last(t.ranges[range])] as const),
          ["between", t.records.between],
        ]}
        onChange={(value) => setFilters({ from: value === "between" ? anHourAgo() : value, to: undefined })}
      />
      {choice === "between" && (
        <>
          <TimeField name="from" value={from} />
          <TimeField name="to" value={to} />
        </>
      )}
    </>
  );
}

export function TextFilters({ filters: { typed, change } }: { filters: Filters }) {
  return (
    <>
      {privateNames.map((name) => (
        <TextFilter
          name={name}
          label={t.records.filters[name]}
          value={typed[name]}
          onChange={(value) => change({ [name]: value })}
        />
      ))}
    </>
  );
}

export function RecordFilters({ query, filters }: { query: Parameters; filters: Filters }) {
  return (
    <div class="filters">
      <StatusFilter query={query} counted={!readsEachRecord(filters.filter)} />
      <div class="controls">
        <OperationFilter value={query.operation} />
        <TimeFilter from={query.from} to={query.to} />
        <Select
          name="order"
          label={t.records.order}
          value={query.order === "oldest" ? "oldest" : ""}
          options={[
            ["", t.records.orders.newest],
            ["oldest", t.records.orders.oldest],
          ]}
          onChange={(order) => setFilters({ order })}
        />
        <label class="inline-field">
          <input
            type="checkbox"
            checked={query.archive === "true"}
            onChange={(event) => setFilters({ archive: event.currentTarget.checked ? "true" : undefined })}
          />
          {t.records.archive}
        </label>
        <label class="inline-field">
          <input
            type="checkbox"
            checked={query.unfinished === "true"}
            onChange={(event) => setFilters({ unfinished: event.currentTarget.checked ? "true" : undefined })}
          />
          {t.steps.unfinished}
        </label>
        <label class="inline-field">
          <input
            type="checkbox"
            checked={query.standing === "true"}
            onChange={(event) => setFilters({ standing: event.currentTarget.checked ? "true" : undefined })}
          />
          {t.standing.open}
        </label>
      </div>
      <div class="controls text-filters">
        <TextFilters filters={filters} />
        <TextFilter
          name="response_status"
          label={t.records.filters.response_status}
          value={query.response_status}
          onChange={(response_status) => setFilters({ response_status })}
        />
      </div>
    </div>
  );
}
