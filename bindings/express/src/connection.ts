// SPDX-License-Identifier: Apache-2.0
import type { EventEmitter } from "node:events";
import { isDeepStrictEqual } from "node:util";
import type { Client, QueryResult } from "pg";
import { ReceiptError } from "./error";
import { endsTransaction, type Kind, kindsOf, mayWrite } from "./statements";

/** A lost connection, a deadlock or conflict, a lack of resources, a lock's time-out, or a cancelled statement. */
const TRANSIENT = /^(08|40|53|55P03|57)/;
const ignore = () => undefined;
const isFromServer = (error: unknown) => error instanceof Error && "severity" in error;

export type Query = Pick<Statement, "text" | "values">;

/** An attempt whose writes must not become durable without its row. */
export interface Writer {
  /** False once the row has committed. */
  readonly needsRow: boolean;
  readonly harmless: ReadonlySet<string>;
  /** Commits the row on another connection. Throws if the attempt is closed. */
  commitRow(): Promise<void>;
  /** Makes sure that the row commits with the connection's transaction, or before it. The result is called after that. */
  prepareCommit(connection: Connection): Promise<(hasCommitted: boolean) => void>;
  /** Tells of a statement under way, or of an open transaction with a write. The result is called at its end. */
  track?(): () => void;
  /** One of its statements has failed for a reason that says nothing about the request. */
  noteTransientFailure?(): void;
  /** The single writes that were rolled back when the client gave up on them, and might otherwise have committed. */
  readonly abandonedWrites?: Query[];
}

/** Notes a failure that the server has not reported, such as the client's time-out. */
export function noteClientFailure(writer: Writer | undefined, error: unknown): void {
  if (error && !isFromServer(error) && !(error instanceof ReceiptError)) writer?.noteTransientFailure?.();
}

/** Notes that a statement has succeeded, which makes up for an abandoned write that was the same. */
export function noteSuccess({ abandonedWrites = [] }: Partial<Writer> = {}, query: Query): void {
  const index = abandonedWrites.findIndex((abandoned) => isDeepStrictEqual(abandoned, query));
  if (index >= 0) abandonedWrites.splice(index, 1);
}

export interface Statement {
  text: string;
  values?: unknown;
  writer?: Writer;
  /** A cursor or a stream is read after `send` has resolved, so no commit may follow it at once. */
  isStream: boolean;
  /** If the statement may write, it waits for this first. */
  barrier?: Promise<unknown>;
  send: () => Promise<unknown>;
}

/**
 * Runs the statements of one pg client in order, and adds the row of each attempt that has written just before a commit.
 *
 * PostgreSQL itself says whether a transaction is open. A single write outside of one is sent in a transaction of its
 * own, which it would have had anyway. So a write that fails leaves no row. For what cannot run in a transaction,
 * the row commits first.
 *
 * If the server does not confirm a statement that was added here, the connection is closed, so no pool lends it again.
 */
export class Connection {
  /** The attempt that has sent the latest statement. */
  sender?: Writer;
  private status = "I"; // idle; "T" is in a transaction, and "E" in a failed one
  private queue: Promise<unknown> = Promise.resolve();
  private pending = 0;
  private readonly writers = new Map<Writer, (() => void) | undefined>();

  constructor(
    readonly client: Client,
    /** Sends a statement past this class. */
    private readonly sendDirectly: (text: string) => Promise<QueryResult | QueryResult[]>,
  ) {
    const socket = client.connection as EventEmitter;
    socket.prependListener("readyForQuery", ({ status }: { status: string }) => (this.status = status));
    socket.prependListener("errorMessage", ({ code }: { code?: string }) => {
      if (TRANSIENT.test(code ?? "")) this.sender?.noteTransientFailure?.();
    });
    socket.once("end", () => this.forgetWriters());
  }

