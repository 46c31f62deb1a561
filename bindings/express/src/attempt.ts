// SPDX-License-Identifier: Apache-2.0
import { randomBytes } from "node:crypto";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type { QueryResult } from "pg";
import { type Catalog, switchRole } from "./catalog";
import type { Connection, Query, Writer } from "./connection";
import type { Database } from "./database";
import { hasSqlState, ReceiptError } from "./error";
import type { Run } from "./kept-parts";
import { type Content, headerOf, withHeader } from "./response";
import { objection, WatchedRow } from "./table";
import { ACKNOWLEDGEMENT, NO_WRITES } from "./wire";

const OUTCOME = "Idempotency-Outcome";
export const RETRY_STATUSES = [401, 407, 408, 425, 429];
/** No privilege, a read-only transaction, or no such table. */
const WRONG_PLACE = ["42501", "25006", "42P01"];
const MAX_TURN_MILLIS = 1000;
const MAX_LATE_COMMIT_MILLIS = 250;
const UNDONE: Content = {
  status: 503,
  reason: "",
  headers: [["Content-Type", "text/plain"]],
  body: Buffer.from("A write of this request timed out, and was rolled back."),
};
const ignore = () => undefined;

export async function within(millis: number, work: Promise<unknown>): Promise<void> {
  const timer = new AbortController();
  await Promise.race([work, sleep(millis, undefined, { signal: timer.signal }).catch(ignore)]);
  timer.abort();
}

/** GraphQL reports its errors with the status 200. */
function reportsFailure({ status, body }: Content): boolean {
  try {
    const { errors } = JSON.parse(body.toString()) as { errors?: unknown };
    return status >= 400 || (Array.isArray(errors) && errors.length > 0);
  } catch {
    return status >= 400;
  }
}

/** One attempt in the watching form: its row, and what that allows its response to say. */
export class Attempt implements Writer {
  /** It is true from the first try to commit the row, whose result may be unknown. */
  mayHaveRow = false;
  /** One of its statements might have written, or has failed transiently. */
  hasTried = false;
  readonly abandonedWrites: Query[] = [];
  private hasFailedTransiently = false;
  /** The commit of its row, after it has done something whose writes may go unnoticed. */
  private blindMark?: Promise<void>;
  private hasRow = false;
  /** A response without writes is stored, and no retry will follow it. */
  private isStoredForGood = false;
  /** Why the table has refused the row. */
  private refusal?: string;
  private commits: Promise<unknown> = Promise.resolve();
  private committing = 0;
  private readonly unfinished = new Set<Promise<void>>();
  private readonly row: WatchedRow;

  constructor(
    private readonly run: Run,
    private readonly database: Database,
    private readonly catalog: Catalog,
  ) {
    this.row = new WatchedRow(run, randomBytes(8).toString("hex"), catalog);
  }

  get needsRow(): boolean {
    return !this.hasRow && !this.isStoredForGood;
  }

  get harmless(): ReadonlySet<string> {
    return this.catalog.harmless;
  }

  noteTransientFailure(): void {
    this.hasTried = this.hasFailedTransiently = true;
  }

  /** From now on it counts as external. */
  loseSight(): Promise<void> {
    this.blindMark ??= this.commitRow().catch((error: unknown) => {
      if (this.refusal) throw error;
      return this.commitRow();
    });
    return this.blindMark;
  }

  track(): () => void {
    this.hasTried = true;
    let finish!: () => void;
    const work = new Promise<void>((resolve) => (finish = resolve));
    this.unfinished.add(work);
    return () => {
      this.unfinished.delete(work);
      finish();
    };
  }

  async commitRow(): Promise<void> {
    if (!this.needsRow) return;
    const hadRow = this.mayHaveRow;
    this.mayHaveRow = true;
    if ((await this.query(this.row.open())).rowCount || (await this.query(this.row.findOwn)).rowCount) {
      this.hasRow = true;
      return;
    }
    this.mayHaveRow = hadRow;
    if (this.isStoredForGood) return;
    await this.noteRefusal();
    throw new ReceiptError(
      "This request may be retried by now, so it can no longer write. If the write may repeat, run it in unwatched().",
    );
  }

  async prepareCommit(connection: Connection): Promise<(hasCommitted: boolean) => void> {
    const earlier = this.commits;
    let finish!: () => void;
    this.commits = Promise.all([earlier, new Promise<void>((resolve) => (finish = resolve))]);
    const end = (hasCommitted: boolean) => {
      if (hasCommitted) this.hasRow = true;
      this.committing--;
      finish();
    };
    try {
      // Two inserts at once would fail at REPEATABLE READ. The limit leaves a deadlock for the database to find.
      if (this.committing++ > 0) await within(MAX_TURN_MILLIS, earlier);
      if (this.needsRow && !(await this.insertRow(connection))) await this.commitRow();
      return end;
    } catch (error) {
      end(false);
      throw error;
    }
  }

