// SPDX-License-Identifier: Apache-2.0
// Makes the application's pool use the transaction of the current request.
import type { AsyncLocalStorage } from "node:async_hooks";
import type { Pool, PoolClient } from "pg";
import { hasSqlState, ReceiptError } from "./error";
import { endsTransaction, type Kind, kindsOf, mayWrite } from "./statements";
import { IN_FAILED_TRANSACTION, type Transaction } from "./transaction";

/** The code of one request, or of its handler. */
export interface Scope {
  transaction: Transaction;
  /** Whether a write is the handler's, and not that of other middleware. */
  isHandler(): boolean;
  isUndone?: boolean;
}
export type Scopes = AsyncLocalStorage<Scope | undefined>;
type Method = (...args: unknown[]) => unknown;

const controlsTransaction = (kind: Kind) => kind === "begin" || endsTransaction(kind);
const isJoined = (scope: Scope) => scope.transaction.isOpen && !scope.isUndone;

/** The rest of a failed request must not write, because its retry will. */
export async function requireCommit(scope: Scope): Promise<void> {
  if (scope.isUndone || !(await scope.transaction.outcome)) {
    throw new ReceiptError(
      "This query belongs to a request that was rolled back. If it may repeat, run it in outsideTransaction().",
    );
  }
}

/** Serves both of pg's styles. A callback runs in the caller's context, which pg itself does not keep. */
function deliver<T>(result: Promise<T>, callback: unknown, toArguments = (value: T): unknown[] => [value]): unknown {
  if (typeof callback !== "function") return result;
  result.then(
    (value) => process.nextTick(callback, undefined, ...toArguments(value)),
    (error: unknown) => process.nextTick(callback, error, undefined, () => undefined),
  );
  return undefined;
}

function query(scope: Scope, [first, ...rest]: unknown[], afterCommit: Method, onSkipped?: () => void): unknown {
  const config = (typeof first === "string" ? { text: first } : first) as Record<string, unknown>;
  if (config.submit ?? config.callback) {
    throw scope.transaction.refuse(
      "A cursor, a stream or a query object with a callback cannot join the request's transaction. Use a plain query.",
    );
  }
  const values = rest.find((value) => typeof value !== "function");
  const run = async () => {
    if (!isJoined(scope)) return requireCommit(scope).then(() => afterCommit(first, values));
    const text = String(config.text);
    const kinds = kindsOf(text, scope.transaction.receipt?.catalog.harmless);
    if (kinds.some(controlsTransaction)) {
      throw scope.transaction.refuse(
        "This request is already one transaction, so it cannot run BEGIN, COMMIT or ROLLBACK. Use watchReceipts() " +
          "instead of receipts() to keep them. Do not just delete a ROLLBACK: throw an error in its place.",
      );
    }
    scope.transaction.observe(text, scope.isHandler() && kinds.some(mayWrite));
    return scope.transaction.query(first, values).catch((error: unknown) => {
      if (hasSqlState(error, IN_FAILED_TRANSACTION)) onSkipped?.();
      throw error;
    });
  };
  return deliver(run(), rest.at(-1));
}

function lendClient(scope: Scope): PoolClient {
  const { transaction } = scope;
  const letGo = transaction.hold();
  let isReleased = false;
  const release = (error?: unknown) => {
    if (!isReleased) letGo(Boolean(error) || Boolean(scope.isUndone));
    isReleased = true;
  };
  // After a failed query, PostgreSQL skips the holder's clean-up, such as an unlock. Its release() may then never come.
  const discard = () => release(true);
  return Object.assign(Object.create(transaction.client) as PoolClient, {
    query: (...args: unknown[]) => query(scope, args, (...late) => transaction.query(...late), discard),
    release,
  });
}

export function joinPool(pool: Pool, scopes: Scopes): void {
  const realQuery = pool.query.bind(pool) as Method;
  const realConnect = pool.connect.bind(pool) as Method;
  Object.assign(pool, {
    query(...args: unknown[]) {
      const scope = scopes.getStore();
      return scope ? query(scope, args, (...late) => scopes.run(undefined, realQuery, ...late)) : realQuery(...args);
    },
    connect(callback?: unknown) {
      const scope = scopes.getStore();
      if (!scope) return realConnect(callback);
      const client = isJoined(scope)
        ? Promise.resolve(lendClient(scope))
        : requireCommit(scope).then(() => connectOutside());
      return deliver(client, callback, (lent) => [lent, lent.release.bind(lent)]);
    },
  });

  async function connectOutside(): Promise<PoolClient> {
    const client = (await scopes.run(undefined, realConnect)) as PoolClient;
    const release = client.release.bind(client);
    client.release = (error) => scopes.run(undefined, release, error);
    return client;
  }
}
