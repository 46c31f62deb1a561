// SPDX-License-Identifier: Apache-2.0
// The form in which a request is one transaction, which the middleware commits together with the receipt.
import { AsyncResource } from "node:async_hooks";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Application, NextFunction, Request, Response } from "express";
import type { Pool } from "pg";
import { observeQueries } from "./driver";
import { install, isApplication, requestsWithReceipts } from "./entry";
import { ReceiptError } from "./error";
import { type Options, readOptions } from "./options";
import { Requests } from "./requests";
import { servesEveryPath } from "./routes";
import { objection } from "./table";
import { reply } from "./wire";

const SERVES_EVERY_PATH =
  "A handler serves every path, so a version without the middleware would run it without a receipt, and a retry " +
  "could run it again. Give it a route with a path.";

export interface Receipts {
  /** Runs a handler in one transaction, with or without the gateway. An error or a 5xx rolls it back. */
  transaction: <Req extends IncomingMessage = Request, Res extends ServerResponse = Response>(
    handler: (req: Req, res: Res, next: NextFunction) => unknown,
  ) => (req: Req, res: Res, next: NextFunction) => void;
  /** Runs the callback after the commit and before the response is sent. Without a transaction, it starts at once. */
  afterCommit: (callback: () => unknown) => void;
  /** Gives the callback the pool's other connections. A retry can repeat what it writes. */
  outsideTransaction: <T>(callback: () => T) => T;
}

/** Makes the outermost application write receipts. It comes before all middleware, wherever it is called. */
export function receipts(app: Application, pool: Pool, options: Options = {}): Receipts {
  if (!(isApplication(app) && "totalCount" in (Object(pool) as object))) {
    throw new ReceiptError("Call receipts(app, pool) with the Express application and its pg.Pool.");
  }
  const settings = readOptions(options);
  const requests = new Requests(pool, settings);
  const { scopes } = requests;
  // Libraries may load their own copy of pg later, so each of the gateway's questions looks again.
  const observe = () => {
    if (settings.secrets.length > 0) observeQueries(requests);
  };
  observe();

  install(app, {
    name: "receipts",
    settings,
    pool() {
      observe();
      return Promise.resolve(pool);
    },
    outside: (callback) => scopes.run(undefined, callback),
    async run(message, req, res, handle) {
      const scope = await requests.begin(req, res, message);
      if (scope) scopes.run(scope, handle);
      else reply(res, 503, (await objection(pool, message.attempt)) ?? "duplicate", "This attempt cannot run.");
    },
  });

  return {
    transaction(handler) {
      const passesOn = handler.length > 2; // middleware and routers take `next`
      const wrapped: typeof handler = (req, res, next) => {
        if (!passesOn && requestsWithReceipts.has(req) && servesEveryPath(app, req.method ?? "", wrapped)) {
          next(new ReceiptError(SERVES_EVERY_PATH));
          return;
        }
        requests.runHandler(req, res, next, (leave) => handler(req, res, leave)).catch(next);
      };
      requests.wrappedHandlers.add(wrapped);
      return wrapped;
    },
    afterCommit(callback) {
      const scope = scopes.getStore();
      if (scope?.isUndone) return;
      const run = AsyncResource.bind(() => scopes.run(undefined, callback));
      if (scope?.transaction.isOpen) scope.transaction.afterCommit.push(run);
      else
        Promise.resolve(scope?.transaction.outcome ?? true)
          .then((committed) => committed && run())
          .catch(settings.onError);
    },
    outsideTransaction: (callback) => scopes.run(undefined, callback),
  };
}
