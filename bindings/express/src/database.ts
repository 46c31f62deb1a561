// SPDX-License-Identifier: Apache-2.0
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import type { Client, Pool, QueryConfig, QueryResult } from "pg";
import { type Catalog, cachedCatalog } from "./catalog";
import { notePoolFailure, type Observer, observeQueries } from "./driver";
import { causesOf, ReceiptError } from "./error";
import { type Factory, factoryOf, noteConnection, watchPoolOf } from "./factories";
import { isOwnWork, OwnPool } from "./own-pool";

const METHODS = ["raw", "execute", "query"];
/** PgBouncer, and pg itself, have no SQLSTATE for these. */
const REFUSED_LOGIN = /^SASL|password authentication failed|password must be a string/i;

interface Probe {
  client?: Client;
  pool?: Pool;
}

const probes = new AsyncLocalStorage<Probe>();
const placeOf = ({ host, port, database }: Client) => JSON.stringify([host, port, database]);
const observer: Observer = {
  writerOf(client) {
    const probe = probes.getStore();
    if (probe) probe.client = client;
    return undefined;
  },
  onPoolUse(pool) {
    const probe = probes.getStore();
    if (probe) probe.pool = pool;
  },
  onConnect(client) {
    if (!isOwnWork()) noteConnection(client);
  },
};

/** Returns a function that sends a statement through a pg pool, or through Sequelize, Knex, TypeORM, Drizzle or MikroORM. */
export function senderOf(db: unknown): (text: string) => Promise<unknown> {
  const methods = Object(db) as Partial<Record<string, (text: string) => unknown>>;
  const name = METHODS.find((one) => typeof methods[one] === "function");
  if (!name) {
    throw new ReceiptError(
      "Call watchReceipts(app, db) with the object through which the handlers write: a pg.Pool, a Sequelize, Knex or " +
        "Drizzle instance, TypeORM's DataSource, or MikroORM's entity manager.",
    );
  }
  return async (text) => await methods[name]?.(text);
}

/** Waiting does not cure a refused login, unlike a server that is down, starting or full. */
function explainRefusedLogin(error: unknown): never {
  const refusal = causesOf(error).find(
    (one) => ("code" in one && /^28[0P]0\d$/.test(String(one.code))) || REFUSED_LOGIN.test(one.message),
  );
  throw refusal ? new ReceiptError(`The database has refused the login: ${refusal.message}`, { cause: error }) : error;
}

/** The application's database, with a few connections that its requests cannot use up. */
export class Database {
  readonly pool: OwnPool;
  readonly catalog: (attempt: string) => Promise<Catalog>;
  private readonly place: string;
  private readonly noRequest = new AsyncResource("nebis-express");

  private constructor(client: Client, factory: Factory) {
    this.pool = new OwnPool(factory);
    this.catalog = cachedCatalog(this.pool);
    this.place = placeOf(client);
  }

  /** Proves that the application's statements are seen, each in the context of its sender, and tries the login. */
  static async find(db: object): Promise<Database> {
    const send = senderOf(db);
    observeQueries(observer);
    const tries: Probe[] = [{}, {}];
    await Promise.all(tries.map((probe) => probes.run(probe, send, "SELECT 1"))).catch(explainRefusedLogin);
    const [{ client, pool } = {}] = tries;
    if (!client || tries.some((probe) => !probe.client)) {
      throw new ReceiptError(
        "A statement through the object given to watchReceipts() did not reach the pg driver in its sender's context, " +
          "so writes would go unnoticed. Use the package `pg`, without pg-native, and keep it out of any bundle.",
      );
    }
    const database = new Database(client, factoryOf(db, client, pool));
    await database.query("SELECT 1").catch(explainRefusedLogin);
    if (!pool) watchPoolOf(db, notePoolFailure);
    return database;
  }

  isReachedBy(client: Client): boolean {
    return placeOf(client) === this.place;
  }

  outside<T>(callback: () => T): T {
    return this.noRequest.runInAsyncScope(callback);
  }

  query(statement: string | QueryConfig): Promise<QueryResult> {
    return this.outside(() => this.pool.query(statement));
  }
}
