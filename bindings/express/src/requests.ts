// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert";
import { AsyncLocalStorage } from "node:async_hooks";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Client, Pool } from "pg";
import { type MarkFinder, watchBlindSpots } from "./blind-spots";
import { type Catalog, cachedCatalog } from "./catalog";
import type { Writer } from "./connection";
import type { Observer } from "./driver";
import { exemptEndOfFailure, keepContext } from "./entry";
import { ReceiptError, Reports } from "./error";
import type { Run } from "./kept-parts";
import type { Settings } from "./options";
import { OtherPools } from "./other-pools";
import { Places } from "./places";
import { joinPool, type Scope, type Scopes } from "./pool";
import { type Content, HeldResponse, withHeader } from "./response";
import { Transaction } from "./transaction";
import { ACKNOWLEDGEMENT } from "./wire";

type Next = (error?: unknown) => void;
interface Route {
  path: unknown;
  stack: { handle: object }[];
}

const FAILURE: Content = {
  status: 500,
  reason: "",
  headers: [["Content-Type", "text/plain"]],
  body: Buffer.from("The request's transaction failed."),
};

/** Runs requests in transactions, which end with their responses. */
export class Requests implements Observer {
  readonly scopes: Scopes = new AsyncLocalStorage();
  readonly wrappedHandlers = new WeakSet();
  private readonly places: Places;
  private readonly running = new WeakMap<IncomingMessage, Scope>();
  readonly reports: Reports;
  private readonly catalog: (attempt: string) => Promise<Catalog>;
  private readonly blindMarks = new WeakMap<Transaction, Promise<void>>();

  constructor(
    private readonly pool: Pool,
    private readonly settings: Settings,
  ) {
    this.places = new Places(pool);
    this.reports = new Reports(settings.onError);
    this.catalog = cachedCatalog(pool);
    joinPool(pool, this.scopes);
  }

  writerOf(client?: Client): Writer | undefined {
    const scope = this.scopes.getStore();
    const receipt = scope?.transaction.receipt;
    if (!receipt || !scope.isHandler() || Object.is(client, scope.transaction.client)) return undefined;
    const { attempt, catalog } = receipt;
    return new OtherPools(scope, attempt, catalog.harmless, (work) => this.scopes.run(undefined, work, this.pool));
  }

  /** What may go unnoticed counts like a write on another connection. */
  private readonly findMark: MarkFinder = () => {
    const transaction = this.scopes.getStore()?.transaction;
    const writer = this.writerOf();
    if (!transaction?.isOpen || !writer?.needsRow) return undefined;
    return (remedy) => {
      this.reports.once(remedy, remedy);
      const mark = this.blindMarks.get(transaction) ?? writer.commitRow();
      this.blindMarks.set(transaction, mark);
      return mark;
    };
  };

  /** Returns no scope if the attempt may not run. */
  begin(req: IncomingMessage, res: ServerResponse, run?: Run): Promise<Scope | undefined> {
    return this.scopes.run(undefined, async () => {
      const receipt = run && { ...run, catalog: await this.catalog(run.attempt) };
      const transaction = new Transaction(await this.places.connect(), receipt);
      if (!(await transaction.open())) return undefined;
      const scope = { transaction, isHandler: () => Reflect.has(req, "route") && !this.hasWrappedHandler(req) };
      if (receipt) void transaction.outcome.then(watchBlindSpots(this.findMark));
      this.running.set(req, scope);
      keepContext(req, (emit) => this.scopes.run(this.running.get(req), emit));
      this.complete(req, res, transaction).catch((error: unknown) => {
        transaction.abort();
        res.destroy();
        this.settings.onError(error);
      });
      return scope;
    });
  }

  /** Finds the transaction by the request, because earlier middleware may have lost the context. */
  async runHandler(
    req: IncomingMessage,
    res: ServerResponse,
    next: Next,
    handler: (next: Next) => unknown,
  ): Promise<void> {
    const outer = this.running.get(req) ?? (await this.begin(req, res));
    assert(outer, "only an attempt can be refused");
    const { transaction } = outer;
    const scope: Scope = { transaction, isHandler: () => true };
    const ofMiddleware: Scope = { transaction, isHandler: () => false };
    this.running.set(req, scope);
    if (transaction.receipt) exemptEndOfFailure(res, (end) => this.scopes.run(ofMiddleware, end));
    if (transaction.isOpen) transaction.enterHandler();
    const leave: Next = (error) => {
      const hasFailed = Boolean(error) && error !== "route" && error !== "router";
      if (res.writableEnded && !res.destroyed) {
        // Express disconnects after an error that follows the response, so send that first.
        res.once("close", () => this.scopes.run(scope, next, error));
        return;
      }
      if (hasFailed && !res.writableEnded && transaction.isOpen) {
        scope.isUndone = true;
        // The status of a response that has begun may still say success.
        if (res.headersSent) transaction.abort();
        else transaction.undoHandler();
      }
      this.scopes.run({ transaction, isHandler: () => !hasFailed }, next, error);
    };
    try {
      await this.scopes.run(scope, handler, leave);
    } catch (error) {
      leave(error || new Error("The handler was rejected without a reason."));
    }
  }

  private async complete(req: IncomingMessage, res: ServerResponse, transaction: Transaction): Promise<void> {
    const { onError, timeoutMillis } = this.settings;
    const held = new HeldResponse(res);
    const timer = setTimeout(() => {
      transaction.abort();
      res.destroy();
      onError(
        new ReceiptError(`A transaction was ended after ${timeoutMillis} ms. Send a response, or raise timeoutMillis.`),
      );
    }, timeoutMillis).unref();
    void transaction.outcome.then(() => clearTimeout(timer));

    let content = await held.content;
    await this.blindMarks.get(transaction)?.catch(onError);
    if (transaction.refusal) {
      onError(transaction.refusal);
      if (content.status < 500) content = FAILURE;
    }
    let word = "failed";
    try {
      word = (await transaction.finish(content)) ? "committed" : "rolled-back";
    } catch (error) {
      onError(error);
      if (content.status < 500) content = FAILURE;
    }
    if (!transaction.hasHandler && (content.status < 400 || transaction.wasUndone)) this.reportUnwrapped(req);
    for (const callback of word === "committed" ? transaction.afterCommit : []) {
      await Promise.resolve().then(callback).catch(onError);
    }
    held.release(
      transaction.receipt ? withHeader(transaction.describeWrites(content), ACKNOWLEDGEMENT, word) : content,
    );
  }

  private hasWrappedHandler({ route }: IncomingMessage & { route?: Route }): boolean {
    return route?.stack.some(({ handle }) => this.wrappedHandlers.has(handle)) ?? false;
  }

  /** Only a report: the handler has run, and failing it would repeat what it did outside the pool. */
  private reportUnwrapped(req: IncomingMessage & { route?: Route }): void {
    if (this.hasWrappedHandler(req)) return; // its middleware has answered
    const { route } = req;
    this.reports.once(
      route,
      `${route ? `The route ${String(route.path)}` : "A middleware"} runs in one transaction only behind the gateway. ` +
        "Wrap its handler in transaction(), or remove `receipts` from the gateway's route.",
    );
  }
}