  /** Stores the response if that is possible, and returns what is sent. */
  async finish(given: Content, onError: (error: unknown) => void): Promise<Content> {
    await this.blindMark?.catch(onError);
    const response = this.abandonedWrites.length > 0 && !reportsFailure(given) ? UNDONE : given;
    // Without its row, the table would deny writes that nobody has seen.
    const isUnmarked = this.blindMark && !this.hasRow && response.status >= 500 && !headerOf(response, OUTCOME);
    const content = isUnmarked ? withHeader(response, OUTCOME, "unknown") : response;
    const stated = headerOf(content, OUTCOME);
    if (content.status >= 500 && stated !== "final") {
      if (stated === "not-executed" && this.mayHaveRow) await this.withdraw().catch(onError);
      return this.refused() ?? withHeader(content, ACKNOWLEDGEMENT, this.mayHaveRow ? "failed" : "rolled-back");
    }
    // If the application has caught a refusal, its response may claim what has not happened.
    const refused = this.refused();
    if (refused) return refused;
    const isComplete = !content.isPartial && (await this.awaitWrites());
    const written = stated ? content : withHeader(content, OUTCOME, "final");
    let sent = written;
    try {
      if (!isComplete) {
        await this.commitRow(); // what still runs may yet fail, so a lost response holds the key
      } else if (!this.mayHaveRow || !(await this.query(this.row.sign(written))).rowCount) {
        if (this.needsRow) sent = (await this.storeUnwritten(content)) ?? written;
      }
    } catch (error) {
      // The gateway stores the response too. If it is lost as well, the row or its absence still decides.
      if (!this.refusal) onError(error);
      if (isComplete && !this.mayHaveRow) sent = withHeader(content, ...NO_WRITES);
    }
    return this.refused() ?? withHeader(sent, ACKNOWLEDGEMENT, "committed");
  }

  /** Returns the response for an attempt that the table has refused. */
  private refused(): Content | undefined {
    if (!this.refusal) return undefined;
    const headers: Content["headers"] = [[ACKNOWLEDGEMENT, this.mayHaveRow ? "failed" : this.refusal]];
    return { status: 503, reason: "", headers, body: Buffer.from("This attempt cannot run.") };
  }

  private async insertRow(connection: Connection): Promise<boolean> {
    if (!this.database.isReachedBy(connection.client)) return false;
    const [enter, leave] = switchRole(this.catalog);
    const open = this.row.open(true);
    for (const text of [`SAVEPOINT nebis; ${open}`, `${enter}; ${open}; ${leave}`]) {
      try {
        const [, inserted] = [await connection.sql(text)].flat();
        if (!inserted?.rowCount) return false;
        return (this.mayHaveRow = true);
      } catch (error) {
        if (!hasSqlState(error, ...WRONG_PLACE)) throw error;
        await connection.sql("ROLLBACK TO SAVEPOINT nebis");
      }
    }
    return false;
  }

  /** A handler may respond inside its transaction. Returns false if that does not end soon. */
  private async awaitWrites(): Promise<boolean> {
    await nextTurn();
    if (this.needsRow && this.unfinished.size > 0) await within(MAX_LATE_COMMIT_MILLIS, Promise.all(this.unfinished));
    if (this.committing > 0) await this.commits.then(() => nextTurn());
    return !this.needsRow || this.unfinished.size === 0;
  }

  /** Returns nothing if a late write has committed the row first. */
  private async storeUnwritten(content: Content): Promise<Content | undefined> {
    const mayPass = this.hasFailedTransiently && !headerOf(content, OUTCOME) && reportsFailure(content);
    const unwritten = withHeader(mayPass ? withHeader(content, OUTCOME, "not-executed") : content, ...NO_WRITES);
    if (!(await this.query(this.row.insertSigned(unwritten))).rowCount) {
      await this.commitRow();
      return undefined;
    }
    this.mayHaveRow = false;
    const invitesRetry =
      RETRY_STATUSES.includes(content.status) ||
      headerOf(unwritten, OUTCOME) === "not-executed" ||
      (content.status >= 400 && headerOf(content, "Retry-After") !== undefined);
    this.isStoredForGood = !invitesRetry; // otherwise the signed row refuses later writes
    return unwritten;
  }

  /** The handler says that it had no effect, so its row becomes a tombstone. */
  private async withdraw(): Promise<void> {
    await this.query(this.row.withdraw);
    this.hasRow = this.mayHaveRow = false;
  }

  private async noteRefusal(): Promise<void> {
    this.refusal = (await this.database.outside(() => objection(this.database.pool, this.run.attempt))) ?? "duplicate";
  }

  private query(statement: Parameters<Database["query"]>[0]): Promise<QueryResult> {
    return this.database.query(statement);
  }
}
