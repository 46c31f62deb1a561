// SPDX-License-Identifier: Apache-2.0
// The statements on the receipt table. Those that share a round trip cannot take parameters, so they contain the id.
// It has passed isWellFormed, and holds only hex digits and hyphens.
import { randomBytes } from "node:crypto";
import type { QueryConfig, QueryResult, QueryResultRow } from "pg";
import type { Catalog } from "./catalog";
import { hasSqlState, ReceiptError } from "./error";
import { keptParts, type Run } from "./kept-parts";
import type { Content } from "./response";

const OPEN = 0;
const TOMBSTONE = -1;
const HORIZON_STEP_SECONDS = 3600;
const MAX_CLEAN_UP_MILLIS = 10_000;
const BATCH_ROWS = 500;
const UNDEFINED_TABLE = "42P01";
const CONTENTION = ["55P03", "40001"];
// Statements in one query are one transaction.
const SHORT_WAIT = "SELECT set_config('lock_timeout', '1s', true)";

/** Runs each statement on a free connection. */
export interface Queryable {
  query<Row extends QueryResultRow>(statement: string | QueryConfig, values?: unknown[]): Promise<QueryResult<Row>>;
}

/** For a migration, if the application's own user may not create tables. */
export const CREATE_TABLE = `CREATE TABLE IF NOT EXISTS nebis_receipt (id varchar(60) COLLATE "C" PRIMARY KEY,
  status integer NOT NULL, headers text, body bytea, identity char(16), horizon bigint, previous_horizon bigint)`;

const now = () => Math.floor(Date.now() / 1000);
const timeOf = (attempt: string) => Number(attempt.slice(0, 10));
export const identityOf = (attempt: string) => attempt.slice(11, 27);
/** The id of the row that stands for writes outside the attempt's transaction. It sorts beside the attempt's own. */
const otherWritesOf = (attempt: string) => `${attempt.slice(0, 27)}+${attempt.slice(28)}`;

function isAccepted(attempt: string, table: string): string {
  return `EXISTS (SELECT FROM ${table} WHERE id = 'table' AND identity = '${identityOf(attempt)}'
    AND horizon <= ${timeOf(attempt)})`;
}

export function openStatement(attempt: string, table: string): string {
  return `INSERT INTO ${table} (id, status) SELECT '${attempt}', ${OPEN} WHERE ${isAccepted(attempt, table)}
    ON CONFLICT DO NOTHING`;
}

export function signStatement(run: Run, table: string, content: Content): QueryConfig & { text: string } {
  return {
    text: `UPDATE ${table} SET status = $2, headers = $3, body = $4 WHERE id = $1 AND status = ${OPEN}`,
    values: [run.attempt, ...keptParts(content, run)],
  };
}

/** The statements of the watching form. While the row is open, `headers` names the run that has inserted it. */
export class WatchedRow {
  readonly findOwn: string;
  readonly withdraw: string;

  constructor(
    private readonly run: Run,
    private readonly owner: string,
    private readonly catalog: Catalog,
  ) {
    const isOwn = `id = '${run.attempt}' AND status = ${OPEN} AND headers = '${owner}'`;
    this.findOwn = `SELECT FROM ${catalog.table} WHERE ${isOwn}`;
    this.withdraw = `UPDATE ${catalog.table} SET status = ${TOMBSTONE} WHERE ${isOwn}`;
  }

  /**
   * At SERIALIZABLE, reading the table would make the application's transactions conflict. The catalog's copy serves
   * there, because no tombstone is deleted within an hour of the time at which its id was still accepted.
   */
  open(isInApplicationsTransaction = false): string {
    const { owner } = this;
    const { attempt } = this.run;
    const { table, identity, horizon, readAt } = this.catalog;
    const wasAccepted = identity === identityOf(attempt) && horizon <= timeOf(attempt);
    const isRecent = performance.now() - readAt < (HORIZON_STEP_SECONDS * 1000) / 2;
    const exception =
      isInApplicationsTransaction && wasAccepted && isRecent
        ? "current_setting('transaction_isolation') = 'serializable' OR"
        : "";
    return `INSERT INTO ${table} (id, status, headers) SELECT '${attempt}', ${OPEN}, '${owner}'
      WHERE ${exception} ${isAccepted(attempt, table)} ON CONFLICT DO NOTHING`;
  }

  sign(content: Content): QueryConfig {
    const { text, values } = signStatement(this.run, this.catalog.table, content);
    return { text: `${text} AND headers = '${this.owner}'`, values };
  }

  insertSigned(content: Content): QueryConfig {
    const { table } = this.catalog;
    return {
      text: `INSERT INTO ${table} (id, status, headers, body) SELECT $1, $2, $3, $4
        WHERE ${isAccepted(this.run.attempt, table)} ON CONFLICT DO NOTHING`,
      values: [this.run.attempt, ...keptParts(content, this.run)],
    };
  }
}

