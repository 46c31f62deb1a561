// SPDX-License-Identifier: Apache-2.0
import type { Pool, PoolClient } from "pg";
import { Turns } from "./turns";

/**
 * Lets transactions take all of a pool's connections but one.
 * If they took all, and each then needed another for outsideTransaction(), they would wait for each other.
 */
export class Places {
  private readonly turns: Turns;

  constructor(private readonly pool: Pool) {
    this.turns = new Turns(
      Math.max(1, pool.options.max - 1),
      "No connection became free within connectionTimeoutMillis. Raise the pool's max.",
    );
  }

  /** Releasing the client frees its place. */
  async connect(): Promise<PoolClient> {
    await this.turns.take(this.pool.options.connectionTimeoutMillis);
    try {
      const client = await this.pool.connect();
      const release = client.release.bind(client);
      client.release = (error) => {
        release(error);
        this.turns.giveBack();
      };
      return client;
    } catch (error) {
      this.turns.giveBack();
      throw error;
    }
  }
}
