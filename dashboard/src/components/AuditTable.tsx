import type { AuditAction, AuditEntry } from "../api/types";
import { t, translated } from "../i18n";
import { count } from "../lib/format";
import { href } from "../lib/route";
import { Badge, type Tone } from "./Badge";
import { RecordLink } from "./RecordLink";
import { Table } from "./Table";
import { Text, Timestamp } from "./Text";

const tones: Record<AuditEntry["result"], Tone> = {
  started: "info",
  done: "good",
  stale: "neutral",
  failed: "bad",
  uncertain: "warning",
};

export const asAction = (entry: AuditEntry): AuditAction => ({
  newest: entry,
  oldest_id: entry.id,
  entries: 1,
  actions: { [entry.action]: 1 },
  results: { [entry.result]: 1 },
});

/** The list of entries starts below its cursor, so that is the id after the newest one. */
function entriesHref({ newest, oldest_id }: AuditAction) {
  const cursor = (BigInt(`0x${newest.id}`) + BigInt(1)).toString(16).padStart(newest.id.length, "0");
  return href("audit", { oldest: oldest_id, before: cursor });
}

function counted<Name extends string>(counts: Partial<Record<Name, number>>, words: Record<Name, string>) {
  const pairs = Object.entries(counts) as [Name, number][];
  return pairs.map(([name, number]) => ({ name, text: words[name] + (pairs.length > 1 ? ` · ${count(number)}` : "") }));
}

export function AuditTable({ actions, withRecord }: { actions: AuditAction[]; withRecord: boolean }) {
  return (
    <Table
      rows={actions}
      rowKey={({ newest }) => newest.id}
      columns={[
        {
          title: t.audit.action,
          kind: "main",
          cell: ({ newest, actions }) => (
            <>
              {counted(actions, t.audit.actions).map(({ text }) => (
                <div>
                  <strong>{text}</strong>
                </div>
              ))}
              <small>
                <Timestamp time={newest.time} />
              </small>
            </>
          ),
        },
        withRecord && {
          title: t.fields.id,
          kind: "fit",
          cell: (action) => (
            <>
              {action.entries > 1 ? (
                <a class="row-link" href={entriesHref(action)}>
                  {t.bulk.records(count(action.entries))}
                </a>
              ) : (
                action.newest.record_id && <RecordLink id={action.newest.record_id} />
              )}
              <small>
                <Text value={action.newest.operation} />
              </small>
            </>
          ),
        },
        {
          title: t.audit.actor,
          cell: ({ newest }) => (
            <>
              <Text value={newest.actor} />
              <small>
                <Text value={newest.source} />
              </small>
            </>
          ),
        },
        {
          title: t.audit.reason,
          cell: ({ newest, entries }) => (
            <>
              <Text value={newest.reason} block />
              <small>{entries === 1 && <Text value={translated(newest.detail)} />}</small>
            </>
          ),
        },
        {
          title: t.audit.result,
          narrow: "bare",
          kind: "fit",
          cell: ({ results }) =>
            counted(results, t.audit.results).map(({ name, text }) => <Badge tone={tones[name]}>{text}</Badge>),
        },
      ]}
    />
  );
}
