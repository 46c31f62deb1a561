import type { ComponentChildren } from "preact";
import { Choice, outcomeOptions, ResponseFields } from "../actions/Fields";
import { type FileInfo, verbs } from "../api/bulk";
import { post } from "../api/client";
import { useQuery } from "../api/useQuery";
import { ErrorNotice } from "../components/States";
import { Prose } from "../components/Text";
import { t } from "../i18n";
import { type BulkTask, columnNames, type DraftProps, type Upload } from "./draft";
import { AmountFields, ColumnField, MatchFields, OutcomeColumnFields } from "./FileFields";

/** `columns` are those of the file, if there is one. */
function SettleFields({ draft, change, columns }: DraftProps & { columns?: string[] }) {
  const { outcome } = draft;
  const byColumn = outcome === "column";
  return (
    <>
      <Choice
        name="outcome"
        legend={t.actions.outcome}
        value={outcome}
        options={[...outcomeOptions(), ...(columns ? [["column", t.bulk.byColumn] as const] : [])]}
        onChange={(outcome) => change({ outcome })}
      />
      {byColumn && columns && <OutcomeColumnFields draft={draft} change={change} columns={columns} />}
      {(byColumn || outcome === "happened") && (
        <ResponseFields template refusal={false} value={draft.response} onChange={(response) => change({ response })} />
      )}
      {(byColumn ? draft.values.refused : outcome === "refused") && (
        <fieldset name="refusal">
          {byColumn && <legend class="muted">{t.bulk.forRefused}</legend>}
          <ResponseFields template refusal value={draft.refusal} onChange={(refusal) => change({ refusal })} />
        </fieldset>
      )}
      {outcome && outcome !== "did-not-happen" && (
        <small>
          <Prose text={t.bulk.templateHint} />
        </small>
      )}
    </>
  );
}

const inspect = (file: string) => post<FileInfo>("bulk/columns", JSON.parse(file) as object);

function FileForm({ file, draft, change }: DraftProps & { file: Upload }) {
  const { encoding, sheet } = draft;
  const { data, error } = useQuery(JSON.stringify({ upload: file.id, encoding, sheet }), false, inspect);
  const fields = { draft, change, columns: data ? columnNames(data) : [] };
  return (
    <>
      {error && <ErrorNotice error={error} />}
      {data && data.sheets.length > 1 && (
        <ColumnField
          name="sheet"
          label={t.bulk.sheet}
          columns={data.sheets}
          value={data.sheet}
          onChange={(sheet) => change({ sheet })}
        />
      )}
      <MatchFields {...fields} />
      <AmountFields {...fields} />
      <Choice
        name="verb"
        legend={t.audit.action}
        value={draft.verb}
        options={verbs.map((verb) => [verb, t.bulk.verbs[verb]] as const)}
        onChange={(verb) => change({ verb })}
      />
      {draft.verb === "settle" && <SettleFields {...fields} />}
    </>
  );
}

interface BulkFormProps extends DraftProps {
  task: BulkTask;
  onPreview: () => void;
  onClose: () => void;
  /** Why the last preview failed. */
  children: ComponentChildren;
}

export function BulkForm({ task, onPreview, onClose, children, ...fields }: BulkFormProps) {
  return (
    <form
      autocomplete="off"
      onSubmit={(event) => {
        event.preventDefault();
        onPreview();
      }}
    >
      {children}
      {task.file ? <FileForm file={task.file} {...fields} /> : task.verb === "settle" && <SettleFields {...fields} />}
      <footer class="controls">
        <button type="button" onClick={onClose}>
          {t.common.cancel}
        </button>
        <button type="submit" class="primary">
          {t.bulk.preview}
        </button>
      </footer>
    </form>
  );
}
