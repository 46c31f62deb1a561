import { get, type Parameters, withQuery } from "../api/client";
import type { AuditAction, AuditPage } from "../api/types";
import { useQuery } from "../api/useQuery";
import { asAction, AuditTable } from "../components/AuditTable";
import { ExportButton } from "../components/ExportButton";
import { Select, TextFilter } from "../components/Filters";
import { Card, PageHeader } from "../components/Layout";
import { Empty, Loaded, Notice } from "../components/States";
import { Pager } from "../components/Table";
import { Text } from "../components/Text";
import { t } from "../i18n";
import { downloadCsv } from "../lib/csv";
import { href, setFilters } from "../lib/route";

const exported = ["time", "actor", "source", "action", "operation", "record_id", "reason", "result", "detail"] as const;

interface Actions {
  actions: AuditAction[];
  next: string | null;
}

/** The entries of all records, of one `record`, or of the action that lies between `before` and `oldest`. */
async function loadEntries({ record, before, oldest = "", cursor, limit }: Parameters): Promise<AuditPage> {
  const page = await get<AuditPage>(withQuery("audit", { record, cursor: cursor ?? before, limit }));
  const entries = page.entries.filter(({ id }) => id >= oldest);
  return { entries, next: page.next && page.next > oldest ? page.next : null };
}

async function loadActions(request: string): Promise<Actions> {
  const query = JSON.parse(request) as Parameters;
  const { record, oldest, text, action, cursor } = query;
  if (!record && !oldest) return get<Actions>(withQuery("audit/actions", { text, action, cursor }));
  const { entries, next } = await loadEntries(query);
  return { actions: entries.map(asAction), next };
}

export function Audit({ query }: { query: Parameters }) {
  const { record, oldest, text, action = "", cursor } = query;
  const page = useQuery(JSON.stringify(query), 30, loadActions);
  return (
    <>
      <PageHeader {...t.pages.audit}>
        <ExportButton
          load={(cursor, limit) => loadEntries({ ...query, cursor, limit: String(limit) })}
          rowsOf={(page: AuditPage) => page.entries}
          save={(rows) => downloadCsv("nebis-audit.csv", exported, rows)}
        />
      </PageHeader>
      {(record ?? oldest) ? (
        <Notice tone="neutral">
          {record ? t.audit.ofRecord : t.audit.ofAction} {record && <Text value={record} mono />} ·{" "}
          <a href={href("audit")}>{t.audit.showAll}</a>
        </Notice>
      ) : (
        <div class="controls">
          <TextFilter name="text" label={t.audit.filter} value={text} onChange={(text) => setFilters({ text })} />
          <Select
            name="action"
            label={t.audit.action}
            value={action}
            options={[["", t.audit.allActions], ...Object.entries(t.audit.actions)]}
            onChange={(action) => setFilters({ action })}
          />
        </div>
      )}
      <Loaded query={page}>
        {({ actions, next }) => (
          <Card>
            {actions.length > 0 ? (
              <AuditTable actions={actions} withRecord />
            ) : Boolean(text) || action ? (
              <Empty icon="search" title={next ? t.records.noMatchYet : t.audit.noMatch} />
            ) : (
              <Empty icon="audit" title={t.audit.empty} help={t.audit.emptyHelp} />
            )}
            <Pager cursor={cursor} next={next} />
          </Card>
        )}
      </Loaded>
    </>
  );
}
