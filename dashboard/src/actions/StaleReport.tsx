import { useLayoutEffect, useRef } from "preact/hooks";
import type { AuditEntry, Problem, StoredRecord } from "../api/types";
import { StatusBadge } from "../components/Badge";
import { Fact, Facts } from "../components/Layout";
import { Notice } from "../components/States";
import { Table } from "../components/Table";
import { Text, Timestamp } from "../components/Text";
import { t } from "../i18n";
import { recordHref } from "../lib/route";

const tones = { none: "bad", applied: "good", uncertain: "warning" } as const;

function Changes({ seen, now }: { seen: StoredRecord; now?: StoredRecord | null }) {
  const fields = (["status", "attempts", "version", "updated"] as const).filter((field) =>
    now ? now[field] !== seen[field] : field === "status",
  );
  function show(record: StoredRecord, field: (typeof fields)[number]) {
    if (field === "status") return <StatusBadge record={record} />;
    return field === "updated" ? <Timestamp time={record.updated} /> : record[field];
  }
  return (
    <Table
      compact
      rows={fields}
      rowKey={(field) => field}
      columns={[
        { title: "", cell: (field) => <span class="muted">{t.fields[field]}</span> },
        { title: t.stale.before, cell: (field) => show(seen, field) },
        { title: t.stale.now, cell: (field) => (now ? show(now, field) : t.stale.gone) },
      ]}
    />
  );
}

function LastAction({ entry }: { entry: AuditEntry }) {
  return (
    <section>
      <h3>{t.stale.lastAction}</h3>
      <Facts>
        <Fact name={t.audit.actor}>
          <Text value={entry.actor} />
        </Fact>
        <Fact name={t.audit.action}>{t.audit.actions[entry.action]}</Fact>
        <Fact name={t.audit.time}>
          <Timestamp time={entry.time} />
        </Fact>
        <Fact name={t.audit.reason}>
          <Text value={entry.reason} block />
        </Fact>
      </Facts>
    </section>
  );
}

/** The first try of an action whose reply was lost makes the second one stale. */
export function staleVerdict({ earlier_try }: Problem): string {
  if (earlier_try === "applied") return t.stale.applied;
  return earlier_try === "uncertain" ? t.stale.perhapsApplied : t.stale.notApplied;
}

/** Explains a 409: what has changed since the operator loaded the record, and who changed it. */
export function StaleReport({ seen, problem, onClose }: { seen: StoredRecord; problem: Problem; onClose: () => void }) {
  const link = useRef<HTMLAnchorElement>(null);
  useLayoutEffect(() => link.current?.focus({ preventScroll: true }), []);
  const { last_action: last, earlier_try: earlier = "none" } = problem;
  return (
    <div class="dialog-body">
      <Notice tone={tones[earlier]}>{staleVerdict(problem)}</Notice>
      <div class="card">
        <Changes seen={seen} now={problem.record} />
      </div>
      {last && last.version >= seen.version && <LastAction entry={last} />}
      {earlier === "none" && last !== undefined && (last?.version ?? -1) < seen.version && <p>{t.stale.noOperator}</p>}
      <footer class="controls">
        <button onClick={onClose}>{t.common.close}</button>
        <a ref={link} class="button primary" href={recordHref(seen.id)} onClick={onClose}>
          {t.stale.open}
        </a>
      </footer>
    </div>
  );
}
