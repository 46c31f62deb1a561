// SPDX-License-Identifier: Apache-2.0
// The watching form. The application's transactions stay as they are, and none commits without the attempt's row.
import { AsyncLocalStorage } from "node:async_hooks";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Application } from "express";
import { Attempt, RETRY_STATUSES, within } from "./attempt";
import { type MarkFinder, watchBlindSpots } from "./blind-spots";
import { Database, senderOf } from "./database";
import { type Observer, observeQueries } from "./driver";
import { exemptEndOfFailure, type Form, install, isApplication, keepContext, requestsWithReceipts } from "./entry";
import { ReceiptError, Reports } from "./error";
import { type Options, readOptions } from "./options";
import { isOwnWork } from "./own-pool";
import { type Content, HeldResponse } from "./response";
import { objectionToRoute } from "./routes";
import { type Message, reply } from "./wire";

type Middleware = (req: IncomingMessage, res: ServerResponse, next: (error?: unknown) => void) => void;

interface WatchedRequest {
  attempt: Attempt;
  route: string;
  reports: Reports;
  declaration?: Middleware;
  marksAtDeclaration?: boolean;
  hasResponded?: boolean;
}

/** The code of one request. Without a receipt, it has no `request`. */
interface Scope {
  request?: WatchedRequest;
  isWatched: boolean;
}

const MAX_BARRIER_MILLIS = 10_000;
const WITHOUT_RECEIPT: Scope = { isWatched: false };

const current = new AsyncLocalStorage<Scope | undefined>();
const requests = new WeakMap<IncomingMessage, WatchedRequest>();
/** The requests that will call `beginEffect`, and have not responded. */
const beforeEffect = new Set<WatchedRequest>();
/** The rows that are being committed for attempts whose writes may arrive in any context. */
const blindMarks = new Set<Promise<void>>();

function watchedRequest(): WatchedRequest | undefined {
  const scope = current.getStore();
  return scope?.isWatched ? scope.request : undefined;
}

function barrier(): Promise<void> | undefined {
  return blindMarks.size > 0 && !isOwnWork() ? within(MAX_BARRIER_MILLIS, Promise.allSettled(blindMarks)) : undefined;
}

const observer: Observer = {
  writerOf: () => watchedRequest()?.attempt,
  barrier,
  onPoolFailure: () => watchedRequest()?.attempt.noteTransientFailure(),
};

const findMark: MarkFinder = () => {
  const request = watchedRequest();
  if (!request?.attempt.needsRow) return undefined;
  return (remedy) => {
    request.reports.once(remedy, `${request.route}: ${remedy}`);
    const mark = request.attempt.loseSight();
    const forget = () => blindMarks.delete(mark);
    if (!blindMarks.has(mark)) mark.then(forget, forget);
    blindMarks.add(mark);
    return mark;
  };
};

/** A handler that fails outside its request's context may also have written there. */
function checkContext(request: WatchedRequest): void {
  if (current.getStore()?.request === request || !request.attempt.needsRow) return;
  request.attempt.loseSight().catch(() => undefined); // the response reports it
  request.reports.once(
    `context of ${request.route}`,
    `${request.route} has failed outside its request's context, where no write is seen, so its key is held. Await a ` +
      'promise in place of the callback that loses the context, or declare effects("external").',
  );
}

function warnAfter({ attempt, route, reports, declaration, marksAtDeclaration }: WatchedRequest, sent: Content): void {
  if (marksAtDeclaration && RETRY_STATUSES.includes(sent.status)) {
    reports.once(
      `refusal of ${route}`,
      `${route} has answered ${sent.status} after effects("external"), so its retries get that response too. If a ` +
        "login check or a limit runs after the declaration, add { marksStart: true }, and await beginEffect().",
    );
  }
  if (sent.status >= 400 || attempt.mayHaveRow || attempt.hasTried) return;
  if (declaration) {
    reports.once(
      declaration,
      `${route} succeeded without any visible write. If it writes through a queue, a worker or another driver, or ` +
        'has another effect, a retry can repeat that. Declare effects("external") then.',
    );
  } else if (sent.status < 300) {
    reports.once(route, `${route} succeeded before it reached effects(), so it was not watched. Declare them earlier.`);
  }
}

