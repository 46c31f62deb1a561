import { useState } from "preact/hooks";
import { get, type Parameters, post, withQuery } from "../api/client";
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
  if (!record && !oldest) return post<Actions>("audit/actions", { text, action, cursor });
  const { entries, next } = await loadEntries(query);
  return { actions: entries.map(asAction), next };
}

/** The entries of the actions that the list shows for this query. */
async function loadExport(query: Parameters): Promise<AuditPage> {
  if (query.record || query.oldest || !(query.text || query.action)) return loadEntries(query);
  const { actions, next } = await loadActions(JSON.stringify(query));
  const entries = [];
  for (const action of actions) {
    let page: AuditPage = { entries: [action.newest], next: action.entries > 1 ? action.newest.id : null };
    entries.push(...page.entries);
    while (page.next) {
      page = await loadEntries({ oldest: action.oldest_id, cursor: page.next, limit: "500" });
      entries.push(...page.entries);
    }
  }
  return { entries, next };
}

/** The text may be a key, so it stays out of the address. It outlives the page, for the way back from a record. */
let rememberedText = "";

function rememberText(text: string) {
  rememberedText = text;
  setFilters({}); // back to the first page
}

export function Audit({ query: address }: { query: Parameters }) {
  const [text, setText] = useState(rememberedText);
  const query: Parameters = { ...address, text };
  const { record, oldest, action = "", cursor } = query;
  const page = useQuery(JSON.stringify(query), 30, loadActions);
  return (
    <>
      <PageHeader {...t.pages.audit}>
        <ExportButton
          load={(cursor, limit) => loadExport({ ...query, cursor, limit: String(limit) })}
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
          <TextFilter
            name="text"
            label={t.audit.filter}
            value={text}
            onChange={(text) => {
              setText(text);
              rememberText(text);
            }}
          />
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
              <Empty
                icon="search"
                title={next ? t.records.noMatchYet : t.audit.noMatch}
                help={text && t.audit.noMatchHelp}
              />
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
