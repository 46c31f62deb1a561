// One table, written through several database layers. `block` is the layer's own transaction.
const { readFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const { Socket } = require("node:net");
const { URL } = require("node:url");

// These have another copy of pg than the package.
const load = createRequire(require.resolve("./layers/package.json"));
const url = process.env.DATABASE_URL;
const max = 4;
// Each layer sets these in its own way, which the middleware's connections must follow.
const SETTINGS = "SET search_path TO shop; SET statement_timeout TO '50s'";
const query_timeout = Number(process.env.QUERY_TIMEOUT ?? 0);
const poolTimeout = Number(process.env.POOL_TIMEOUT ?? 60_000);

function newPool() {
  const pool = new (load("pg").Pool)({
    connectionString: url,
    max,
    query_timeout,
    connectionTimeoutMillis: poolTimeout,
  });
  return pool.on("error", () => {}).on("connect", (client) => client.query(SETTINGS).catch(() => {}));
}

/** As a cloud's connector does: the host has no address, and the password is a token. */
function throughTunnel() {
  const { hostname, port, username, pathname } = new URL(url);
  const stream = () => {
    const socket = new Socket();
    return Object.assign(socket, { connect: () => Socket.prototype.connect.call(socket, Number(port), hostname) });
  };
  const password = () => readFileSync(process.env.TOKEN_FILE, "utf8");
  return { host: "database.invalid", user: username, database: pathname.slice(1), password, stream };
}

function ofSequelize({ Sequelize, DataTypes }, firstArguments, options) {
  const db = new Sequelize(...firstArguments, {
    ...options,
    logging: false,
    pool: { max, acquire: poolTimeout },
    hooks: { afterConnect: (client) => client.query(SETTINGS) },
  });
  const Entry = db.define("entry", { name: DataTypes.TEXT }, { tableName: "entry", timestamps: false });
  return {
    db,
    block: (work, isolationLevel) => db.transaction({ isolationLevel }, work),
    add: (name, transaction) => Entry.create({ name }, { transaction }),
    sql: async (text, transaction) => (await db.query(text, { transaction }))[0],
  };
}

module.exports = {
  load,
  max,
  async pg() {
    const db = newPool();
    async function block(work, isolation = "READ COMMITTED") {
      const client = await db.connect();
      try {
        await client.query(`BEGIN ISOLATION LEVEL ${isolation}`);
        await work(client);
        await client.query("COMMIT");
      } catch (error) {
        await client.query("ROLLBACK");
        throw error;
      } finally {
        client.release();
      }
    }
    const add = (name, on = db) => on.query("INSERT INTO entry (name) VALUES ($1)", [name]);
    return { db, block, add, sql: async (text, on = db) => (await on.query(text)).rows };
  },

  sequelize: async () => ofSequelize(load("sequelize"), [url], {}),
  sequelize7: async () =>
    ofSequelize(load("@sequelize/core"), [], { url, dialect: "postgres", disableClsTransactions: true }),

  async knex() {
    const connection = process.env.TOKEN_FILE ? throughTunnel() : { connectionString: url, query_timeout };
    const afterCreate = (client, done) => client.query("SET statement_timeout TO '50s'", done);
    const pool = { min: 0, max, afterCreate, acquireTimeoutMillis: poolTimeout };
    const db = load("knex")({ client: "pg", connection, searchPath: ["shop"], pool });
    return {
      db,
      block: (work, isolation) => db.transaction(work, { isolationLevel: isolation?.toLowerCase() }),
      add: (name, on = db) => on("entry").insert({ name }),
      sql: async (text, on = db) => (await on.raw(text)).rows,
    };
  },

  async typeorm() {
    const { DataSource, EntitySchema } = load("typeorm");
    const columns = { id: { type: "int", primary: true, generated: true }, name: { type: "text" } };
    const Entry = new EntitySchema({ name: "entry", columns });
    const extra = {
      options: "-c search_path=shop",
      statement_timeout: 50_000,
      query_timeout,
      connectionTimeoutMillis: poolTimeout,
    };
    const db = await new DataSource({ type: "postgres", url, entities: [Entry], poolSize: max, extra }).initialize();
    return {
      db,
      block: (work, isolation) => (isolation ? db.transaction(isolation, work) : db.transaction(work)),
      add: (name, on = db.manager) => on.save(Entry, { name }),
      sql: (text, on = db) => on.query(text),
    };
  },

  async drizzle() {
    const { pgTable, text } = load("drizzle-orm/pg-core");
    const entry = pgTable("entry", { name: text() });
    const db = load("drizzle-orm/node-postgres").drizzle(newPool());
    return {
      db,
      block: (work, isolation) => db.transaction(work, isolation && { isolationLevel: isolation.toLowerCase() }),
      add: (name, on = db) => on.insert(entry).values({ name }).execute(),
      sql: async (statement, on = db) => (await on.execute(statement)).rows,
    };
  },

  async mikroorm() {
    const { EntitySchema, MikroORM } = load("@mikro-orm/postgresql");
    const properties = { id: { type: "integer", primary: true }, name: { type: "text" } };
    const Entry = new EntitySchema({ name: "entry", properties });
    const afterCreate = (client, done) => client.query(SETTINGS, done);
    const pool = { min: 0, max, afterCreate, acquireTimeoutMillis: poolTimeout };
    const { em } = await MikroORM.init({ clientUrl: url, entities: [Entry], pool, ensureDatabase: false });
    return {
      db: em,
      block: (work, isolation) => em.fork().transactional(work, { isolationLevel: isolation?.toLowerCase() }),
      add: (name, on = em.fork()) => on.insert(Entry, { name }),
      sql: (text, on = em.fork()) => on.execute(text),
    };
  },
};