/** This commits before it looks for a tombstone, and `close` does the opposite. So one of them sees the other. */
export async function markOtherWrite(pool: Queryable, attempt: string): Promise<void> {
  await pool.query(
    `INSERT INTO nebis_receipt (id, status) VALUES ('${otherWritesOf(attempt)}', ${OPEN}) ON CONFLICT DO NOTHING`,
  );
  if ((await pool.query(`SELECT FROM nebis_receipt WHERE id = '${attempt}' AND status = ${TOMBSTONE}`)).rowCount) {
    throw new ReceiptError("The request has lost its transaction and may be retried, so it can no longer write.");
  }
}

async function readState(pool: Queryable): Promise<{ identity?: string; horizon: number }> {
  const { rows } = await pool.query<{ identity: string; horizon: unknown }>(
    "SELECT identity, horizon FROM nebis_receipt WHERE id = 'table'",
  );
  return { identity: rows[0]?.identity, horizon: Number(rows[0]?.horizon ?? 0) };
}

export async function describe(pool: Queryable): Promise<object> {
  let state = await readState(pool).catch(async (error: unknown) => {
    if (!hasSqlState(error, UNDEFINED_TABLE)) throw error;
    await pool
      .query(`SELECT pg_advisory_xact_lock(hashtext('nebis_receipt')); ${CREATE_TABLE}`)
      .catch((cause: unknown) => {
        throw new ReceiptError("The table nebis_receipt cannot be created. Run CREATE_TABLE in a migration.", {
          cause,
        });
      });
  });
  if (!state?.identity) {
    await pool.query(
      "INSERT INTO nebis_receipt (id, status, identity, horizon) VALUES ('table', 0, $1, 0) ON CONFLICT DO NOTHING",
      [randomBytes(8).toString("hex")],
    );
    state = await readState(pool);
  }
  return { table: state.identity, time: Math.max(now(), state.horizon), reports_writes: true };
}

/** Returns the reason why this table is no evidence for the attempt, if there is one. */
export async function objection(pool: Queryable, attempt: string): Promise<string | undefined> {
  const { identity, horizon } = await readState(pool);
  if (identity !== identityOf(attempt)) return "other-table";
  return timeOf(attempt) < horizon ? "expired" : undefined;
}

export async function close(pool: Queryable, id: string): Promise<object> {
  try {
    await pool.query(
      `${SHORT_WAIT}; INSERT INTO nebis_receipt (id, status) VALUES ('${id}', ${TOMBSTONE}) ON CONFLICT DO NOTHING`,
    );
  } catch (error) {
    if (hasSqlState(error, ...CONTENTION)) return { id, outcome: "running" };
    throw error;
  }
  // The application may have changed how pg parses numbers and bytes.
  const { rows } = await pool.query<{ status: unknown; headers: string; body: string | null }>(
    `SELECT status, headers, encode(body, 'base64') AS body FROM nebis_receipt WHERE id IN ($1, $2)
      ORDER BY status DESC`,
    [id, otherWritesOf(id)],
  );
  const outcome = await objection(pool, id); // last, because clean-up may just have deleted the receipt
  if (outcome) return { id, outcome };
  const [row] = rows;
  if (!row) throw new ReceiptError("A row of nebis_receipt is missing. The pool must not read from a replica.");
  const status = Number(row.status);
  if (status <= OPEN) return { id, outcome: status === OPEN ? "unsigned" : "closed" };
  return {
    id,
    outcome: "committed",
    status,
    headers: JSON.parse(row.headers) as unknown,
    body: row.body?.replaceAll("\n", "") ?? null,
  };
}

/**
 * Deletes rows below the previous horizon, because an open that is under way may still see that one.
 * What takes too long is left to the next run.
 */
export async function cleanUp(pool: Queryable, retentionSeconds: number): Promise<void> {
  const deadline = performance.now() + MAX_CLEAN_UP_MILLIS;
  const wanted = now() - retentionSeconds;
  await pool.query(
    "UPDATE nebis_receipt SET previous_horizon = horizon, horizon = $1 WHERE id = 'table' AND horizon <= $2",
    [wanted, wanted - HORIZON_STEP_SECONDS],
  );
  while (performance.now() < deadline) {
    const { rowCount } = await pool.query(`DELETE FROM nebis_receipt WHERE id IN (SELECT id FROM nebis_receipt
      WHERE id < (SELECT lpad(previous_horizon::text, 10, '0') FROM nebis_receipt WHERE id = 'table')
      ORDER BY id LIMIT ${BATCH_ROWS} FOR UPDATE SKIP LOCKED)`);
    if (rowCount !== BATCH_ROWS) return;
  }
}