/** Declares a route's effects, and starts to watch its writes. It does nothing for a request without a receipt. */
export function effects(kind: "database"): Middleware;
/** With `marksStart`, the handler awaits `beginEffect()` before its effect, and a failure before that is retried. */
export function effects(kind: "external", options?: { marksStart?: boolean }): Middleware;
export function effects(kind: string, { marksStart = false, ...unknown } = {}): Middleware {
  if ((kind !== "database" && kind !== "external") || Object.keys(unknown).length > 0) {
    throw new ReceiptError(
      'Write effects("database") if the route only writes to the database. Otherwise write effects("external"), or ' +
        'effects("external", { marksStart: true }).',
    );
  }
  return function nebisEffects(req, res, next) {
    const request = requests.get(req);
    if (!request && requestsWithReceipts.has(req)) {
      next(new ReceiptError("effects() needs watchReceipts(), not receipts()."));
      return;
    }
    const scope = request ? { request, isWatched: true } : WITHOUT_RECEIPT;
    const proceed = () => current.run(scope, next);
    keepContext(req, (emit) => current.run(scope, emit));
    if (!request) {
      proceed();
      return;
    }
    request.declaration = nebisEffects;
    let isFirstEnd = true; // later ones come from middleware, such as a session store
    exemptEndOfFailure(res, (end) => {
      if (isFirstEnd) checkContext(request);
      isFirstEnd = false;
      return current.run({ request, isWatched: false }, end);
    });
    request.marksAtDeclaration = kind === "external" && !marksStart;
    if (marksStart && !request.hasResponded) beforeEffect.add(request);
    if (request.marksAtDeclaration) request.attempt.commitRow().then(proceed, next);
    else proceed();
  };
}

/** Await it before an effect outside the database. From then on, a failure holds the key. */
export async function beginEffect(): Promise<void> {
  const scope = current.getStore();
  await barrier();
  if (scope?.request && (scope.isWatched || !scope.request.hasResponded)) await scope.request.attempt.commitRow();
  if (scope) return;
  for (const request of [...beforeEffect]) {
    request.reports.once(
      beginEffect,
      "beginEffect() was called outside every request's context, so it counts for all requests that may have made " +
        "the call. Await it in the handler, before the work goes to a queue.",
    );
    if (!request.hasResponded) await request.attempt.commitRow();
  }
}

/** Runs a callback whose writes are no effect of the request, such as a log entry. A retry can repeat them. */
export function unwatched<T>(callback: () => T | PromiseLike<T>): Promise<T> {
  // A query builder starts only when it is awaited, so that must happen here.
  const scope = current.getStore();
  return current.run(scope && { ...scope, isWatched: false }, async () => await callback());
}

/**
 * Makes the outermost application write receipts. It comes before all middleware, wherever it is called.
 * The result rejects if the statements of `db` cannot be seen, or if the database refuses the login.
 */
export function watchReceipts(
  app: Application,
  db: object,
  options: Omit<Options, "timeoutMillis"> = {},
): Promise<void> {
  if (!isApplication(app)) {
    throw new ReceiptError(
      "Call watchReceipts(app, db) with the Express application. In NestJS, that is app.getHttpAdapter().getInstance().",
    );
  }
  senderOf(db);
  const settings = readOptions(options, ["timeoutMillis"]);
  const reports = new Reports(settings.onError);
  let found: Promise<Database> | undefined;

  function database(): Promise<Database> {
    observeQueries(observer);
    found ??= Database.find(db).catch((error: unknown) => {
      found = undefined;
      throw error;
    });
    return found;
  }

  async function run(message: Message, req: IncomingMessage, res: ServerResponse, handle: () => void): Promise<void> {
    const route = `${message.method} ${message.path}`;
    const objection = objectionToRoute(app, message.method, message.path);
    if (objection) {
      reports.once(
        route,
        `${route} was not run, because it ${objection}, or remove \`receipts\` from the gateway's route.`,
      );
      reply(res, 500, "failed", "This route is not set up for receipts. The service's log says why.");
      return;
    }
    const own = await (found ?? database());
    const attempt = new Attempt(message, own, await own.catalog(message.attempt));
    const request: WatchedRequest = { attempt, route, reports };
    requests.set(req, request);
    const held = new HeldResponse(res, { mayStream: true });
    const stopWatching = watchBlindSpots(findMark);
    let content: Content | undefined;
    try {
      current.run({ request, isWatched: false }, handle);
      content = await held.content.catch(() => undefined);
    } finally {
      stopWatching();
      request.hasResponded = true;
      beforeEffect.delete(request);
    }
    if (!content) {
      res.destroy();
      return;
    }
    const sent = await request.attempt.finish(content, settings.onError);
    held.release(sent);
    warnAfter(request, sent);
  }

  const form: Form = {
    name: "watchReceipts",
    settings,
    pool: async () => (await database()).pool,
    outside: (callback) => current.run(undefined, callback),
    runWithoutReceipt: (handle) => (settings.secrets.length > 0 ? current.run(WITHOUT_RECEIPT, handle) : handle()),
    run,
  };
  install(app, form);
  if (settings.secrets.length === 0) return Promise.resolve(); // there is no gateway
  // If the database is only down, the gateway's next request tries again, and nothing runs until that succeeds.
  return database().then(
    () => undefined,
    (error: unknown) => {
      if (error instanceof ReceiptError) throw error;
      settings.onError(error);
    },
  );
}
