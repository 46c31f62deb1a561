// The JSON of /api/v1/, which api/v1/openapi.json describes. Times are ISO 8601 strings.

export const statuses = ["unknown", "processing", "success", "rejected", "fail", "marked"] as const;
export type RecordStatus = (typeof statuses)[number];

export const answers = ["fresh", "replays", "in_progress", "mismatches", "unknown", "other"] as const;
export type Counts = Record<(typeof answers)[number] | "requests" | "duplicates" | "duplicate_rate", number>;

export interface Session {
  user: string | null;
  role: "viewer" | "operator";
  bodies: boolean;
  login: "none" | "password" | "header";
  /** `analysis.enabled` in the configuration of the server. */
  analysis: boolean;
  version: string;
}

export interface Cause {
  kind: "exception" | "upstream-failure" | "lost-owner" | "unrecorded";
  exception_type: string;
  detail: string;
  request_id: string;
  method: string;
  path: string;
}

/** Only `bytes` is present unless the request asked for bodies. */
export interface StoredBody {
  bytes: number;
  body?: string;
  encoding?: "text" | "base64";
  truncated?: boolean;
}

export interface StoredResponse extends StoredBody {
  status: number;
  tombstone: boolean;
  headers?: { name: string; value: string }[];
}

/** The nulls stand for a step without a record. */
export interface Step {
  name: string;
  item: string;
  id: string | null;
  status: RecordStatus | null;
  awaits_outcome: boolean;
  attempts: number;
  created: string | null;
  updated: string | null;
  started: boolean;
  /** It has or may have happened. */
  may_have_effect: boolean;
  failure_is_final: boolean;
  difference: "skipped" | "arguments" | null;
}

export interface Progress {
  unfinished: boolean;
  resumable: boolean;
  resume_until: string;
  steps: Step[];
  has_time_limit: boolean;
  stopped: boolean;
  stop_reason: string;
  has_difference: boolean;
  undoing: boolean;
  purge_changes_keys: boolean;
  refused_undos: string[];
  truncated: boolean;
}

export interface Standing {
  open: boolean;
  request: string;
  count: number;
  effects: { step: string; item: string; key: string }[];
}

/** What the retries of a method get in place of a response. */
export interface ReturnValue {
  void: boolean;
  shape: string;
  has_status: boolean;
  /** The exceptions that a step's refusal may have; empty if any. */
  refusal_types: string[];
}

export interface StoredRecord {
  id: string;
  operation: string;
  status: RecordStatus;
  version: number;
  attempts: number;
  /** Key, caller and tenant are null if the store has only their digest. */
  key: string | null;
  caller: string | null;
  tenant: string | null;
  method: string | null;
  path: string | null;
  request_id: string | null;
  /** The business fields. */
  fields: Record<string, string>;
  response_status: number | null;
  created: string;
  updated: string;
  expires: string;
  lease_expires: string | null;
  instance: string;
  outcome_ref: string;
  receipt: string | null;
  request_hash: string;
  data_source: string;
  table: string;
  archived: boolean;
  has_resolver: boolean;
  /** It is unknown, or its lease has ended. */
  awaits_outcome: boolean;
  has_server_error: boolean;
  correctable: boolean;
  /** The method's own transaction has rolled back, or may have. */
  rows_missing: boolean;
  provider_key: string | null;
  return_value: ReturnValue | null;
  /** Set for a request with steps. */
  progress: Progress | null;
  standing: Standing | null;
  /** Set for a step. */
  parent: { id: string; item: string; correctable: boolean; key: string | null; open: boolean } | null;
  cause: Cause | null;
  response: StoredResponse | null;
  request: StoredBody | null;
  bodies_error: string;
}

export interface RecordFilter {
  status?: string;
  operation?: string;
  from?: string;
  to?: string;
  order?: string;
  archive?: string;
  response_status?: string;
  caller?: string;
  contains?: string;
  fields?: Record<string, string>;
  unsettled?: string;
  unfinished?: string;
  standing?: string;
}

export interface RecordCount {
  records: number;
  /** False if there may be more. */
  complete: boolean;
}

export interface RecordPage {
  records: StoredRecord[];
  next: string | null;
}

export interface SearchPage extends RecordPage {
  scanned: number;
  truncated: boolean;
}

export const outcomes = ["happened", "did-not-happen", "refused"] as const;
export type Outcome = (typeof outcomes)[number];
export type Action = Outcome | "purge" | "ask" | "accept-difference" | "acknowledge";

export interface ActionResult {
  result: "done" | "undecided" | "queued";
  record: StoredRecord | null;
  cached_for_millis: number;
}

export interface AuditEntry {
  id: string;
  time: string;
  actor: string;
  source: string;
  action: Action | "correct" | "accept-key-rule" | "resend" | "discard" | "copy" | "erase";
  operation: string;
  record_id: string;
  version: number;
  reason: string;
  result: "started" | "done" | "stale" | "failed" | "uncertain";
  detail: string;
}

export interface AuditPage {
  entries: AuditEntry[];
  next: string | null;
}

/** The consecutive entries of one action. */
export interface AuditAction {
  newest: AuditEntry;
  oldest_id: string;
  entries: number;
  actions: Partial<Record<AuditEntry["action"], number>>;
  results: Partial<Record<AuditEntry["result"], number>>;
}

export interface Anomaly {
  kind: "jumped" | "vanished";
  operation: string;
  rate: number;
  usual_rate: number;
}

export interface Stats {
  step_millis: number;
  totals: Counts;
  series: (Counts & { time: string })[];
  operations: (Counts & { operation: string })[];
  /** The operation is empty for the sum of several. */
  callers: { operation: string; caller: string; duplicates: number }[];
  keys: { operation: string; caller: string; record_id: string; key: string | null; duplicates: number }[];
  anomalies: Anomaly[];
  observed: { operation: string; would: string; requests: number }[];
  truncated: boolean;
}

export interface Lease {
  millis: number;
  verdict: "too-few" | "too-short" | "fits";
  attempts: number;
  p99_millis: number | null;
  p99_above_10s: boolean;
  advised_millis: number | null;
}

export interface Operation {
  name: string;
  key_rule: string;
  mode: string;
  enforcement: string;
  on_unknown: string;
  retention_millis: number;
  has_resolver: boolean;
  tables: string[];
  warnings: string[];
  counts: Counts;
  lease: Lease;
}

export interface Backend {
  name: string;
  driver: string;
  kind: "store" | "lock";
  available: boolean;
  error: string;
  latency_millis: number;
  needs_migration: boolean;
}

export interface Status {
  now: string;
  backends: Backend[];
  open: { operation: string; status: "unknown" | "processing"; records: number; oldest_millis: number }[];
  /** Those of the processing records whose lease has ended. */
  abandoned: Status["open"];
  /** All that needs a retry or an operator. A request and its steps count once. */
  problems: Status["open"];
  count_limit: number;
}

export interface Problem {
  code?: string;
  detail?: string;
  hint?: string;
  /** With the code "stale": the record as it is now, and the last action that was done on it. */
  record?: StoredRecord | null;
  last_action?: AuditEntry | null;
  earlier_try?: "none" | "applied" | "uncertain";
}
