// SPDX-License-Identifier: Apache-2.0
import { AsyncResource } from "node:async_hooks";
import type { PoolClient, QueryResult } from "pg";
import { type Catalog, switchRole } from "./catalog";
import { hasSqlState, ReceiptError } from "./error";
import type { Run } from "./kept-parts";
import { type Content, withHeader } from "./response";
import { openStatement, signStatement } from "./table";
import { NO_WRITES } from "./wire";

export const IN_FAILED_TRANSACTION = "25P02";
const ignore = () => undefined;

export interface Receipt extends Run {
  catalog: Catalog;
}

/** One request's transaction. Without the gateway it has no attempt, and writes no receipt. */
export class Transaction {
  /** Whether it has committed, as far as this process knows. */
  readonly outcome: Promise<boolean>;
  readonly afterCommit: (() => unknown)[] = [];
  isOpen = true;
  hasHandler = false;
  wasUndone = false;
  hasWrittenElsewhere = false;
  refusal?: ReceiptError;
  private hasWritten = false;
  private mayHaveOtherRole = false;
  private settle!: (committed: boolean) => void;
  private queue: Promise<unknown> = Promise.resolve();
  private hasWork = false;
  private holders = 1;
  private isReleased = false;
  private isBroken = false;
  private readonly begin: string;
  private undo: { sql: string; callbacks: number };
  // The pool calls its next user from release(), who must not inherit this request's context.
  private readonly outside = new AsyncResource("nebis-express");

  constructor(
    readonly client: PoolClient,
    readonly receipt?: Receipt,
  ) {
    this.outcome = new Promise((resolve) => (this.settle = resolve));
    this.begin = receipt ? `BEGIN; ${openStatement(receipt.attempt, receipt.catalog.table)}` : "BEGIN";
    // If the attempt is closed between these statements, signing fails later.
    this.undo = { sql: `ROLLBACK; ${this.begin}`, callbacks: 0 };
    client.on("error", ignore); // the next query reports it
  }

  async open(): Promise<boolean> {
    const results = [await this.control(this.begin)].flat();
    this.hasWork = false;
    if (!this.receipt || results[1]?.rowCount === 1) return true;
    await this.control("ROLLBACK");
    this.end(false);
    return false;
  }

  /** Queries run in the order of their calls, so one that nobody awaits still precedes the commit. */
  query(...args: unknown[]): Promise<QueryResult> {
    this.hasWork = true;
    const result = this.queue.then(() => {
      if (this.isReleased) throw new ReceiptError("The request's transaction has ended before this query could run.");
      return this.client.query(...(args as [string]));
    });
    this.queue = result.catch(ignore);
    return result;
  }

  /** Notes what the application's statement means for the receipt. */
  observe(text: string, isHandlersWrite: boolean): void {
    if (!this.receipt) return;
    this.mayHaveOtherRole ||= /\b(role|set_config)\b/i.test(text);
    this.hasWritten ||= isHandlersWrite;
  }

  /** Tells the gateway if the handler has no write to commit. Only then may a status such as 429 free the key. */
  describeWrites(content: Content): Content {
    return this.hasWritten || this.hasWrittenElsewhere ? content : withHeader(content, ...NO_WRITES);
  }

  /** What earlier middleware wrote, such as a count of failed logins, must survive a handler that throws a 4xx. */
  enterHandler(): void {
    if (this.hasHandler) return;
    this.hasHandler = true;
    this.undo.callbacks = this.afterCommit.length;
    if (!this.hasWork) return;
    this.undo.sql = "ROLLBACK TO SAVEPOINT nebis_handler";
    this.control("SAVEPOINT nebis_handler").catch(ignore);
  }

  /** Fails the request even if the application catches the error. The gateway would otherwise store its response. */
  refuse(reason: string): ReceiptError {
    const error = new ReceiptError(reason);
    this.refusal ??= error;
    return error;
  }

  undoHandler(): void {
    this.wasUndone = true;
    this.hasWritten = false;
    this.afterCommit.splice(this.undo.callbacks);
    this.control(this.undo.sql).catch(ignore);
  }

  /** Returns whether it has committed. If it throws, the response must not be sent. */
  async finish(content: Content): Promise<boolean> {
    this.isOpen = false;
    try {
      if (content.status < 500 && this.receipt) await this.sign(this.receipt, content);
      // PostgreSQL answers COMMIT with ROLLBACK after a failed statement.
      const committed = (await this.control(content.status < 500 ? "COMMIT" : "ROLLBACK")).command === "COMMIT";
      if (!committed && content.status < 400)
        throw new ReceiptError(
          "A query failed, but the handler answered with success. Let the error pass, or use a savepoint.",
        );
      this.end(committed);
      return committed;
    } catch (error) {
      this.abort();
      throw error;
    }
  }

  /** Closes the connection, which also works while a query hangs. */
  abort(): void {
    this.isOpen = false;
    this.release(true);
    this.settle(false);
  }

  /** Keeps the connection after the commit, for example to unlock an advisory lock, until the result is called. */
  hold(): (isBroken: boolean) => void {
    this.holders++;
    return (isBroken) => {
      this.isBroken ||= isBroken;
      if (--this.holders === 0) void this.queue.then(() => this.release(this.isBroken));
    };
  }

  private async sign({ catalog, ...run }: Receipt, content: Content): Promise<void> {
    const update = async () => {
      const [enter, leave] = switchRole(catalog);
      if (this.mayHaveOtherRole) await this.query(enter);
      const updated = await this.query(signStatement(run, catalog.table, this.describeWrites(content)));
      if (this.mayHaveOtherRole) await this.query(leave);
      return updated;
    };
    const result = await update().catch((error: unknown) => {
      if (!hasSqlState(error, IN_FAILED_TRANSACTION)) throw error;
      if (content.status < 400) return undefined; // finish() reports it
      this.undoHandler();
      return update();
    });
    if (result && result.rowCount !== 1)
      throw new ReceiptError("The request has lost its receipt, and was rolled back.");
  }

  /** After a failure here the connection's state is unknown, so nothing more may run on it. */
  private control(sql: string): Promise<QueryResult> {
    const result = this.query(sql);
    this.queue = result.catch(() => this.abort());
    return result;
  }

  private end(committed: boolean): void {
    // After a rollback, a holder's queries are refused, so it cannot reset the session.
    if (--this.holders === 0 || !committed) this.release(this.isBroken || this.holders > 0);
    this.settle(committed);
  }

  private release(destroy: boolean): void {
    if (this.isReleased) return;
    this.isReleased = true;
    this.client.off("error", ignore);
    this.outside.runInAsyncScope(() => this.client.release(destroy));
  }
}
