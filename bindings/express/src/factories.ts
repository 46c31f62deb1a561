// SPDX-License-Identifier: Apache-2.0
// Finds how the application opens its connections, so that the middleware's own get the same login, tunnel and settings.
import pg, { type Client, type ClientConfig, type Pool } from "pg";

export type Factory = () => Promise<Client>;

type Acquire = (...args: unknown[]) => Promise<unknown>;
interface Knex {
  client?: { pool?: { creator?: Factory }; acquireConnection?: Acquire };
}
interface SequelizePool {
  _factory?: { create: Factory };
  write?: SequelizePool;
  acquire?: Acquire;
}
interface Layer extends Knex {
  getKnex?: () => Knex;
  pool?: SequelizePool; // since Sequelize 7, whose `connectionManager` throws
  connectionManager?: { pool?: SequelizePool };
}
interface PoolHooks {
  onConnect?: (client: Client) => unknown;
  verify?: (client: Client, done: (error?: Error) => void) => void;
}

const ignore = () => undefined;
const lastConnected = new Map<string, Client>();
const loginOf = ({ host, port, database, user }: Client) => JSON.stringify([host, port, database, user]);

/** Is told of each connection that the application opens. */
export function noteConnection(client: Client): void {
  if (lastConnected.has(loginOf(client))) lastConnected.set(loginOf(client), client);
}

async function connect(client: Client, prepare?: () => Promise<void>): Promise<Client> {
  client.on("error", ignore); // the next query reports it
  try {
    await client.connect();
    await prepare?.();
    return client;
  } catch (error) {
    client.end().catch(ignore);
    throw error;
  }
}

/** Takes the steps of pg's pool for a new client. */
function ofPool(pool: Pool): Factory {
  return () => {
    const client = new (pool as Pool & { Client: typeof Client }).Client(pool.options);
    const { onConnect, verify } = pool.options as PoolHooks;
    return connect(client, async () => {
      await onConnect?.(client);
      pool.emit("connect", client);
      if (verify) await new Promise<void>((resolve, reject) => verify(client, (e) => (e ? reject(e) : resolve())));
    });
  };
}

/** For a single client, or a layer that hides its pool. The application may get a new token for each connection. */
function likeClient(first: Client): Factory {
  lastConnected.set(loginOf(first), first);
  return () => {
    const latest = lastConnected.get(loginOf(first)) ?? first;
    const { connectionParameters } = latest as Client & { connectionParameters: ClientConfig };
    return connect(new pg.Client({ ...connectionParameters, password: latest.password }));
  };
}

const clientOfKnex = (layer: Layer) => (layer.getKnex?.() ?? layer).client;
const poolOfSequelize = (layer: Layer) => layer.pool ?? layer.connectionManager?.pool;

/** Knex and Sequelize have pools of their own, whose failures pg does not see. */
export function watchPoolOf(db: object, onFailure: (error: unknown) => never): void {
  const watch = <Name extends string>(owner: Partial<Record<Name, Acquire>> | undefined, name: Name) => {
    const acquire = owner?.[name];
    if (!acquire) return;
    owner[name] = function (this: unknown, ...args) {
      return acquire.apply(this, args).catch(onFailure);
    };
  };
  watch(clientOfKnex(db), "acquireConnection");
  watch(poolOfSequelize(db), "acquire");
}

/** `client` has sent a statement of `db`, and `pool` has lent it. */
export function factoryOf(db: object, client: Client, pool?: Pool): Factory {
  if (pool) return ofPool(pool);
  const sequelizePool = poolOfSequelize(db);
  return (
    clientOfKnex(db)?.pool?.creator ?? (sequelizePool?.write ?? sequelizePool)?._factory?.create ?? likeClient(client)
  );
}
