import { emptyResponse, type ResponseDraft, takesResponse } from "../actions/Fields";
import type { FileInfo, Verb } from "../api/bulk";
import { type Outcome, outcomes, type RecordFilter, type StoredRecord } from "../api/types";

export interface Upload {
  name: string;
  /** Of the server's copy. */
  id: string;
}

/** What the operator chose before the dialog opened: records, all matches of a filter, or a file. */
export interface BulkTask {
  verb: Verb;
  records?: StoredRecord[];
  /** With a file, it limits the records that the file can name. */
  filter?: RecordFilter;
  file?: Upload;
  onApply?: () => void;
}

export const meanings = [...outcomes, "skip"] as const;

/** The dialog's form. */
export interface Draft {
  verb: Verb;
  /** It has no default, so that nobody settles a file of failed payments as happened by mistake. */
  outcome?: Outcome | "column";
  response: ResponseDraft;
  refusal: ResponseDraft;
  encoding: string;
  sheet: string;
  match: { column: string; what: string }[];
  /** What 1 in a record's amount is in the file; empty if they are the same. */
  amountUnit: string;
  amountSign: string;
  outcomeColumn: string;
  /** The values of the outcome column, separated by commas. */
  values: Partial<Record<(typeof meanings)[number], string>>;
  /** What is typed in the preview. It is kept here, because each change of an option makes a new preview. */
  reason: string;
  count: string;
  toFree: string;
  /** What has been typed about the file, and not checked yet. */
  coverage?: Partial<Record<"from" | "to" | "bookingDelay" | "explained", string>>;
}

/** What the operator changes in the preview. */
export interface PlanOptions {
  /** Includes the records that an operator has handled before. */
  again?: boolean;
  /** Includes the records whose own transaction may have rolled back. */
  rows_repaired?: boolean;
  free_unmentioned?: boolean;
  complete?: boolean;
  booking_delay?: string;
  /** Lists of lines and record ids, separated by semicolons. */
  explained?: string;
  /** The time that the file covers. It replaces that of the filter. */
  range?: { from?: string; to?: string };
}

export interface DraftProps {
  draft: Draft;
  change: (changes: Partial<Draft>) => void;
}

export const newDraft = (verb: Verb): Draft => ({
  verb,
  response: emptyResponse,
  refusal: emptyResponse,
  encoding: "",
  sheet: "",
  match: [{ column: "", what: "" }],
  amountUnit: "",
  amountSign: "",
  outcomeColumn: "",
  values: {},
  reason: "",
  count: "",
  toFree: "",
});

/** A column is named by its number if its title is missing or repeated. */
export const columnNames = ({ columns }: FileInfo) =>
  columns.map((title, index) =>
    title && columns.indexOf(title) === columns.lastIndexOf(title) ? title : String(index + 1),
  );

/** Pairs such as ["PAID", "happened"]. */
export const valueMeanings = ({ values }: Draft) =>
  meanings.flatMap((meaning) =>
    (values[meaning] ?? "")
      .split(/[,，]/)
      .map((value) => [value.trim(), meaning] as const)
      .filter(([value]) => value),
  );

const template = ({ status, body, contentType }: ResponseDraft) => ({
  status: status.trim() || undefined,
  body: body || undefined,
  content_type: contentType.trim() || undefined,
});

/** Leaves out what was typed into fields that a later choice has hidden. */
export function requestOf(
  { records, filter, file }: BulkTask,
  draft: Draft,
  { range, explained, ...options }: PlanOptions,
) {
  const comparesAmounts = draft.match.filter(({ column }) => column).length > 1;
  const outcome = draft.verb === "settle" ? draft.outcome : undefined;
  const settlement =
    outcome === "column"
      ? { response: template(draft.response), refusal: draft.values.refused ? template(draft.refusal) : undefined }
      : {
          outcome,
          response:
            outcome && takesResponse(outcome)
              ? template(outcome === "refused" ? draft.refusal : draft.response)
              : undefined,
        };
  return {
    action: draft.verb,
    records: records?.map(({ id, version, status }) => ({ id, version, status })),
    filter: range ? { ...filter, ...range } : filter,
    explained: explained?.split(";").map((list) => list.trim()),
    file: file && {
      upload: file.id,
      sheet: draft.sheet,
      encoding: draft.encoding,
      match: draft.match.filter(({ column }) => column).map(({ column, what }) => `${what.trim()}=${column}`),
      ...(comparesAmounts && {
        amount_unit: draft.amountUnit || undefined,
        amount_sign: draft.amountSign || undefined,
      }),
      ...(outcome === "column" && {
        outcome_column: draft.outcomeColumn,
        outcomes: Object.fromEntries(valueMeanings(draft)),
      }),
    },
    ...settlement,
    ...options,
  };
}