  /** Sends a statement of the middleware. With `mustSucceed`, an error of the server closes the connection too. */
  async sql(text: string, { mustSucceed = false } = {}): Promise<QueryResult | QueryResult[]> {
    try {
      return await this.sendDirectly(text);
    } catch (error) {
      if (mustSucceed || !isFromServer(error)) this.destroy();
      throw error;
    }
  }

  /** While this is true, every statement must pass through `run`. */
  get isBusy(): boolean {
    return this.pending > 0 || this.writers.size > 0;
  }

  /** Returns nothing if the statement can be sent as usual. */
  run(statement: Statement): Promise<unknown> | undefined {
    const kinds = kindsOf(statement.text, statement.writer?.harmless);
    const writer = kinds.some(mayWrite) ? statement.writer : undefined;
    const barrier = kinds.some(mayWrite) ? statement.barrier : undefined;
    if (!writer && !barrier && !this.isBusy) return undefined;
    const finish = writer?.track?.();
    this.pending++;
    const result = this.queue
      .then(() => barrier)
      .then(() => this.step(kinds, { ...statement, writer }))
      .catch((error: unknown) => {
        noteClientFailure(statement.writer, error);
        throw error;
      })
      .finally(() => {
        this.pending--;
        finish?.();
      });
    this.queue = result.catch(ignore);
    return result;
  }

  private async step(kinds: Kind[], statement: Statement): Promise<unknown> {
    // pg reports an error before it has the status, and may still have queries that nobody awaits.
    if (!(this.client as Client & { readyForQuery?: boolean }).readyForQuery) await this.sql("").catch(ignore);
    if (this.status === "I") this.forgetWriters();
    const { send } = statement;
    const writer = statement.writer?.needsRow ? statement.writer : undefined;
    const ends = kinds.some(endsTransaction);
    if (this.status === "I" && !(kinds[0] === "begin" && !ends)) {
      if (!writer) return send();
      if (!statement.isStream && kinds.every((kind) => kind === "read" || kind === "write")) {
        return this.inOwnTransaction(writer, statement);
      }
      await writer.commitRow();
      return send();
    }
    if (writer) this.addWriter(writer);
    if (!ends) return send();
    try {
      if (kinds.length === 1 && kinds[0] === "rollback") return await send();
      if (kinds.length === 1) return await this.commit(send);
      for (const one of this.writers.keys()) await this.orRollBack(one.commitRow());
      return await send();
    } finally {
      this.forgetWriters();
    }
  }

  private async inOwnTransaction(writer: Writer, { send, text, values }: Statement): Promise<unknown> {
    await this.sql("BEGIN", { mustSucceed: true });
    this.addWriter(writer);
    try {
      const result = await this.orRollBack(
        send().catch((error: unknown) => {
          if (!isFromServer(error)) writer.abandonedWrites?.push({ text, values });
          throw error;
        }),
      );
      await this.commit(() => this.orRollBack(this.sql("COMMIT")));
      return result;
    } finally {
      this.forgetWriters();
    }
  }

  private async commit(send: Statement["send"]): Promise<unknown> {
    if (this.status === "E") return send(); // PostgreSQL rolls back
    const listeners = [];
    let hasCommitted = false;
    try {
      for (const writer of this.writers.keys()) listeners.push(await this.orRollBack(writer.prepareCommit(this)));
      const result = await send();
      hasCommitted = true;
      return result;
    } finally {
      for (const listener of listeners) listener(hasCommitted);
    }
  }

  /** A commit that fails ends its transaction, and the application counts on that. */
  private async orRollBack<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      await this.sql("ROLLBACK", { mustSucceed: true }).catch(ignore);
      throw error;
    }
  }

  /** Knex learns of a closed connection only by this event, which pg itself emits a little later. */
  private destroy(): void {
    this.client.end().catch(ignore);
    this.client.emit("end");
  }

  private addWriter(writer: Writer): void {
    if (!this.writers.has(writer)) this.writers.set(writer, writer.track?.());
  }

  private forgetWriters(): void {
    for (const finish of this.writers.values()) finish?.();
    this.writers.clear();
  }
}
