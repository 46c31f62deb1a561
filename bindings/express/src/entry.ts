// SPDX-License-Identifier: Apache-2.0
// The part that both forms share: it takes the gateway's requests before all middleware, and answers its questions.
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Application } from "express";
import { ReceiptError } from "./error";
import type { Settings } from "./options";
import { cleanUp, close, describe, type Queryable } from "./table";
import { isSigned, isWellFormed, type Message, reply, takeMessage } from "./wire";

type Handle = (req: IncomingMessage, res: ServerResponse, next?: unknown) => void;

export interface Form {
  name: string;
  settings: Settings;
  /** Returns the pool for the statements on the table. */
  pool(): Promise<Queryable>;
  /** Runs a callback outside of every request's context. */
  outside<T>(callback: () => T): T;
  /** Passes a request without a receipt to the application. */
  runWithoutReceipt?(handle: () => void): void;
  /** `handle` passes the request to the application. */
  run(message: Message, req: IncomingMessage, res: ServerResponse, handle: () => void): Promise<void>;
}

export const requestsWithReceipts = new WeakSet<IncomingMessage>();
const forms = new WeakMap<Application, string>();

export function isApplication(app: unknown): boolean {
  return "handle" in (Object(app) as object) && "listen" in (Object(app) as object);
}

async function serve(form: Form, message: Message, req: IncomingMessage, res: ServerResponse, handle: () => void) {
  if (!isSigned(message, form.settings.secrets)) {
    reply(res, 403, "bad-signature", "Give the gateway and the service the same NEBIS_RECEIPTS_SECRET.");
  } else if (!isWellFormed(message)) {
    reply(res, 400, "bad-request", "The method, Nebis-Receipt-Id or Nebis-Receipt-Path is invalid.");
  } else if ("originalUrl" in req) {
    throw new ReceiptError(`Call ${form.name}() on the outermost application. Its checks would not see the real path.`);
  } else if (message.action === "table") {
    const pool = await form.pool();
    reply(res, 200, "answered", JSON.stringify(await describe(pool)));
    // The gateway asks about once a minute, so the application needs no scheduler.
    await cleanUp(pool, form.settings.retentionSeconds);
  } else if (message.action === "close") {
    reply(res, 200, "answered", JSON.stringify(await close(await form.pool(), message.attempt)));
  } else {
    req.url = message.path + message.query;
    requestsWithReceipts.add(req);
    await form.run(message, req, res, handle);
  }
}

export function install(app: Application, form: Form): void {
  if ((forms.get(app) ?? form.name) !== form.name) {
    throw new ReceiptError("An application can have either watchReceipts() or receipts(). Remove one of them.");
  }
  forms.set(app, form.name);
  const entry = app as Application & { handle: Handle };
  const handle = entry.handle.bind(app);
  entry.handle = (req, res, next) => {
    const message = takeMessage(req);
    const pass = () => handle(req, res, next);
    if (!message) {
      if (form.runWithoutReceipt) form.runWithoutReceipt(pass);
      else pass();
      return;
    }
    form
      .outside(() => serve(form, message, req, res, pass))
      .catch((error: unknown) => {
        const reason =
          error instanceof ReceiptError ? error.message : "The database failed. The service's log says why.";
        if (!res.headersSent) reply(res, 503, "failed", reason);
        form.settings.onError(error);
      });
  };
}

/** The events of the body come from the socket, which has no context. */
export function keepContext(req: IncomingMessage, enter: (emit: () => boolean) => boolean): void {
  const emit = req.emit.bind(req);
  req.emit = (event: string, ...args: unknown[]) => enter(() => emit(event, ...args));
}

/**
 * Middleware often wraps `end` to write when a response ends, as a session store does. After a failure, that is no
 * effect. It holds for middleware that comes later too.
 */
export function exemptEndOfFailure(res: ServerResponse, exempt: (end: () => unknown) => unknown): void {
  type End = (...args: unknown[]) => unknown;
  const wrap =
    (inner: End): End =>
    (...args) =>
      res.statusCode >= 400 ? exempt(() => inner.apply(res, args)) : inner.apply(res, args);
  let end = wrap(res.end.bind(res) as End);
  Object.defineProperty(res, "end", { configurable: true, get: () => end, set: (outer: End) => (end = wrap(outer)) });
}
