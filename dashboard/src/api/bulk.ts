// The JSON of /api/v1/bulk/.
import type { Problem } from "./types";

export const verbs = ["settle", "ask", "purge"] as const;
export type Verb = (typeof verbs)[number];

export interface FileInfo {
  encoding: string;
  columns: string[];
  match: string[];
  outcome_column: string;
  sheet: string;
  sheets: string[];
}

export interface Row {
  state: "ready" | "unchanged" | "unmatched" | "problem";
  /** 0 without a file. */
  line: number;
  value: string;
  record_id: string;
  code: string;
  message: string;
}

export interface Example {
  row: Row;
  status: number;
  headers: { name: string; value: string }[];
  body: string;
  tombstone: boolean;
}

export interface RecordGroup {
  count: number;
  rows: Row[];
}

export interface Total {
  count: number;
  /** Empty if no amounts are compared. */
  sum: string;
}

export interface BalanceItem {
  /** The line or the record id, by which it is marked as explained. */
  name: string;
  value: string;
  amount: string;
}

export interface Hold {
  code:
    | "unexplained-row"
    | "cut-off"
    | "missing-payments"
    | "not-checked"
    | "no-range"
    | "after-file"
    | "no-late-row"
    | "no-early-row";
  records: number;
  message: string;
}

export const fileTotals = ["matched", "unpaid", "foreign", "explained", "unexplained"] as const;
export const recordTotals = ["succeeded_listed", "succeeded_missing", "unknown_listed", "unknown_unlisted"] as const;
export type TotalName = (typeof fileTotals)[number] | (typeof recordTotals)[number];

export interface Balance extends Record<TotalName, Total> {
  unexplained_rows: BalanceItem[];
  missing_records: BalanceItem[];
  holds: Hold[];
  booking_delay_millis: number;
  suggested_unit: string;
  suggested_negative: boolean;
}

export interface Plan {
  verb: Verb;
  count: number;
  happened: number;
  refused: number;
  did_not_happen: number;
  unchanged: number;
  unmatched: number;
  problems: number;
  doubtful: RecordGroup;
  unmentioned: RecordGroup;
  /** It is not part of `count`. */
  to_free: number;
  from: string | null;
  to: string | null;
  file: FileInfo | null;
  balance: Balance | null;
  warnings: string[];
  examples: Example[];
  rows: Row[];
  rows_truncated: boolean;
}

export interface Summary {
  count: number;
  done: number;
  stale: number;
  undecided: number;
  failed: number;
  remaining: number;
  stopped: boolean;
  error: string | null;
  cached_for_millis: number;
  rows: Row[];
}

export interface Job {
  id: string;
  state: "planning" | "planned" | "applying" | "finished" | "failed";
  progress: number;
  plan: Plan | null;
  summary: Summary | null;
  error: (Problem & { status: number }) | null;
}
