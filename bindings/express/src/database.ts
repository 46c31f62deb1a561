// SPDX-License-Identifier: Apache-2.0
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { type Client, type ClientConfig, Pool, type QueryConfig, type QueryResult } from "pg";
import { type Catalog, cachedCatalog } from "./catalog";
import { type Observer, observeQueries } from "./driver";
import { ReceiptError } from "./error";

const MAX_CONNECTIONS = 4;
const MAX_WAIT_MILLIS = 10_000;
const METHODS = ["raw", "execute", "query"];

interface Probe {
  client?: Client;
  pool?: Pool;
}

const probes = new AsyncLocalStorage<Probe>();
const lastConnected = new Map<string, Client>();
const ownPasswords = new WeakSet();
const placeOf = ({ host, port, database }: Client) => JSON.stringify([host, port, database]);
const loginOf = (client: Client) => placeOf(client) + String(client.user);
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
    if (ownPasswords.has(Object(client.password) as object)) return; // the middleware's client has no password to copy
    if (lastConnected.has(loginOf(client))) lastConnected.set(loginOf(client), client);
  },
};

/** Returns a function that sends a statement through a pg pool, or through Sequelize, Knex, TypeORM or Drizzle. */
export function senderOf(db: unknown): (text: string) => Promise<unknown> {
  const methods = Object(db) as Partial<Record<string, (text: string) => unknown>>;
  const name = METHODS.find((one) => typeof methods[one] === "function");
  if (!name) {
    throw new ReceiptError(
      "Call watchReceipts(app, db) with the object through which the handlers write: a pg.Pool, a Sequelize or Knex " +
        "instance, or TypeORM's DataSource.",
    );
  }
  return async (text) => await methods[name]?.(text);
}

function settingsOf(client: Client, pool?: Pool): ClientConfig {
  // Neither object lists its password.
  if (pool) return { ...pool.options, password: pool.options.password };
  const { connectionParameters } = client as Client & { connectionParameters: ClientConfig };
  lastConnected.set(loginOf(client), client);
  // The application may get a new token for each connection.
  const password = () => lastConnected.get(loginOf(client))?.password ?? "";
  ownPasswords.add(password);
  return { ...connectionParameters, password };
}

/** The application's database, with a few connections that its requests cannot use up. */
export class Database {
  readonly pool: Pool;
  readonly catalog: () => Promise<Catalog>;
  private readonly place: string;
  private readonly noRequest = new AsyncResource("nebis-express");

  private constructor(client: Client, applicationsPool?: Pool) {
    const limits = { min: 0, max: MAX_CONNECTIONS, connectionTimeoutMillis: MAX_WAIT_MILLIS, allowExitOnIdle: true };
    this.pool = new Pool({ ...settingsOf(client, applicationsPool), ...limits });
    this.pool.on("error", () => undefined); // the pool replaces an idle connection that has broken
    this.catalog = cachedCatalog(this.pool);
    this.place = placeOf(client);
  }

  /** Proves that the application's statements are seen, each in the context of its sender. */
  static async find(send: (text: string) => Promise<unknown>): Promise<Database> {
    observeQueries(observer);
    const tries: Probe[] = [{}, {}];
    await Promise.all(tries.map((probe) => probes.run(probe, send, "SELECT 1")));
    const [{ client, pool } = {}] = tries;
    if (!client || tries.some((probe) => !probe.client)) {
      throw new ReceiptError(
        "A statement through the object given to watchReceipts() did not reach the pg driver in its sender's context, " +
          "so writes would go unnoticed. Use the package `pg`, without pg-native, and keep it out of any bundle.",
      );
    }
    return new Database(client, pool);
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
