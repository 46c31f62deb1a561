// SPDX-License-Identifier: Apache-2.0
import { AsyncLocalStorage } from "node:async_hooks";
import type { Client, QueryConfig, QueryResult, QueryResultRow } from "pg";
import type { Factory } from "./factories";
import type { Queryable } from "./table";
import { Turns } from "./turns";

const MAX_CONNECTIONS = 4;
const MAX_WAIT_MILLIS = 10_000;
const MAX_IDLE_MILLIS = 10_000;
const ignore = () => undefined;
const ownWork = new AsyncLocalStorage<true>();

type OwnClient = Client & { ref?: () => void; unref?: () => void };

/** Whether the current code opens or uses one of the middleware's own connections. */
export const isOwnWork = (): boolean => ownWork.getStore() ?? false;

/** A few connections that the application's requests cannot use up. pg's pool takes no factory, so it cannot serve. */
export class OwnPool implements Queryable {
  private readonly turns = new Turns(
    MAX_CONNECTIONS,
    "The database is too slow: the middleware's connections are busy.",
  );
  private readonly idle = new Map<OwnClient, NodeJS.Timeout>();

  constructor(private readonly factory: Factory) {}

  query<Row extends QueryResultRow>(statement: string | QueryConfig, values?: unknown[]): Promise<QueryResult<Row>> {
    return ownWork.run(true, async () => {
      await this.turns.take(MAX_WAIT_MILLIS);
      let client: OwnClient | undefined;
      try {
        client = this.takeIdle() ?? (await this.open());
        const result = await client.query<Row>(statement, values);
        this.keep(client);
        return result;
      } catch (error) {
        if (client) this.close(client);
        throw error;
      } finally {
        this.turns.giveBack();
      }
    });
  }

  private takeIdle(): OwnClient | undefined {
    const client = [...this.idle.keys()].at(-1);
    if (client) this.forget(client);
    client?.ref?.();
    return client;
  }

  private open(): Promise<OwnClient> {
    return new Promise((resolve, reject) => {
      let isLate = false;
      const timer = setTimeout(() => {
        isLate = true;
        reject(new Error(`The database has not accepted a connection within ${MAX_WAIT_MILLIS} ms.`));
      }, MAX_WAIT_MILLIS);
      const accept = (client: OwnClient) => {
        client.on("error", () => this.close(client)).once("end", () => this.forget(client));
        if (isLate) this.close(client);
        else resolve(client);
      };
      (async () => await this.factory())()
        .finally(() => clearTimeout(timer))
        .then(accept, reject);
    });
  }

  private keep(client: OwnClient): void {
    client.unref?.();
    this.idle.set(client, setTimeout(() => this.close(client), MAX_IDLE_MILLIS).unref());
  }

  private forget(client: OwnClient): void {
    clearTimeout(this.idle.get(client));
    this.idle.delete(client);
  }

  private close(client: OwnClient): void {
    this.forget(client);
    client.end().catch(ignore);
  }
}
