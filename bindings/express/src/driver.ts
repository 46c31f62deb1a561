// SPDX-License-Identifier: Apache-2.0
// Lets the middleware see the queries of every pg client in the process, whichever library has created it.
import { AsyncResource } from "node:async_hooks";
import pg, { type Client, type Pool, type QueryResult } from "pg";
import { Connection, noteClientFailure, noteSuccess, type Writer } from "./connection";

type Method = (this: unknown, ...args: unknown[]) => unknown;
type Callback = (...args: unknown[]) => void;
interface Driver {
  Client: { prototype: Record<"query" | "connect", Method> };
  Pool: { prototype: Record<"connect", Method> };
}
interface QueryObject {
  text?: string;
  values?: unknown;
  name?: string;
  cursor?: { text?: string };
  callback?: Callback;
  submit?: unknown;
  handleError?: (error: unknown, connection: unknown) => void;
}

export interface Observer {
  /** Is called for each query, in its caller's context. */
  writerOf(client: Client): Writer | undefined;
  /** Returns what every write must wait for, whatever its context. */
  barrier?(): Promise<unknown> | undefined;
  onConnect?(client: Client): void;
  onPoolUse?(pool: Pool): void;
  /** Is called in the context of a caller that gets no connection from a pool. */
  onPoolFailure?(): void;
}

const ENTRY_FILE = /[\\/]pg[\\/]lib[\\/]index\.js$/;
const observers = new Set<Observer>();
const hooked = new WeakSet<Driver>();
const connections = new WeakMap<Client, Connection>();
const noRequest = new AsyncResource("nebis-express");

/** pg calls back in the context of the socket, or of the pool's previous user. */
function inCallersContext(callback: unknown): unknown {
  if (typeof callback !== "function") return callback;
  const caller = new AsyncResource("nebis-express");
  return (...args: unknown[]) => caller.runInAsyncScope(callback as Callback, undefined, ...args);
}

function textOf(client: Client, query: QueryObject): string {
  const { parsedStatements } = client.connection as unknown as { parsedStatements?: Partial<Record<string, string>> };
  return query.text ?? query.cursor?.text ?? parsedStatements?.[query.name ?? ""] ?? "unknown";
}

/** Sends a query as usual, and tells its attempt of a failure. */
function sendRead(client: Client, real: Method, args: unknown[], writer: Writer | undefined): unknown {
  const noting = (argument: unknown) =>
    typeof argument !== "function"
      ? argument
      : (...results: unknown[]) => {
          noteClientFailure(writer, results[0]);
          (argument as Callback)(...results);
        };
  const result = real.apply(client, args.map(noting).map(inCallersContext));
  if (!writer || !(result instanceof Promise)) return result;
  return result.catch((error: unknown) => {
    noteClientFailure(writer, error);
    throw error;
  });
}

function watchQuery(client: Client, real: Method, args: unknown[]): unknown {
  let connection = connections.get(client);
  if (!connection) {
    connection = new Connection(client, (text) => real.call(client, text) as Promise<QueryResult>);
    connections.set(client, connection);
  }
  const current = [...observers].map((observer) => observer.writerOf(client)).find(Boolean);
  const barrier = [...observers].map((observer) => observer.barrier?.()).find(Boolean);
  const [first, ...rest] = args;
  connection.sender = current;
  if (!first || (!current && !barrier && !connection.isBusy)) return real.apply(client, args);

  const query: QueryObject = typeof first === "string" ? { text: first } : first;
  const isStream = typeof query.submit === "function";
  const given = rest.find((value) => typeof value === "function") ?? query.callback;
  const callback = inCallersContext(given) as Callback | undefined;
  const values = rest.find((value) => Array.isArray(value))?.slice();
  const sent = { text: textOf(client, query), values: values ?? query.values };
  const send = async () => {
    const reply = await (isStream
      ? void real.call(client, first, callback)
      : real.call(client, query.callback ? { ...query, callback: undefined } : first, values));
    noteSuccess(current, sent);
    return reply;
  };
  // After an abandoned write, the statement that repeats it must be seen.
  const writer = current?.needsRow || current?.abandonedWrites?.length ? current : undefined;
  const isWatched = writer !== undefined || barrier !== undefined || connection.isBusy;
  const result = isWatched ? connection.run({ ...sent, writer, isStream, barrier, send }) : undefined;
  if (!result) return sendRead(client, real, args, writer);
  if (isStream) {
    if (callback) query.callback ??= callback;
    result.catch((error: unknown) => query.handleError?.(error, client.connection));
    return first;
  }
  if (!callback) return result;
  result.then(
    (value) => process.nextTick(callback, null, value),
    (error: unknown) => process.nextTick(callback, error),
  );
  return undefined;
}

function hook({ Client: { prototype: client }, Pool: { prototype: pool } }: Driver): void {
  const { query, connect } = client;
  const takeClient = pool.connect;
  client.query = function (...args) {
    return watchQuery(this as Client, query, args);
  };
  // A socket keeps the context in which it was opened, and would lend it to later requests.
  client.connect = function (...args) {
    for (const observer of observers) observer.onConnect?.(this as Client);
    return noRequest.runInAsyncScope(connect, this, ...args.map(inCallersContext));
  };
  pool.connect = function (...args) {
    for (const observer of observers) observer.onPoolUse?.(this as Pool);
    const [callback] = args;
    if (typeof callback !== "function") return (takeClient.call(this) as Promise<unknown>).catch(notePoolFailure);
    const noting: Callback = (error, ...rest) => {
      if (error) for (const observer of observers) observer.onPoolFailure?.();
      (callback as Callback)(error, ...rest);
    };
    return takeClient.call(this, inCallersContext(noting));
  };
}

/** For a promise of a connection. */
export function notePoolFailure(error: unknown): never {
  for (const observer of observers) observer.onPoolFailure?.();
  throw error;
}

/** Also covers the other copies of pg that are loaded, so it is worth calling again. */
export function observeQueries(observer: Observer): void {
  observers.add(observer);
  const copies = Object.entries(require.cache).filter(([file]) => ENTRY_FILE.test(file));
  for (const driver of [pg, ...copies.map(([, module]) => module?.exports as unknown)] as (Driver | undefined)[]) {
    if (!driver?.Client || hooked.has(driver)) continue;
    hooked.add(driver);
    hook(driver);
  }
}
